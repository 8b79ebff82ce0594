import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { prepareTest } from '../../extensions/extensions.ts';
import { hasHandovers } from '../../nemesis/fault.ts';
import { findSequence, findWait, isHandover, isInEpisode } from '../../nemesis/timing-access.ts';
import { listKinds, listShapes, planOne, planSeeds, SUPPORTED } from './make-plan.case.ts';
import { findModeTarget, type PlanContext } from './plan-context.ts';
import type { PlanRequest } from './plan-request.ts';

const plan = (flags: PlanRequest, more?: Partial<PlanContext>) => planOne(flags, undefined, more);

async function listPlanned(flags: PlanRequest, more?: Partial<PlanContext>) {
  return listShapes((await plan(flags, more)).faults);
}

async function listInHandovers(flags: PlanRequest, more?: Partial<PlanContext>) {
  return listShapes((await plan(flags, more)).faults.filter((fault) => !isInEpisode(fault)));
}

describe('a run has handovers', () => {
  test.each<PlanRequest>([
    {},
    { nodes: 3, concurrency: '10', ops: 2000 },
    { nemesis: ['partition'] },
    { nemesis: ['kill,partition', 'clock'] },
    { protocol: 'raft', bugs: ['short-log-wins'] },
    { workload: 'append' },
  ])('with %j', async (flags) => {
    expect(hasHandovers((await plan(flags)).faults)).toBe(true);
  });

  test.each<PlanRequest>([
    { nemesis: ['classic'] },
    { nemesis: ['partition,classic'] },
    { nemesis: ['kill'] },
    { nemesis: ['partition:one'] },
    { nemesis: ['sweep'] },
    { nodes: 2 },
    { nemesisIntervalS: 2 },
    { nemesisAfter: 'write' },
    { bugs: ['no-lease-check'] },
  ])('but not with %j', async (flags) => {
    const { faults } = await plan(flags);
    expect(faults.length).toBeGreaterThan(0);
    expect(hasHandovers(faults)).toBe(false);
  });
});

test('the flags of the load keep their meaning', async () => {
  expect(await plan({ concurrency: '7', ops: 500 })).toMatchObject({
    ops: 500,
    clients: { count: 7, pacing: 'handovers' },
  });
  expect((await plan({ rate: '50' })).clients.pacing).toEqual({ opsPerSecond: 50 });
  expect(await plan({ mix: 'read=1,write=3', opsPerKey: 20 })).toMatchObject({
    workload: { mix: { read: 1, write: 3 }, opsPerKey: 20 },
    clients: { pacing: 'handovers' },
  });
});

test('a leader that gets no forwarded updates has more clients of its own', async () => {
  const { subject } = (await prepareTest({ runtime: 'process' })).context;
  const more = { subject: { ...subject, target: { ...subject.target, leaderOnly: true } } };
  expect((await plan({})).clients.count).toBe(6 * 5);
  expect((await plan({}, more)).clients.count).toBe(16 * 5);
});

test('a system without a leader skips nothing', async () => {
  const capabilities = { ...SUPPORTED, 'partition:leader': 'it has no leader' };
  expect((await plan({ nemesis: ['partition,classic'] }, { capabilities })).skipped).toHaveLength(
    1,
  );
  expect((await plan({}, { capabilities })).skipped).toEqual([]);
});

test('a short run keeps every default kind', async () => {
  const { faults, owedFaults = [] } = await plan({ timeLimitS: 5, failoverS: 2 });
  expect(owedFaults.length).toBeGreaterThan(4);
  // The power loss needs an episode, so a run that is this short is weak.
  for (const { kind } of owedFaults.filter((each) => each.kind !== 'power'))
    expect(faults.map((fault) => fault.kind)).toContain(kind);
});

test.each([['partition'], ['partition', 'kill'], ['partition', 'pause', 'clock']])(
  'no kind is added to the list %s %s %s',
  async (...nemesis) => {
    const { faults } = await plan({ protocol: 'raft', nemesis });
    expect(new Set(listKinds(faults))).toEqual(new Set(nemesis));
  },
);

describe('all nodes crash at once', () => {
  const listCrashes = async (flags: PlanRequest, more?: Partial<PlanContext>) =>
    (await listInHandovers(flags, more)).filter((shape) => /^(kill:all|disk:|power:)/.test(shape));

  test.for(['raft', 'hermes', 'craq'])(
    'in %s, which also loses its unsynced data',
    async (protocol) => {
      expect(await listCrashes({ protocol })).toEqual(['disk:lose-unsynced']);
    },
  );

  test('in a durable system, which loses power only on request', async () => {
    expect(await listCrashes({ system: 'etcd' })).toEqual(['kill:all']);
    const nemesis = ['partition', 'power'];
    expect(await listCrashes({ system: 'etcd', nemesis })).toEqual(['power:all', 'power:one']);
  });

  test('unless the data is in memory, or the mode has a caveat', async () => {
    expect(await listCrashes({ protocol: 'hermes', options: ['durable=false'] })).toEqual([]);
    const faultCaveats = { 'kill:all': 'Writes are synced once a second.' };
    const modes = [{ name: 'lazy', promises: ['linearizable'], about: '', faultCaveats }];
    expect(await listCrashes({ system: 'etcd' }, { modes })).toEqual([]);
  });
});

describe('the declarations are those of the selected mode', () => {
  async function listCrashes(flags: PlanRequest, data: string | undefined) {
    const { subject } = (await prepareTest({ runtime: 'process', system: 'etcd' })).context;
    const inMode = () => ({ ...subject.target, survives: data && { data } });
    const plans = await planSeeds({ system: 'etcd', ...flags }, { inMode });
    const shapes = listShapes(plans.flatMap(({ faults }) => faults));
    return shapes.filter((shape) => /^(kill|power):all$/.test(shape));
  }

  test.each<PlanRequest>([
    {},
    { nodes: 1 },
    { nodes: 1, nemesis: ['all'] },
    { nemesis: ['fitted,kill'], timeLimitS: 60 },
    { nemesis: ['sweep'], timeLimitS: 60 },
    { nemesis: ['steps'], timeLimitS: 60 },
  ])('so with %j, all nodes crash only if the mode keeps its data on disk', async (flags) => {
    expect(await listCrashes({ mode: 'serializable', ...flags }, 'disk')).not.toEqual([]);
    expect(await listCrashes({ mode: 'serializable', ...flags }, 'memory')).toEqual([]);
  });

  test.each([
    ['memory', []],
    [undefined, ['kill:all', 'power:all']],
  ])('so a default mode with its data in %s gets %j on one node', async (data, shapes) => {
    expect(await listCrashes({ nodes: 1 }, data)).toEqual(shapes);
  });

  test('so a mode without failover requires no handover', async () => {
    const { context } = await prepareTest({ runtime: 'process', system: 'redis' });
    expect(findModeTarget(undefined, context).fixedLeader).toBe(false);
    expect(findModeTarget('no-failover', context).fixedLeader).toBe(true);
  });
});

test('a large --ops gets time for the operations that the handovers hold back', async () => {
  const { coverage, timeLimitMs } = await plan({ system: 'etcd', ops: 50_000 });
  expect(coverage?.minNs).toBeGreaterThan(100e9);
  expect(timeLimitMs * 1e6).toBeGreaterThan(2 * coverage!.minNs);
});

// The wait is 30 s or six failovers, whichever is longer.
test.each<[PlanRequest, Partial<PlanContext>, number]>([
  [{ system: 'galera' }, {}, 36e9],
  [{ system: 'etcd' }, { dynamicQuorum: true }, 30e9],
])('a dynamic quorum settles before each handover, and keeps its majority: %j', async (...args) => {
  const [flags, more, expectedNs] = args;
  const { faults } = await plan(flags, more);
  const handovers = faults.filter(isHandover);
  expect(new Set(handovers.map((fault) => findWait(fault, 'settled')?.timeoutNs))).toEqual(
    new Set([expectedNs]),
  );
  const kills = faults.filter(({ kind }) => kind === 'kill');
  expect(kills.map(({ shape }) => shape)).toEqual(['minority']);
});

test('the episodes of a detected dynamic quorum wait for its members, one at a time', async () => {
  const request = { system: 'etcd', nemesis: ['partition:one,kill:one'] };
  const { faults } = await plan(request, { dynamicQuorum: true });
  expect(faults.length).toBeGreaterThan(1);
  for (const fault of faults)
    expect(fault).toMatchObject({
      due: { sequence: findSequence(faults[0]!) },
      waits: expect.arrayContaining([expect.objectContaining({ type: 'recovered' })]),
    });
});

test('a custom workload gets the handovers, but keeps its own load', async () => {
  const { faults, clients } = await plan({ workload: 'examples/new/workload.ts' });
  expect(hasHandovers(faults)).toBe(true);
  expect(clients).toMatchObject({ count: 5, pacing: 'bursts' });
});

describe('the membership', () => {
  const listChanges = async (flags: PlanRequest, more?: Partial<PlanContext>) =>
    (await listPlanned(flags, more)).filter((shape) => shape.startsWith('member'));

  test.each(['raft', 'paxos', 'zab'])('of %s changes during handovers', async (protocol) => {
    expect(await listInHandovers({ protocol })).toEqual(
      expect.arrayContaining(['member:remove', 'member:add']),
    );
  });

  test.each<[PlanRequest, Partial<PlanContext>]>([
    [{ protocol: 'hermes' }, {}],
    [{ protocol: 'craq' }, {}],
    [{ protocol: 'raft' }, { dynamicQuorum: true }],
  ])('changes one node at a time, after the handovers, with %j and %j', async (flags, more) => {
    const plans = await planSeeds({ ...flags, timeLimitS: 300 }, undefined, more, 5);
    const changes = plans.flatMap(({ faults }) => faults.filter(({ kind }) => kind === 'member'));
    expect(listShapes(changes)).toEqual(['member:join', 'member:leave']);
    expect(changes.filter((fault) => !isInEpisode(fault) || !findWait(fault, 'recovered'))).toEqual(
      [],
    );
  });

  test.each<[PlanRequest, Partial<PlanContext>]>([
    [{ membership: false }, {}],
    [{ nemesis: ['partition,kill'] }, {}],
    [{ valueBytes: 100_000 }, {}],
    [{ protocol: 'hermes', timeLimitS: 5 }, {}],
    [{}, { runtime: 'cluster default' }],
    [{}, { capabilities: { partition: true, member: 'it is unsupported' } as never }],
    [
      {},
      { modes: [{ name: 'lax', promises: [], about: '', faultCaveats: { member: 'Unsafe.' } }] },
    ],
  ])('stays as it is with %j and %j', async (flags, more) => {
    expect(await listChanges({ protocol: 'raft', ...flags }, more)).toEqual([]);
  });

  test('keeps the first node of a system without failover', async () => {
    const system = join(import.meta.dirname, '../../cluster/member-store.case.ts');
    const named = (await planSeeds({ system })).flatMap(({ faults }) =>
      faults.flatMap(({ kind, nodes }) => (kind === 'member' ? nodes : [])),
    );
    expect(new Set(named)).toEqual(new Set(['n2', 'n3']));
  });

  test('is not required of a run whose time limit may come first', async () => {
    const { faults, owedFaults = [] } = await plan({ protocol: 'raft', timeLimitS: 10 });
    expect(faults.map(({ kind }) => kind)).toContain('member');
    expect(owedFaults.map(({ kind }) => kind)).not.toContain('member');
  });
});
