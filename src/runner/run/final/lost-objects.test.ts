import { expect, test } from 'vitest';
import type { PlanContext } from '../../plan/plan-context.ts';
import type { Plan } from '../../plan/plan.ts';
import target from '../fixtures/table-store.case.ts';
import { findLostObjects, type InspectedRun, mayLoseObjects } from './lost-objects.ts';

type Listing = (node: string, seconds: number) => readonly string[] | undefined;

/** Returns the lost objects, and the seconds that the check took. An undefined listing is an indefinite error. */
async function inspect(list: Listing): Promise<[unknown, number]> {
  let nowNs = 0;
  const system = {
    nodes: ['n1', 'n2', 'n3'],
    nowNs: () => nowNs,
    at(ns: number, call: () => void): void {
      nowNs = ns;
      call();
    },
    listObjects: async (node: string) =>
      list(node, nowNs / 1e9) ?? Promise.reject(new Error('timeout')),
  };
  const run = { system, nowNs: system.nowNs, isEndingEarly: () => false };
  const anomaly = await findLostObjects(run as unknown as InspectedRun, ['a', 'b'], 10e9);
  return [anomaly?.detail?.['objects'], nowNs / 1e9];
}

test.each<[string, Listing, string[] | undefined, number]>([
  ['no node has it', () => ['a'], ['b'], 10],
  [
    'a node times out meanwhile',
    (node, s) => (node === 'n2' && s < 5 ? undefined : ['a']),
    ['b'],
    10,
  ],
  ['one node has it', (node) => (node === 'n3' ? ['b'] : ['a']), undefined, 0],
  ['it returns before the deadline', (_, s) => (s < 9 ? [] : ['a', 'b']), undefined, 9],
  ['a node never responds', (node) => (node === 'n2' ? undefined : []), undefined, 10],
  ['no node responds', () => undefined, undefined, 0],
])('decides whether an object is lost if %s', async (_, list, lost, seconds) => {
  expect(await inspect(list)).toEqual([lost, seconds]);
});

test.each([
  ['durable', 'kill', true],
  ['durable', 'power', true],
  ['lazy', 'kill', false],
  ['lazy', 'pause', true],
  ['memory', 'kill', false],
  ['memory', 'power', false],
  ['memory', 'pause', true],
])('in the mode %s, the objects must survive a %s: %s', (name, kind, isChecked) => {
  const plan = {
    mode: { name },
    faults: [{ kind, shape: 'one' }],
  } as unknown as Plan;
  const context = { subject: { target }, modes: target.modes } as PlanContext;
  expect(mayLoseObjects(plan, context)).toBe(!isChecked);
});
