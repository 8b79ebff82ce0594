import { describe, expect, test } from 'vitest';
import {
  ETCD,
  IN_MEMORY,
  listActions,
  listKinds,
  listShapes,
  planOne,
  planSeeds,
  SUPPORTED,
} from '../../runner/plan/make-plan.case.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { listUntestedFaults } from '../../runner/run/results/untested-faults.ts';
import { type Fault, restoresDefaults } from '../fault.ts';
import { findActivity, findEpisode, findWait } from '../timing-access.ts';

const LONG = { ...ETCD, timeLimitS: 600 };

function listScripts(plan: Plan, action?: string): Fault[][] {
  const faults = listActions(plan).filter(
    ({ part }) =>
      part?.type === 'episode' && part.isScripted && (action ?? part.action) === part.action,
  );
  return [...Map.groupBy(faults, (fault) => findEpisode(fault)?.number).values()];
}

describe('a default run', () => {
  test('has each script once while the server settings are set, a restart, a disk error and a power loss', async () => {
    for (const plan of await planSeeds(ETCD)) {
      const scripts = listScripts(plan);
      expect(scripts.map(([first]) => findEpisode(first!)?.action)).toEqual([
        'crash under large values',
        'catch-up',
        'disk error in maintenance',
      ]);
      const defaultsId = plan.faults.find(restoresDefaults)?.id ?? Infinity;
      expect(scripts.flat().filter(({ id }) => id > defaultsId)).toEqual([]);
      expect(listKinds(plan.faults)).toEqual(expect.arrayContaining(['restart', 'disk', 'power']));
      expect(plan.owedFaults?.map(({ kind }) => kind)).toEqual(
        expect.arrayContaining(['restart', 'disk', 'power']),
      );
    }
  });

  const withCaveat = (name: string): object => ({
    modes: [
      { name: 'only', promises: ['linearizable'], about: '', faultCaveats: { [name]: 'No.' } },
    ],
  });

  test.each<[string, PlanRequest, object | undefined, object, string[]]>([
    ['a caveat for power', {}, undefined, withCaveat('power'), ['disk', 'restart']],
    ['a caveat for kill+power', {}, undefined, withCaveat('kill+power'), ['restart']],
    ['a caveat for kill:all', {}, undefined, withCaveat('kill:all'), ['restart']],
    ['one node', { nodes: 1 }, undefined, {}, ['power', 'restart']],
    ['data in memory', {}, IN_MEMORY, {}, []],
    ['a dynamic quorum', {}, { dynamicQuorum: true }, {}, []],
    ['a running cluster', {}, undefined, { runtime: 'cluster default' }, []],
    ['fewer kinds', { nemesis: ['partition,kill'] }, undefined, {}, []],
  ])('with %s adds only what the system promises', async (_, flags, target, more, kinds) => {
    const plans = await planSeeds({ ...ETCD, ...flags }, target, more, 5);
    const added = listKinds(plans.flatMap(({ faults }) => faults)).filter((kind) =>
      ['disk', 'power', 'restart'].includes(kind),
    );
    expect(added).toEqual(kinds);
    expect(plans.map(({ caveat }) => caveat).filter(Boolean)).toEqual([]);
  });

  const DECLARED = { survives: { data: 'disk', failedSyncs: true } };

  test.each<[PlanRequest, object | undefined, boolean]>([
    [ETCD, undefined, false],
    [{ ...ETCD, nemesis: ['disk,power'] }, undefined, false],
    [{ ...ETCD, nemesis: ['disk:eio,power'] }, undefined, true],
    [ETCD, DECLARED, true],
    [{ ...ETCD, nodes: 1 }, DECLARED, true],
    [{ ...ETCD, nemesis: ['kill,power'] }, DECLARED, false],
    [{}, undefined, true],
  ])('with %j and %j fails the fsyncs before a power loss: %s', async (flags, target, expected) => {
    for (const plan of await planSeeds(flags, target, {}, 5)) {
      const [script = []] = listScripts(plan, 'failed fsyncs');
      expect(listKinds(script)).toEqual(expected ? ['disk', 'power'] : []);
      const dropping = plan.faults.filter(
        ({ params }) => params['onSync'] && !params['staysDirty'],
      );
      // The built-in store injects its other disk errors itself.
      if (plan.protocol === '') expect(dropping).toEqual(script.slice(0, 2));
    }
  });

  test('has a full disk that accepts overwrites during the maintenance operation', async () => {
    for (const plan of await planSeeds(ETCD)) {
      const [[, error] = []] = listScripts(plan, 'disk error in maintenance');
      expect(error).toMatchObject({ shape: 'full', params: { onGrowth: 1 } });
    }
  });

  test('without FUSE lists its disk faults as not tested', async () => {
    const capabilities = { ...SUPPORTED, disk: 'no FUSE', power: 'no FUSE' };
    const plan = await planOne(ETCD, undefined, { capabilities });
    expect(plan.faults.filter((fault) => findWait(fault, 'disk-operation'))).toEqual([]);
    const context = { runtime: 'process', capabilities, subject: { target: {} }, modes: [] };
    expect(listUntestedFaults(plan, [], context as never)).toContain('disk and power (no FUSE)');
  });
});

describe('a catch-up', () => {
  test('has every second event before any variant repeats', async () => {
    for (const plan of await planSeeds(LONG, undefined, {}, 5)) {
      const events = listScripts(plan, 'catch-up')
        .slice(0, 6)
        .map((faults) => faults.at(-1) as Fault)
        .map((fault) =>
          findWait(fault, 'disk-operation')
            ? 'step'
            : (findActivity(fault, 'maintenance')?.name ??
              (findWait(fault, 'leader') ? 'leader' : 'restart')),
        );
      expect(new Set(events)).toEqual(new Set(['step', 'defragment', 'leader', 'restart']));
    }
  });

  test.each([
    [3, 1],
    [5, 2],
  ])('on %d nodes lets up to %d of them lag at once', async (nodes, most) => {
    const plans = await planSeeds({ ...LONG, nodes }, undefined, {}, 5);
    const counts = plans
      .flatMap((plan) => listScripts(plan, 'catch-up'))
      .map(([lag, ...later]) => {
        const isLong = ({ atNs, forNs }: Fault) => atNs < lag!.atNs + lag!.forNs && forNs > 1e9;
        return 1 + later.filter(isLong).length;
      });
    expect(Math.max(...counts)).toBe(most);
  });

  test('never lets a fixed leader lag', async () => {
    const plans = await planSeeds(LONG, { fixedLeader: true }, {}, 5);
    const lagging = plans
      .flatMap((plan) => listScripts(plan, 'catch-up'))
      .map(([lag]) => lag?.nodes);
    expect(new Set(lagging.flat())).toEqual(new Set(['n2', 'n3']));
  });

  test('disturbs only one replica of Hermes, whose others have the data in memory', async () => {
    const plans = await planSeeds({ timeLimitS: 600 }, undefined, {}, 5);
    const catchUps = plans.flatMap((plan) => listScripts(plan, 'catch-up'));
    const counts = catchUps.map((faults) => new Set(faults.flatMap(({ nodes }) => nodes)).size);
    expect(new Set(counts)).toEqual(new Set([1]));
  });

  test('uses only the shapes that the user has named', async () => {
    const plans = await planSeeds({ ...LONG, nemesis: ['kill:one'] }, undefined, {}, 5);
    const faults = plans.flatMap((plan) => listScripts(plan, 'catch-up')).flat();
    expect(listShapes(faults)).toEqual(['kill:one']);
  });
});

test.each([
  ['power:minority', 'crash under large values', 'power:minority'],
  ['partition:one,disk:[full,eio]', 'disk error in maintenance', 'partition:one'],
  ['kill:one,power:minority', 'catch-up', 'kill:one'],
])('the first script of a short run with %s is the %s', async (nemesis, action, shape) => {
  for (const plan of await planSeeds(
    { ...ETCD, timeLimitS: 25, nemesis: [nemesis] },
    undefined,
    {},
    5,
  )) {
    const [[first] = []] = listScripts(plan);
    expect([findEpisode(first!)?.action, listShapes([first as Fault])]).toEqual([action, [shape]]);
  }
});

test.each<[PlanRequest, object, string]>([
  [{ maxOutageS: 30 }, {}, 'not with --max-outage'],
  [{}, { runtime: 'cluster default' }, 'they need nodes that the run starts'],
])('with %j and %j, a run has no scripts', async (flags, more, reason) => {
  const plan = await planOne({ ...ETCD, ...flags }, undefined, more);
  expect([listScripts(plan), plan.omittedActions?.['catch-up']]).toEqual([[], reason]);
});

test.each<[PlanRequest, object | undefined, (number | undefined)[]]>([
  [{}, undefined, [780_000]],
  [{}, { maxValueBytes: undefined }, [undefined]],
  [{ valueBytes: 1000 }, undefined, [undefined]],
  [{ workload: 'watch' }, undefined, [undefined]],
])('with %j and %j, the large values have %j bytes', async (flags, target, sizes) => {
  const [[lag] = []] = listScripts(await planOne({ ...ETCD, ...flags }, target), 'catch-up');
  expect([findEpisode(lag!)?.action, findActivity(lag!, 'large-values')?.valueBytes]).toEqual([
    'catch-up',
    ...sizes,
  ]);
});
