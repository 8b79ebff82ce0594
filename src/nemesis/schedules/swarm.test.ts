import { expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import { FAULT_KINDS, type Fault } from '../fault.ts';
import { KINDS } from '../kinds.ts';
import type { FaultSupport } from '../support.ts';
import { buildSchedule } from './classic-schedule.case.ts';
import { formatNemesis, parseNemesis } from '../nemesis.ts';
import { withStrength } from './swarm.ts';

const support = Object.fromEntries(FAULT_KINDS.map((kind) => [kind, true])) as FaultSupport;
const NODES = ['n1', 'n2', 'n3', 'n4', 'n5'];
const OPTIONS = { durationNs: 60e9, intervalNs: undefined };

const getFaults = (
  seed: number,
  nemesis = 'swarm',
  nodes = NODES,
  can = support,
): readonly Fault[] =>
  buildSchedule(random(seed), parseNemesis([nemesis]), nodes, can, OPTIONS).faults;
const getKinds = (faults: readonly Fault[]): string[] => [
  ...new Set(faults.map(({ kind }) => kind)),
];

test('picks a non-empty set of kinds per seed and eventually covers all of them', () => {
  const generated = Array.from({ length: 60 }, (_, seed) => getKinds(getFaults(seed)).sort());
  for (const kinds of generated) expect(kinds.length).toBeGreaterThan(0);
  expect(new Set(generated.map(String)).size).toBeGreaterThan(30);
  const byItself = FAULT_KINDS.filter((kind) => !KINDS[kind].onlyByName);
  expect(new Set(generated.flat())).toEqual(new Set(byItself));
  expect(generated.some((kinds) => kinds.length < 4)).toBe(true);
  expect(generated.some((kinds) => kinds.length > 6)).toBe(true);
});

test('is deterministic for a seed', () => {
  expect(getFaults(3)).toEqual(getFaults(3));
});

test('includes explicitly named kinds for every seed', () => {
  for (let seed = 0; seed < 30; seed++)
    expect(getKinds(getFaults(seed, 'swarm,pause'))).toContain('pause');
  expect(formatNemesis(parseNemesis(['swarm,pause:one']))).toEqual(['pause:one', 'swarm']);
  expect(parseNemesis(formatNemesis(parseNemesis(['swarm'])))).toEqual(parseNemesis(['swarm']));
});

test('skips unsupported kinds instead of picking them', () => {
  const unable = { ...support, loss: 'no packets' };
  for (let seed = 0; seed < 30; seed++) {
    expect(getKinds(getFaults(seed, 'swarm', NODES, unable))).not.toContain('loss');
  }
});

test('scales the share of affected messages within 1 to 90 %', () => {
  const fault: Fault = {
    id: 1,
    kind: 'loss',
    shape: 'steady',
    atNs: 0,
    forNs: 1,
    nodes: [],
    links: [],
    params: { percent: 70, seed: 5 },
  };
  expect(withStrength(fault, 1.5).params).toEqual({ percent: 90, seed: 5 });
  expect(withStrength(fault, 0.4).params).toEqual({ percent: 28, seed: 5 });
  expect(withStrength(fault)).toBe(fault);
});
