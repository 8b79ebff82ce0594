import { expect, test } from 'vitest';
import { fromKeys } from '../../base/from-keys.ts';
import { prepareTest } from '../../extensions/extensions.ts';
import { FAULT_KINDS, findEpisodesNs, restoresDefaults } from '../../nemesis/fault.ts';
import { makePlan } from './make-plan.ts';
import type { PlanContext } from './plan-context.ts';
import { removeKnobs } from './plan-knobs.ts';
import type { PlanRequest } from './plan-request.ts';

/** Plans a run on a machine that supports every kind of fault, for a target with further declarations. */
async function plan(flags: PlanRequest, declarations = {}, more: Partial<PlanContext> = {}) {
  const { request, context } = await prepareTest({ runtime: 'process', ...flags });
  const capabilities = fromKeys(FAULT_KINDS, () => true as const);
  const target = { ...context.subject.target, inMode: undefined as never, ...declarations };
  const subject = { ...context.subject, target };
  return makePlan(request, 1, { ...context, capabilities, subject, ...more });
}

const ETCD = { system: 'etcd' };

test.each<[string, PlanRequest, object, string, RegExp]>([
  ['no place for the data', ETCD, { survives: undefined }, 'kill', /does not declare/],
  ['a dynamic quorum', ETCD, { dynamicQuorum: true }, 'kill', /quorum follows/],
  [
    'only a leader in memory',
    ETCD,
    { survives: { data: 'memory' }, leaderOnly: true },
    'kill',
    /copied/,
  ],
  ['--no-membership', { ...ETCD, membership: false }, {}, 'removal', /--no-membership/],
  ['few operations', { ...ETCD, ops: 500 }, {}, 'isolation', /--ops 2000/],
])(
  'with %s, the plan says why it leaves an action out',
  async (_, flags, target, action, reason) => {
    const { faults, omittedActions } = await plan(flags, target);
    expect(faults.filter(({ episode }) => episode?.action === action)).toEqual([]);
    expect(omittedActions?.[action]).toMatch(reason);
  },
);

test.each([{ survives: { data: 'memory' } }, { dynamicQuorum: true }, { fixedLeader: true }])(
  'with %j, each fault of an episode waits until the system has settled',
  async (declarations) => {
    const episodes = (await plan(ETCD, declarations)).faults.filter(({ episode }) => episode);
    expect(episodes.length).toBeGreaterThan(3);
    expect(episodes.filter(({ settleNs }) => settleNs === undefined)).toEqual([]);
  },
);

test.each([['partition,pause,kill'], ['maintenance'], ['classic']])(
  'a run with --nemesis %s has no episodes, background maintenance or change of settings',
  async (word) => {
    const { faults, maintenance, temporaryKnobs } = await plan({ ...ETCD, nemesis: [word] });
    expect([findEpisodesNs(faults), maintenance, temporaryKnobs]).toEqual([
      undefined,
      undefined,
      undefined,
    ]);
  },
);

test('the episodes get most of the time by which a limit exceeds one round of handovers', async () => {
  const findStartS = async (timeLimitS: number) =>
    findEpisodesNs((await plan({ ...ETCD, timeLimitS })).faults)! / 1e9;
  expect(await findStartS(20)).toBeNaN();
  expect((await findStartS(1000)) - (await findStartS(600))).toBeCloseTo(100, 0);
});

test('maintenance runs in the background, but only in a cluster of the run and without --max-outage', async () => {
  expect((await plan(ETCD)).maintenance).toEqual(['defragment']);
  expect((await plan({ ...ETCD, nodes: 1 })).maintenance).toEqual(['defragment']);
  expect((await plan({ ...ETCD, maxOutageS: 9 })).maintenance).toBeUndefined();
  for (const runtime of ['compose', 'cluster default', 'kubernetes', 'address localhost:1'])
    expect((await plan(ETCD, {}, { runtime })).maintenance).toBeUndefined();
});

test('only the knobs that set the failover stay when the nodes restart', async () => {
  const etcd = await plan(ETCD);
  expect(etcd.args).toContain('--snapshot-count=1');
  expect(removeKnobs(etcd, etcd.temporaryKnobs!).args).toEqual([
    '--election-timeout=500',
    '--heartbeat-interval=50',
  ]);
  const raft = await plan({ protocol: 'raft' });
  expect(raft.options).not.toEqual({});
  expect(removeKnobs(raft, raft.temporaryKnobs!).options).toEqual({});
});

test.each<[PlanRequest, Partial<PlanContext>]>([
  [{ protocol: 'hermes', options: ['durable=false'] }, {}],
  [{ protocol: 'raft', runtime: 'sim' }, {}],
  [{ ...ETCD, knobs: false }, {}],
  [{ ...ETCD, skipInitialCheck: true }, {}],
  [ETCD, { defaultsProblem: 'n1 exited' }],
])('the settings never change with %j and %j', async (flags, more) => {
  const { faults, temporaryKnobs } = await plan(flags, {}, more);
  expect([faults.some(restoresDefaults), temporaryKnobs]).toEqual([false, undefined]);
});
