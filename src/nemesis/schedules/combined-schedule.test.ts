import { expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import { buildCombinedSchedule, type CombinedOptions } from './combined-schedule.ts';
import type { Fault } from '../fault.ts';
import { parseNemesis } from '../nemesis.ts';

const NODES = ['n1', 'n2', 'n3'];
const OPTIONS: CombinedOptions = {
  durationNs: 30e9,
  failoverNs: 3e9,
  intervalNs: undefined,
  durable: true,
  external: true,
  real: true,
  triggers: ['write'],
  hasLeader: true,
};

function schedules(
  options: Partial<CombinedOptions> = {},
  kinds = 'kill,power,partition,pause,disk',
  nodes = NODES,
) {
  const services = { groups: [nodes], aimed: ['n2'], spared: [] };
  return Array.from({ length: 200 }, (_, seed) =>
    buildCombinedSchedule(random(seed), parseNemesis([kinds]), nodes, {
      ...OPTIONS,
      services,
      ...options,
    }),
  );
}

/** Returns the selected faults, each after its predecessor. */
const pairs = (select: (fault: Fault) => unknown) =>
  schedules().flatMap((faults) =>
    faults.flatMap((fault, i) => (select(fault) ? [[faults[i - 1]!, fault] as const] : [])),
  );

test('every kind follows every kind on the same node, without waiting for recovery', () => {
  const all = pairs(({ afterOnNode, recoveryNs }) => afterOnNode && recoveryNs === undefined);
  expect(new Set(all.map(([a, b]) => `${a.kind} ${b.kind}`)).size).toBe(25);
  for (const [a, b] of all) {
    expect([a.nodes, b.nodes, b.atNs, a.awaitsRestart]).toEqual([
      ['n2'],
      ['n2'],
      a.atNs + a.forNs,
      false,
    ]);
    expect(b.links.every((link) => link.includes('n2'))).toBe(true);
    expect(b.atNs + b.forNs).toBeLessThanOrEqual(30e9);
  }
});

test('most kills that start a group are followed by a power loss once the node serves again', () => {
  const afterKill = pairs(({ afterOnNode, recoveryNs }) => afterOnNode && !recoveryNs).filter(
    ([a]) => a.kind === 'kill' && a.recoveryNs !== undefined,
  );
  const late = afterKill.filter(([, b]) => b.kind === 'power' && b.waitNs! > OPTIONS.failoverNs);
  expect(late.length / afterKill.length).toBeGreaterThan(0.6);
});

test('a new leader is faulted after its first update, and killed only if its data is durable', () => {
  const all = pairs(({ preemptsAfterNs }) => preemptsAfterNs);
  expect(new Set(all.map(([a, b]) => [a.nodes, b.nodes, b.after].join()))).toEqual(
    new Set(['leader,leader,write']),
  );
  const kinds = (options: Partial<CombinedOptions>) =>
    new Set(
      schedules(options)
        .flat()
        .flatMap(({ nodes, kind }) => (nodes === 'leader' ? [kind] : [])),
    );
  expect(kinds({ durable: false })).toEqual(new Set(['partition', 'pause']));
  expect(kinds({ hasLeader: false }).size).toBe(0);
});

test('a slow disk is the only disk fault of its run', () => {
  const slow = schedules().filter(([first]) => first?.shape === 'slow');
  expect(slow.length).toBeGreaterThan(50);
  expect(slow.flat().filter(({ kind }) => kind === 'disk')).toHaveLength(slow.length);
});

test('a slow disk is part of every run if it is the only disk fault that the user named', () => {
  const shapes = (kinds: string) => new Set(schedules({}, kinds).map(([first]) => first?.shape));
  expect(shapes('kill,disk:slow')).toEqual(new Set(['slow']));
  expect(shapes('kill,disk:slow,disk:torn')).toContain('torn');
});

test('accepts only shapes that affect one node', () => {
  expect(() => schedules({}, 'kill:all')).toThrow('cannot use kill:all');
  expect(() => schedules({}, 'kill,loss')).toThrow('cannot use loss');
  expect(schedules({}, 'kill:all', ['n2'])[0]?.length).toBeGreaterThan(1);
});
