import { expect, test } from 'vitest';
import { findEpisodesNs, restoresDefaults } from '../../nemesis/fault.ts';
import { findEpisode, findWait } from '../../nemesis/timing-access.ts';
import { ETCD, IN_MEMORY, listActions, planOne as plan, planSeeds } from './make-plan.case.ts';
import type { PlanContext } from './plan-context.ts';
import { removeServerSettings } from './plan-server-settings.ts';
import type { PlanRequest } from './plan-request.ts';

test.each<[string, PlanRequest, object, string, RegExp]>([
  ['no place for the data', ETCD, { survives: undefined }, 'kill', /does not declare/],
  ['a dynamic quorum', ETCD, { dynamicQuorum: true }, 'kill', /quorum follows/],
  ['only a leader in memory', ETCD, { ...IN_MEMORY, leaderOnly: true }, 'kill', /copied/],
  ['--no-membership', { ...ETCD, membership: false }, {}, 'member', /--no-membership/],
])(
  'with %s, the plan says why it leaves an action out',
  async (_, flags, target, action, reason) => {
    const { faults, omittedActions } = await plan(flags, target);
    expect(faults.filter((fault) => findEpisode(fault)?.action === action)).toEqual([]);
    expect(omittedActions?.[action]).toMatch(reason);
  },
);

test.each([IN_MEMORY, { dynamicQuorum: true }, { fixedLeader: true }])(
  'with %j, each drawn episode has one fault, and every episode waits until the system has settled',
  async (declarations) => {
    for (const actions of (await planSeeds(ETCD, declarations)).map(listActions)) {
      const episodes = [...Map.groupBy(actions, (fault) => findEpisode(fault)?.number).values()];
      const drawn = episodes.filter(([first]) => !findEpisode(first!)?.isScripted);
      expect(drawn.length).toBeGreaterThan(2);
      expect(
        drawn.flatMap((faults) => faults.slice(1)).filter(({ shape }) => shape !== 'all'),
      ).toEqual([]);
      expect(episodes.filter(([first]) => !findWait(first!, 'recovered'))).toEqual([]);
    }
  },
);

test('the episodes get most of the time by which a limit exceeds one round of handovers', async () => {
  const findStartS = async (timeLimitS: number) =>
    findEpisodesNs((await plan({ ...ETCD, timeLimitS })).faults)! / 1e9;
  expect(await findStartS(20)).toBeNaN();
  expect((await findStartS(1000)) - (await findStartS(600))).toBeLessThan(400 / 2);
});

test('maintenance runs in the background, but only in a cluster of the run and without --max-outage', async () => {
  expect((await plan(ETCD)).maintenance).toEqual(['defragment']);
  expect((await plan({ ...ETCD, nodes: 1 })).maintenance).toEqual(['defragment']);
  expect((await plan({ ...ETCD, maxOutageS: 9 })).maintenance).toBeUndefined();
  for (const runtime of ['compose', 'cluster default', 'kubernetes', 'address localhost:1'])
    expect((await plan(ETCD, {}, { runtime })).maintenance).toBeUndefined();
});

test.each<[PlanRequest, object]>([
  [ETCD, { args: ['--election-timeout=500', '--heartbeat-interval=50'] }],
  [{ protocol: 'raft' }, { options: {} }],
])(
  'only the server settings that set the failover stay when the nodes restart: %j',
  async (flags, kept) => {
    const plans = (await planSeeds(flags)).filter(({ temporaryKnobs }) => temporaryKnobs);
    const settings = plans.map((each) => removeServerSettings(each, each.temporaryKnobs!));
    expect(settings).toContainEqual(expect.objectContaining(kept));
    expect(plans).not.toContainEqual(expect.objectContaining(kept));
  },
);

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
