import { expect, test } from 'vitest';
import type { PlanContext } from '../../plan/plan-context.ts';
import type { Plan } from '../../plan/plan.ts';
import target from '../fixtures/table-store.case.ts';
import {
  findLostObjects,
  type InspectedRun,
  listCreatedObjects,
  mayLoseObjects,
} from './lost-objects.ts';

type Listing = (node: string, seconds: number) => readonly string[] | undefined;

/** Returns the lost objects, and the seconds that the check took. An undefined listing is an indefinite error. */
async function inspect(list: Listing): Promise<[unknown, number]> {
  const run = createRun(list);
  const anomaly = await findLostObjects(run, ['a', 'b'], 10e9);
  return [anomaly?.detail?.['objects'], run.nowNs() / 1e9];
}

function createRun(list: Listing): InspectedRun {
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
  return { system, nowNs: system.nowNs, isEndingEarly: () => false } as unknown as InspectedRun;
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

test('a replica that lags behind the set-up hides none of its objects', async () => {
  const { system } = createRun((node) => ({ n1: [], n3: ['a', 'b'] })[node]);
  expect(await listCreatedObjects(system)).toEqual(['a', 'b']);
});

test.each(['table kv', 'table hermes_fuzz_0a1_2'])(
  'the form for the %s is the same on a new and on a shared cluster',
  async (name) => {
    const run = createRun(() => []);
    expect((await findLostObjects(run, [name], 1e9))?.form).toBe('table');
  },
);
