import { describe, expect, test } from 'vitest';
import { hasHandovers } from '../../nemesis/fault.ts';
import { findWait, isInEpisode } from '../../nemesis/timing-access.ts';
import type { Nemesis } from '../../nemesis/custom-schedule.ts';
import { guardNemesis } from '../setup/guard-nemesis.ts';
import { DEFAULT_NEMESIS } from './fault-set.ts';
import {
  ETCD,
  listActions,
  listKinds,
  listShapes,
  planOne,
  planSeeds,
  SUPPORTED,
} from './make-plan.case.ts';
import type { PlanContext } from './plan-context.ts';
import type { PlanRequest } from './plan-request.ts';
import type { Plan } from './plan.ts';

const RAFT = { protocol: 'raft' };

async function drawFaults(...args: Parameters<typeof planSeeds>): Promise<Plan['faults']> {
  return (await planSeeds(...args)).flatMap(({ faults }) => faults);
}

describe.each<PlanRequest>([RAFT, ETCD])('in a run of %j', (system) => {
  const summarize = ({ clients, knobs, workload }: Plan) => ({
    clients: [clients.count, clients.isSteered],
    keys: workload.keys,
    knobs,
  });

  test.each<[PlanRequest, boolean]>([
    [{ nemesis: ['kill'] }, false],
    [{ nemesis: ['partition,kill'] }, true],
    [{ nemesis: ['all'] }, true],
    [{ maxOutageS: 30 }, true],
    [{ rate: '150' }, true],
    [{ mix: 'read=1,write=1' }, true],
    [{ opsPerKey: 20 }, true],
    [{ adaptive: true }, true],
  ])(
    '%j keeps the clients, keys, server settings and episodes (handovers: %s)',
    async (flags, keeps) => {
      const plans = await planSeeds({ ...system, ...flags }, undefined, {}, 5);
      expect(plans.map(summarize)).toEqual(
        (await planSeeds(system, undefined, {}, 5)).map(summarize),
      );
      for (const plan of plans) {
        expect(hasHandovers(plan.faults)).toBe(keeps);
        expect(listActions(plan)).not.toEqual([]);
      }
    },
  );

  test('naming the default kinds gives the plain plan', async () => {
    const omitRequired = ({ owedFaults: _, ...plan }: Plan) => plan;
    const named = await planSeeds({ ...system, nemesis: [...DEFAULT_NEMESIS] }, undefined, {}, 5);
    expect(named.map(omitRequired)).toEqual(
      (await planSeeds(system, undefined, {}, 5)).map(omitRequired),
    );
  });

  test('all has the handover scripts and the kinds of a default run, and more kinds', async () => {
    const plain = await planOne(system);
    const all = await planOne({ ...system, nemesis: ['all'] });
    expect(all.sequences).toEqual(plain.sequences);
    expect(listKinds(all.faults)).toEqual(
      expect.arrayContaining([...listKinds(plain.faults), 'loss']),
    );
  });
});

test("a user's nemesis gets the usual clients and fresh keys", async () => {
  const pause = { id: 1, kind: 'pause', shape: 'one', atNs: 1e9, forNs: 1e9 } as const;
  const mine: Nemesis = {
    name: 'mine',
    schedule: () => [{ ...pause, nodes: ['n1'], links: [], params: {} }],
  };
  const nemeses = new Map([['./mine.ts', guardNemesis(mine, './mine.ts')]]);
  const custom = await planOne({ ...ETCD, nemesis: ['./mine.ts'] }, undefined, { nemeses });
  const plain = await planOne(ETCD);
  expect(custom.faults).toMatchObject([pause]);
  expect(custom.clients).toMatchObject({ count: plain.clients.count, isSteered: true });
});

test.each<[PlanRequest, Partial<PlanContext>, string, string]>([
  [{ nodes: 2 }, {}, 'handovers', 'they need three replicas'],
  [{ nemesis: ['kill'] }, {}, 'handovers', 'they need partition in --nemesis'],
  [{ nemesis: ['sweep'] }, {}, 'handovers', 'not with --nemesis sweep'],
  [{ nemesisAfter: 'write' }, {}, 'handovers', 'not with --nemesis-after'],
  [{ ops: 500 }, {}, 'episodes', 'they need --ops 2000'],
  [{ nemesis: ['steps'] }, {}, 'episodes', 'not with --nemesis steps'],
  [{ nemesis: ['partition,kill'] }, {}, 'disk steps', 'try --nemesis steps'],
  [{}, { capabilities: { ...SUPPORTED, power: 'no FUSE' } }, 'disk steps', 'no FUSE'],
])('with %j and %j, the plan says why it has no %s', async (flags, more, phase, obstacle) => {
  const { omittedPhases = {}, faults } = await planOne({ ...ETCD, ...flags }, undefined, more);
  expect(omittedPhases[phase]).toBe(obstacle);
  const occurs = {
    handovers: hasHandovers(faults),
    episodes: faults.some(isInEpisode),
    'disk steps': faults.some((fault) => findWait(fault, 'disk-operation')),
  };
  for (const [name, isPlanned] of Object.entries(occurs))
    expect(name in omittedPhases, name).toBe(!isPlanned);
});

test('the faults of a run with its own load only have times', async () => {
  const more = { extensions: [{ timedAs: 'a suite' }] };
  const { omittedPhases, faults } = await planOne(ETCD, undefined, more);
  expect(omittedPhases?.['handovers']).toBe('not in a suite');
  expect(listKinds(faults)).toEqual(DEFAULT_NEMESIS.toSorted());
  expect(faults.filter((fault) => isInEpisode(fault) || fault.due.type !== 'time')).toEqual([]);
});

test('a run with power losses has all three phases', async () => {
  const { omittedPhases, faults } = await planOne({ ...ETCD, nemesis: ['all,power'] });
  expect(omittedPhases).toEqual({});
  expect(faults.some((fault) => findWait(fault, 'disk-operation') && isInEpisode(fault))).toBe(
    true,
  );
});

test.each([
  ['all', { clock: 'no', corrupt: 'no' }],
  ['swarm', { disk: 'no', clock: 'no', power: 'no', corrupt: 'no' }],
])('%s draws the same faults with and without %j', async (word, unsupported) => {
  const capabilities = { ...SUPPORTED, ...unsupported };
  const flags = { ...ETCD, nemesis: [word] };
  expect(await drawFaults(flags, undefined, {}, 5)).toEqual(
    await drawFaults(flags, undefined, { capabilities }, 5),
  );
});

test('a named kind runs beside all, and power:entries only by its own name', async () => {
  const shapes = listShapes(
    await drawFaults({ ...ETCD, nemesis: ['all,disk,power'], timeLimitS: 300 }, undefined, {}, 5),
  );
  expect(shapes).toEqual(expect.arrayContaining(['disk:torn', 'power:all']));
  expect(shapes).not.toContain('power:entries');
});

test('all damage of a run affects one minority', async () => {
  for (const { faults } of await planSeeds({ ...ETCD, nodes: 5, nemesis: ['corrupt'] }))
    expect([1, 2]).toContain(new Set(faults.flatMap(({ nodes }) => nodes)).size);
});

test('a single node gets disk errors, but has no minority to damage', async () => {
  const plan = (word: string) => planOne({ ...ETCD, nodes: 1, nemesis: [word] });
  expect((await plan('disk:eio')).faults).not.toEqual([]);
  await expect(plan('corrupt')).rejects.toThrow('not possible with 1 node');
});

test('combined faults stay on one data node of a Compose project', async () => {
  const groups = [['db1', 'db2'], ['coordinator']];
  const services = { groups, aimed: groups.flat(), spared: [], data: ['db1', 'db2'] };
  const more = { services: { ...services, jobs: [], copied: [], images: [] }, nodes: ['db1'] };
  const plans = await planSeeds({ ...ETCD, nemesis: ['combined'] }, undefined, more);
  const targets = plans.map(({ faults }) => [...new Set(faults.flatMap(({ nodes }) => nodes))]);
  expect(new Set(targets.map(String))).toEqual(new Set(services.data));
});

test.each([
  ['none', 1],
  ['upgrade:random', undefined],
])('--nemesis %s sets the order of a rolling upgrade', async (word, leaderLast) => {
  const more = { upgrade: {} as never };
  const { nemesis, faults, nodes } = await planOne({ ...ETCD, nemesis: [word] }, undefined, more);
  expect(nemesis).toEqual([word]);
  expect(faults.map((fault) => findWait(fault, 'follower') && 1)).toEqual(
    nodes.map(() => leaderLast),
  );
  await expect(planOne({ ...ETCD, nemesis: ['upgrade:random'] })).rejects.toThrow(
    'sets the order of a rolling upgrade',
  );
});

test.each(['all', 'fitted', 'sweep', 'combined'])(
  '%s numbers its faults in time order',
  async (word) => {
    for (const { faults } of await planSeeds({ ...ETCD, nemesis: [word] })) {
      expect(faults).not.toEqual([]);
      expect(faults.toSorted((a, b) => a.atNs - b.atNs).map(({ id }) => id)).toEqual(
        faults.map((_, i) => i + 1),
      );
    }
  },
);

test.each([
  ['kill:one,partition', 'kill:all|partition:restart'],
  ['member:join,partition,pause,kill,disconnect,messages', 'member:(?!join)'],
])('--nemesis %s has no other shape of the kind whose shapes it names', async (word, others) => {
  const plans = await planSeeds({ ...ETCD, nemesis: [word], timeLimitS: 120 });
  expect(listShapes(plans.flatMap(({ faults }) => faults)).join()).not.toMatch(new RegExp(others));
});

test.each([4, 10, 14, 20, 30])(
  'a named kill fits into %i s, although it waits for the nodes to copy their data',
  async (timeLimitS) => {
    const flags = { ...ETCD, nemesis: ['partition,kill:one'], failoverS: 1, timeLimitS };
    for (const { faults } of await planSeeds(flags, { survives: undefined }))
      expect(listKinds(faults)).toEqual(['kill', 'partition']);
  },
);
