import { expect, test } from 'vitest';
import { ETCD, planOne, planSeeds } from '../../runner/plan/make-plan.case.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import type { Fault } from '../fault.ts';
import { findEpisode } from '../timing-access.ts';
import { DAMAGE_IN_OUTAGE } from './episode-damage.ts';

const isDamage = ({ kind }: Fault): boolean => kind === 'corrupt';
const isInOutage = (fault: Fault): boolean => findEpisode(fault)?.action === DAMAGE_IN_OUTAGE;

test.each<[PlanRequest, string[]]>([
  [{}, ['stale', 'truncate', 'wipe']],
  [{ protocol: 'craq' }, ['stale', 'truncate', 'wipe']],
  [{ runtime: 'sim' }, ['stale']],
  [{ nemesis: ['partition,kill'] }, []],
  [{ options: ['durable=false'] }, []],
  [{ protocol: 'raft' }, []],
  [{ nodes: 2 }, []],
  [ETCD, []],
])('a run with %j has the damage %j', async (flags, shapes) => {
  const faults = (await planSeeds(flags, undefined, {}, 8)).flatMap((plan) => plan.faults);
  expect(new Set(faults.filter(isDamage).map(({ shape }) => shape))).toEqual(new Set(shapes));
});

test('a promise to detect damaged files does not cover the loss of a disk', async () => {
  for (const nemesis of [undefined, ['corrupt']]) {
    const { faults } = await planOne({ ...ETCD, nemesis }, { detectsCorruption: true });
    expect(faults.some(isDamage)).toBe(true);
    expect(faults.filter(({ shape }) => shape === 'wipe')).toEqual([]);
  }
});

test('naming corrupt and kill damages files during crashes of all nodes, without a promise', async () => {
  const plans = await planSeeds({ ...ETCD, nodes: 5, nemesis: ['corrupt,kill'], timeLimitS: 60 });
  const delays = new Set<boolean>();
  for (const { faults } of plans) {
    const damages = faults.filter(isDamage);
    const damaged = new Set(damages.flatMap(({ nodes }) => nodes));
    expect(isInOutage(damages[0] as Fault)).toBe(true);
    expect(damages.filter(isInOutage).length).toBeGreaterThan(2);
    expect(damages[0]?.shape).not.toBe('wipe');
    const turns = damages.flatMap(({ params }) => params['turn'] ?? []);
    expect(turns).toEqual(turns.map((_, i) => (turns[0] as number) + i));
    const crashes = faults.filter((fault) => isInOutage(fault) && !isDamage(fault));
    expect(crashes).toHaveLength(damages.filter(isInOutage).length);
    for (const { nodes, params } of crashes) {
      expect(nodes).toHaveLength(5);
      delays.add('lateMs' in params);
      if ('lateMs' in params) expect(new Set(nodes.slice(0, damaged.size))).toEqual(damaged);
    }
  }
  expect(delays.size).toBe(2);
  const wipes = plans.flatMap(({ faults }) => faults).filter(({ shape }) => shape === 'wipe');
  expect(new Set(wipes.map(({ nodes }) => nodes.length))).toEqual(new Set([1]));
});
