import { describe, expect, test } from 'vitest';
import {
  ETCD,
  IN_MEMORY,
  listActions,
  listKinds,
  listShapes,
  planOne,
  planSeeds,
} from '../../runner/plan/make-plan.case.ts';
import type { PlanContext } from '../../runner/plan/plan-context.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { findViolation, killsNodes } from '../constraints.ts';
import { type Fault, hasHandovers, restoresDefaults, scheduleEndNs } from '../fault.ts';
import {
  findEpisode,
  findSequence,
  findWait,
  isCompanion,
  isHandover,
  isInEpisode,
} from '../timing-access.ts';
import { FAULT_KINDS, KINDS, shapeNames } from '../kinds.ts';

const RAFT = { protocol: 'raft' };
const PRESETS = ['classic', 'swarm', 'fitted', 'sweep', 'combined'];

const endNs = ({ atNs, forNs }: Fault): number => atNs + forNs;

/** The scripted episodes have their own tests. */
function listDrawn(plan: Plan): Fault[] {
  return listActions(plan).filter((fault) => !findEpisode(fault)?.isScripted);
}

function listSequences(plan: Plan): Fault[][] {
  return [...Map.groupBy(listDrawn(plan), findSequence).values()];
}

function listOverlaps(plan: Plan): (readonly [Fault, Fault])[] {
  const faults = listActions(plan);
  return faults.flatMap((a, i) =>
    faults
      .filter((b, j) => i < j && a.end.type !== 'enclosed' && b.atNs < endNs(a))
      .map((b) => [a, b] as const),
  );
}

describe('the shapes', () => {
  test.each<PlanRequest>([
    RAFT,
    { ...RAFT, nemesis: ['all'] },
    { ...ETCD, nemesis: ['kill'] },
    { ...ETCD, nemesis: ['classic'] },
    { ...ETCD, nemesis: ['sweep'] },
  ])('of a sequence each occur once before any repeats, with %j', async (flags) => {
    const plans = await planSeeds({ ...flags, timeLimitS: 600 }, undefined, {}, 5);
    for (const faults of plans.flatMap(listSequences)) {
      const names = faults.map((fault) => `${findEpisode(fault)?.action}:${fault.shape}`);
      const { size } = new Set(names);
      expect(names.length).toBeGreaterThan(2 * size);
      for (const from of [0, size]) expect(new Set(names.slice(from, from + size)).size).toBe(size);
    }
  });

  test.each(['classic', 'fitted', 'sweep'])(
    'of kinds without a shape include kills of the leader and asynchronous membership changes, with %s',
    async (preset) => {
      const flags = { ...RAFT, nemesis: [preset, 'kill,member'], timeLimitS: 120 };
      const plans = await planSeeds(flags, undefined, {}, 100);
      expect(listShapes(plans.flatMap(listActions))).toEqual(
        expect.arrayContaining(['kill:leader', 'member:remove', 'member:add']),
      );
    },
  );

  test.each(['pause:one', 'partition:bridge', 'kill:one', 'messages:lose', 'messages:repeat'])(
    'are only %s if the user names that',
    async (shape) => {
      for (const preset of ['classic', 'fitted']) {
        const plans = await planSeeds({ ...RAFT, runtime: 'sim', nemesis: [preset, shape] });
        const faults = plans.flatMap((plan) => plan.faults);
        expect(listShapes(faults)).toEqual([shape]);
      }
    },
  );

  test('of a swarm are a subset for each seed, which includes the named kinds', async () => {
    const plans = await planSeeds({ ...RAFT, nemesis: ['swarm,pause'] }, undefined, {}, 60);
    const subsets = plans.map(({ faults }) => listKinds(faults));
    expect(subsets.filter((kinds) => !kinds.includes('pause'))).toEqual([]);
    expect(new Set(subsets.map(String)).size).toBeGreaterThan(30);
    expect(new Set(subsets.flat())).toEqual(
      new Set(FAULT_KINDS.filter((kind) => !KINDS[kind].onlyByName)),
    );
  });
});

describe('a short run', () => {
  const NAMED = ['disk', 'kill', 'member', 'partition', 'pause', 'power'];

  test.each<[string, PlanRequest]>([
    ['', ETCD],
    ['', RAFT],
    ['classic', ETCD],
    ['swarm', ETCD],
    ['sweep', ETCD],
    ['fitted', ETCD],
    ['fitted', { ...RAFT, runtime: 'sim' }],
  ])('plans every named kind in 2 s, with "%s" and %j', async (preset, flags) => {
    const nemesis = [...NAMED, preset].filter(Boolean);
    for (const { faults } of await planSeeds({ ...flags, nemesis, timeLimitS: 2 })) {
      const certain = faults.filter(({ atNs, deadlineNs }) => atNs < 2e9 && !deadlineNs);
      expect(listKinds(certain)).toEqual(expect.arrayContaining(NAMED));
    }
  });

  test('plans any named shape beside the slowest others', async () => {
    const slowest = ['member', 'kill:rolling', 'partition:leader'];
    for (const kind of FAULT_KINDS.filter((each) => KINDS[each].needs !== 'controllers'))
      for (const shape of shapeNames(kind)) {
        const nemesis = [`${kind}:${shape}`, ...slowest.filter((each) => !each.startsWith(kind))];
        for (const plan of await planSeeds({ ...RAFT, nemesis, timeLimitS: 2 }, undefined, {}, 2)) {
          expect(listShapes(plan.faults)).toContain(`${kind}:${shape}`);
          expect(listKinds(plan.faults), nemesis.join()).toHaveLength(nemesis.length);
        }
      }
  });

  test.each<PlanRequest>([RAFT, ETCD, { ...ETCD, nemesis: ['classic'] }, { ...ETCD, nodes: 2 }])(
    'begins with a partition and a kill, with %j',
    async (flags) => {
      for (const { faults } of await planSeeds({ ...flags, timeLimitS: 3 })) {
        const outages = faults.filter(({ kind }) => KINDS[kind].leaderOutage && kind !== 'disk');
        expect(listKinds(outages.slice(0, 2))).toEqual(['kill', 'partition']);
      }
    },
  );
});

describe('the times', () => {
  test.each(PRESETS)('of %s fill the limit, and overlap only across sequences', async (preset) => {
    for (const plan of await planSeeds({ ...ETCD, nemesis: [preset], timeLimitS: 60 })) {
      expect(plan.faults.filter((fault) => fault.forNs <= 0 || endNs(fault) > 60e9)).toEqual([]);
      expect(scheduleEndNs(plan.faults)).toBeGreaterThan(48e9);
      expect(listOverlaps(plan).filter(([a, b]) => findSequence(a) === findSequence(b))).toEqual(
        [],
      );
    }
  });

  test('of a fitted schedule overlap, except on the disks of a third-party system', async () => {
    const plans = await planSeeds({ ...ETCD, nemesis: ['fitted,kill,pause,disk,power'] });
    const pairs = plans.flatMap(listOverlaps);
    expect(pairs).not.toEqual([]);
    expect(pairs.filter((pair) => pair.every(({ kind }) => KINDS[kind].diskAccess))).toEqual([]);
  });

  test('of a sweep never overlap', async () => {
    expect((await planSeeds({ ...ETCD, nemesis: ['sweep'] })).flatMap(listOverlaps)).toEqual([]);
  });

  test("of a fitted schedule outlast a third-party system's failover", async () => {
    const flags = { ...ETCD, nemesis: ['fitted,partition:one,pause:one'], failoverS: 3 };
    const lengths = (await planSeeds(flags)).flatMap(listActions).map(({ forNs }) => forNs);
    expect(Math.min(...lengths)).toBeGreaterThanOrEqual(3e9);
  });

  test('follow --nemesis-interval', async () => {
    const flags = { ...ETCD, nemesisIntervalS: 4, timeLimitS: 600 };
    for (const faults of (await planSeeds(flags)).map(listActions)) {
      const gaps = faults.slice(1).map(({ atNs }, i) => atNs - endNs(faults[i]!));
      expect(gaps.reduce((sum, ns) => sum + ns, 0) / gaps.length / 4e9).toBeCloseTo(1, 0);
    }
  });
});

test('an episode has one to three faults, and only the same seed has the same episodes', async () => {
  const plans = await planSeeds(RAFT);
  const sizes = plans.map((plan) =>
    [...Map.groupBy(listDrawn(plan), (fault) => findEpisode(fault)?.number).values()].map(
      ({ length }) => length,
    ),
  );
  expect(new Set(sizes.flat())).toEqual(new Set([1, 2, 3]));
  const orders = plans.map((plan) => listActions(plan).map(({ shape }) => shape));
  expect(new Set(orders.map(String)).size).toBe(plans.length);
  expect(await planOne(RAFT)).toEqual(plans[0]);
});

test('each kind that stops a node is aimed at the leader, if the target can name it', async () => {
  const listAimed = (plan: Plan) => listActions(plan).filter((fault) => findWait(fault, 'leader'));
  for (const plan of await planSeeds(ETCD))
    expect(listKinds(listAimed(plan))).toEqual(
      expect.arrayContaining(['kill', 'member', 'partition', 'pause']),
    );
  expect((await planSeeds(ETCD, { leader: undefined })).flatMap(listAimed)).toEqual([]);
});

test('a fixed leader is never removed', async () => {
  const removals = (await planSeeds(ETCD, { fixedLeader: true }))
    .flatMap(listActions)
    .filter(({ kind, shape }) => kind === 'member' && shape !== 'join');
  expect(new Set(removals.flatMap(({ nodes }) => nodes))).toEqual(new Set(['n2', 'n3']));
  expect(removals.filter((fault) => findWait(fault, 'leader'))).toEqual([]);
});

test('all nodes restart with the defaults once, at the end of an episode', async () => {
  const plans = (await planSeeds(ETCD)).filter((plan) => plan.temporaryKnobs);
  expect(plans).not.toEqual([]);
  for (const { faults, nodes } of plans) {
    const [restart, ...others] = faults.filter(restoresDefaults);
    expect([restart?.nodes, others]).toEqual([nodes, []]);
    const episode = faults.filter(
      (fault) => findEpisode(fault)?.number === findEpisode(restart!)?.number,
    );
    expect(episode.at(-1)).toBe(restart);
  }
});

test('the first disk fault needs no view change', async () => {
  for (const plan of await planSeeds({ ...RAFT, nemesis: ['disk:[full,eio],messages'] }))
    expect(listActions(plan).find(({ kind }) => kind === 'disk')?.params['atOnce']).toBe(1);
});

describe('a fitted schedule', () => {
  const SIMULATED = { runtime: 'sim', nemesis: ['fitted,partition:one,pause:one,kill:one'] };
  const listChain = ({ faults }: Plan) => faults.filter((fault) => findWait(fault, 'message'));

  test('loses messages from start to end in some runs', async () => {
    const flags = { ...RAFT, nemesis: ['fitted,kill:one,messages:lose'], timeLimitS: 30 };
    const steady = (await planSeeds(flags, undefined, {}, 60)).map(({ faults }) =>
      listShapes(faults.filter(({ forNs }) => forNs === 30e9)),
    );
    expect(new Set(steady.map(String))).toEqual(new Set(['', 'messages:lose']));
  });

  test('has simulated chains, each of which waits for one type of message', async () => {
    const chains = (await planSeeds({ ...RAFT, ...SIMULATED }, undefined, {}, 60)).map(listChain);
    const types = chains.map(
      (faults) => new Set(faults.map((fault) => findWait(fault, 'message')?.message.type)),
    );
    expect(new Set(types.map(({ size }) => size))).toEqual(new Set([0, 1]));
  });

  test('has no chain if the user has chosen an interval', async () => {
    const plans = await planSeeds({ ...RAFT, ...SIMULATED, nemesisIntervalS: 1 });
    expect(plans.flatMap(listChain)).toEqual([]);
  });
});

describe('the last copy of the data', () => {
  test.each(['classic', 'fitted', 'sweep', 'combined'])(
    'in the built-in store is spared at run time with %s, unless it is on disk',
    async (preset) => {
      const listSurvivors = async (flags: PlanRequest) => {
        const nemesis = [preset, 'partition:one,kill:one'];
        const plans = await planSeeds({ ...flags, runtime: 'sim', nemesis });
        const kills = plans.flatMap(({ faults }) => faults.filter(killsNodes));
        return new Set(kills.map(({ params }) => params['survivors']));
      };
      expect(await listSurvivors({ options: ['durable=false'] })).toEqual(new Set([1]));
      expect(await listSurvivors(RAFT)).toEqual(new Set([0]));
    },
  );

  /** Returns how a plan may kill the last copy in a system that does not report which nodes have the data. */
  function findRisk({ faults, nodes }: Plan): string | undefined {
    const kills = faults.filter(killsNodes);
    if (kills.some((kill) => kill.nodes !== 'leader' && kill.shape === 'all')) return 'all crash';
    // The gaps between the faults of one sequence can only grow during a run.
    const costly = faults.filter(({ kind, shape }) => KINDS[kind].costs(shape) !== 'nothing');
    const episodes = costly.filter(isInEpisode);
    if (kills.length > 0 && new Set(episodes.map(findSequence)).size > 1)
      return 'the episodes overlap';
    if (!hasHandovers(faults)) return findViolation(costly, nodes);
    const handovers = faults.filter(isHandover);
    const awaitsCopies = handovers.every(({ end }) => end.type === 'takeover' && end.awaitsCopies);
    for (const kill of kills.filter((fault) => !isInEpisode(fault))) {
      const handover = handovers.findLast(({ id }) => id < kill.id);
      if (String(kill.nodes) !== String(handover?.nodes)) return 'a connected node is killed';
      if (!awaitsCopies && handover !== handovers[0]) return 'a later handover has a kill';
    }
    if (awaitsCopies)
      return episodes.every((fault) => isCompanion(fault) || findWait(fault, 'recovered'))
        ? undefined
        : 'an episode does not wait';
    // The first episode counts from the end of the handovers, and any of them may be the last.
    const due = episodes[0]?.due;
    const atNs =
      (episodes[0]?.atNs ?? 0) - ((due?.type === 'after' && due.afterHandoversNs) || 0) - 1e9;
    return handovers
      .slice(0, nodes.length)
      .map((last) => findViolation([{ ...last, atNs, forNs: 1e9 }, ...episodes], nodes))
      .find(Boolean);
  }

  describe.each<[string, object]>([
    ['in memory', IN_MEMORY],
    ['in memory with only a serving leader', { ...IN_MEMORY, leaderOnly: true }],
    ['in an undeclared place', { survives: undefined }],
  ])('of a third-party system is never killed if it is %s', (_, declarations) => {
    test.each<PlanRequest>([
      {},
      ...['all', 'kill', 'steps', 'classic', 'swarm,kill', 'fitted', 'sweep', 'combined'].map(
        (word) => ({ nemesis: [word] }),
      ),
      { nemesis: ['kill:majority,partition'] },
      { nemesis: ['kill:[one,minority,rolling,leader],partition'] },
      { nemesis: ['kill:[rolling,leader],partition:[leader,halves],pause,member'] },
      { nemesis: ['fitted,kill:majority,pause,partition'] },
      { nemesis: ['classic'], adaptive: true },
      { nemesisIntervalS: 0.1 },
      { nemesisAfter: 'write' },
    ])('with %j', async (flags) => {
      const plans: Plan[] = [];
      for (const nodes of /majority|minority/.test(`${flags.nemesis}`) ? [3, 4, 5] : [2, 3, 4, 5])
        for (const timeLimitS of [undefined, 2, 90])
          plans.push(
            ...(await planSeeds({ ...ETCD, ...flags, nodes, timeLimitS }, declarations, {}, 4)),
          );
      expect(plans.flatMap((plan) => findRisk(plan) ?? [])).toEqual([]);
      expect(plans.some(({ faults }) => faults.some(killsNodes))).toBe(true);
    });

    test.each<Partial<PlanContext>>([
      { extensions: [{ timedAs: 'a suite' }] },
      { extensions: [{ timedAs: 'a suite' }], dynamicQuorum: true },
    ])('in a run that keeps its planned times: %j', async (more) => {
      const plans = await planSeeds({ ...ETCD, timeLimitS: 90 }, declarations, more);
      expect(plans.flatMap((plan) => findRisk(plan) ?? [])).toEqual([]);
      expect(plans.every(({ faults }) => faults.some(killsNodes))).toBe(true);
    });
  });
});
