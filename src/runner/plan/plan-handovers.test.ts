import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { fromKeys } from '../../base/from-keys.ts';
import { prepareTest } from '../../extensions/extensions.ts';
import { FAULT_KINDS, hasHandovers } from '../../nemesis/fault.ts';
import { makePlan } from './make-plan.ts';
import { findModeTarget, type PlanContext } from './plan-context.ts';
import type { PlanRequest } from './plan-request.ts';

/** Plans a run on a machine that supports every kind of fault. */
async function plan(flags: PlanRequest, more: Partial<PlanContext> = {}) {
  const { request, context } = await prepareTest({ runtime: 'process', ...flags });
  const capabilities = fromKeys(FAULT_KINDS, () => true as const);
  return makePlan(request, 1, { ...context, capabilities, ...more });
}

async function listShapes(flags: PlanRequest, more?: Partial<PlanContext>) {
  const { faults } = await plan(flags, more);
  const beforeEpisodes = faults.filter(({ episode }) => episode === undefined);
  return [...new Set(beforeEpisodes.map(({ kind, shape }) => `${kind}:${shape}`))];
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
    { nemesis: ['all'] },
    { nemesis: ['sweep'] },
    { nodes: 2 },
    { maxOutageS: 5 },
    { nemesisIntervalS: 2 },
    { nemesisAfter: 'write' },
    { adaptive: true },
    { bugs: ['no-lease-check'] },
  ])('but not with %j', async (flags) => {
    const { faults, clients } = await plan(flags);
    expect(faults.length).toBeGreaterThan(0);
    expect(hasHandovers(faults)).toBe(false);
    expect(clients.pacing).toBe('bursts');
  });
});

test('the flags of the load keep their meaning', async () => {
  expect(await plan({ concurrency: '7', ops: 500 })).toMatchObject({
    ops: 500,
    clients: { count: 7, pacing: 'handovers' },
  });
  expect((await plan({ rate: '50' })).clients.pacing).toEqual({ opsPerSecond: 50 });
  expect((await plan({ mix: 'read=1,write=9' })).clients.pacing).toBe('bursts');
  expect((await plan({ opsPerKey: 0 })).clients.pacing).toBe('bursts');
});

test('a leader that gets no forwarded updates has more clients of its own', async () => {
  const { subject } = (await prepareTest({ runtime: 'process' })).context;
  const more = { subject: { ...subject, target: { ...subject.target, leaderOnly: true } } };
  expect((await plan({})).clients.count).toBe(6 * 5);
  expect((await plan({}, more)).clients.count).toBe(16 * 5);
});

test('a system without a leader skips nothing', async () => {
  const all = fromKeys(FAULT_KINDS, () => true as const);
  const capabilities = { ...all, 'partition:leader': 'it has no leader' };
  expect((await plan({ nemesis: ['partition,classic'] }, { capabilities })).skipped).toHaveLength(
    1,
  );
  expect((await plan({}, { capabilities })).skipped).toEqual([]);
});

test('a short run keeps every default kind', async () => {
  const { faults, owedFaults = [] } = await plan({ timeLimitS: 5, failoverS: 2 });
  expect(owedFaults.length).toBeGreaterThan(4);
  for (const { kind } of owedFaults) expect(faults.map((fault) => fault.kind)).toContain(kind);
});

test.each([['partition'], ['partition', 'kill'], ['partition', 'pause', 'clock']])(
  'no kind is added to the list %s %s %s',
  async (...nemesis) => {
    const shapes = await listShapes({ protocol: 'raft', nemesis });
    expect(new Set(shapes.map((shape) => shape.split(':')[0]))).toEqual(new Set(nemesis));
    expect(shapes).not.toContain('kill:all');
  },
);

describe('all nodes crash at once', () => {
  const listCrashes = async (flags: PlanRequest, more?: Partial<PlanContext>) =>
    (await listShapes(flags, more)).filter((shape) => /^(kill:all|disk:|power:)/.test(shape));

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
  test('so a mode that keeps its data in memory never loses all nodes', async () => {
    const { subject } = (await prepareTest({ runtime: 'process', system: 'etcd' })).context;
    const inMode = () => ({ ...subject.target, survives: { data: 'memory' } }) as never;
    const more = { subject: { ...subject, target: { ...subject.target, inMode } } };
    const shapes = await listShapes({ system: 'etcd', mode: 'serializable' }, more);
    expect(shapes.filter((shape) => shape.startsWith('kill'))).toEqual(['kill:minority']);
  });

  test.each<PlanRequest>([
    { nodes: 1 },
    { nodes: 1, nemesis: ['all'] },
    { nemesis: ['fitted,kill'], timeLimitS: 600 },
    { nemesis: ['sweep'], timeLimitS: 600 },
    { nemesis: ['steps'], timeLimitS: 600 },
  ])('so with %j, all nodes crash only if the mode keeps its data on disk', async (flags) => {
    const { subject } = (await prepareTest({ runtime: 'process', system: 'etcd' })).context;
    const crashesAll = async (data: 'disk' | 'memory') => {
      const inMode = () => ({ ...subject.target, survives: { data } });
      const more = { subject: { ...subject, target: { ...subject.target, inMode } } };
      const shapes = await listShapes({ system: 'etcd', mode: 'serializable', ...flags }, more);
      return shapes.some((shape) => /^(kill|power):all$/.test(shape));
    };
    expect([await crashesAll('disk'), await crashesAll('memory')]).toEqual([true, false]);
  });

  test.each([
    ['memory', ['pause:all']],
    [undefined, ['kill:all', 'pause:all']],
  ])('so a default mode with its data in %s gets %j on one node', async (data, shapes) => {
    const { subject } = (await prepareTest({ runtime: 'process', system: 'etcd' })).context;
    const inMode = () => ({ ...subject.target, survives: data && { data } }) as never;
    const more = { subject: { ...subject, target: { ...subject.target, inMode } } };
    expect((await listShapes({ system: 'etcd', nodes: 1 }, more)).toSorted()).toEqual(shapes);
  });

  test('so a mode without failover owes no handover', async () => {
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
  const handovers = faults.flatMap(({ handover }) => handover ?? []);
  expect(new Set(handovers.map(({ settleNs }) => settleNs))).toEqual(new Set([expectedNs]));
  const kills = faults.filter(({ kind }) => kind === 'kill');
  expect(kills.map(({ shape }) => shape)).toEqual(['minority']);
});

test('the classic faults of a detected dynamic quorum wait for its members, one at a time', async () => {
  const request = { system: 'etcd', nemesis: ['partition:one,kill:one'] };
  const { faults } = await plan(request, { dynamicQuorum: true });
  expect(faults.length).toBeGreaterThan(1);
  for (const fault of faults) expect(fault).toMatchObject({ sequence: 0, settleNs: 60e9 });
});

test('a custom workload gets the handovers, but keeps its own load', async () => {
  const { faults, clients } = await plan({ workload: 'examples/new/workload.ts' });
  expect(hasHandovers(faults)).toBe(true);
  expect(clients).toMatchObject({ count: 5, pacing: 'bursts' });
});

describe('the membership', () => {
  const listChanges = async (flags: PlanRequest, more?: Partial<PlanContext>) =>
    (await listShapes(flags, more)).filter((shape) => shape.startsWith('member'));

  test.each(['raft', 'paxos', 'zab'])('of %s changes during handovers', async (protocol) => {
    expect(await listChanges({ protocol })).toEqual(['member:remove', 'member:add']);
  });

  test.each<[PlanRequest, Partial<PlanContext>]>([
    [{ protocol: 'hermes' }, {}],
    [{ protocol: 'craq' }, {}],
    [{ protocol: 'raft' }, { dynamicQuorum: true }],
  ])('changes one node at a time, before the handovers, with %j and %j', async (...args) => {
    const [flags, more] = args;
    const listSequence = async (limit: PlanRequest) =>
      (await plan({ ...flags, ...limit }, more)).faults.filter((fault) => fault.sequence === 1);
    // Without a time limit, the removal is left to the episodes.
    const unlimited = (await listSequence({})).filter(({ kind }) => kind === 'member');
    expect(unlimited).toMatchObject([{ shape: 'join' }]);
    const sequence = await listSequence({ timeLimitS: 16 });
    const changes = sequence.filter(({ kind }) => kind === 'member');
    expect(changes).toEqual(sequence.slice(0, 2));
    expect(changes).toMatchObject([
      { shape: 'leave', params: { survivors: 4 } },
      { shape: 'join' },
    ]);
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
    const { request, context } = await prepareTest({ runtime: 'process', system });
    const capabilities = fromKeys(FAULT_KINDS, () => true as const);
    const named = Array.from({ length: 20 }, (_, seed) =>
      makePlan(request, seed, { ...context, capabilities }),
    ).flatMap(({ faults }) =>
      faults.flatMap(({ kind, nodes }) => (kind === 'member' ? nodes : [])),
    );
    expect(new Set(named)).toEqual(new Set(['n2', 'n3']));
  });

  test('is not owed by a run whose time limit may come first', async () => {
    const { faults, owedFaults = [] } = await plan({ protocol: 'raft', timeLimitS: 10 });
    expect(faults.map(({ kind }) => kind)).toContain('member');
    expect(owedFaults.map(({ kind }) => kind)).not.toContain('member');
  });
});
