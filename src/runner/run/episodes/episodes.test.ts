import { expect, test } from 'vitest';
import { TEST_SEED } from '../../../base/cases.case.ts';
import { prepareTest } from '../../../extensions/extensions.ts';
import type { HistoryEvent } from '../../../history/event.ts';
import { simulatePlan } from '../../../kv/simulate/simulate-plan.ts';
import { KINDS } from '../../../nemesis/kinds.ts';
import { makePlan } from '../../plan/make-plan.ts';
import type { PlanRequest } from '../../plan/plan-request.ts';
import type { Plan } from '../../plan/plan.ts';
import { listUntestedPhases } from './episodes.ts';
import type { FaultRecord } from '../faults/fault-record.ts';
import { listUntestedFaults } from '../results/untested-faults.ts';
import {
  findWait,
  isCompanion,
  isHandover,
  isInEpisode,
  withPrecondition,
} from '../../../nemesis/timing-access.ts';

async function simulate(flags: PlanRequest, amend = (plan: Plan) => plan) {
  const { request, context } = await prepareTest({ runtime: 'sim', ...flags });
  const plan = amend(makePlan(request, TEST_SEED, context));
  const { verdict, runRecord, history } = await simulatePlan(plan);
  const { faults } = runRecord;
  const actions = faults.filter(({ fault }) => isInEpisode(fault) && !isCompanion(fault));
  // Simulated nodes have no disk operations.
  const untested = listUntestedPhases(plan, faults, context).filter(
    (each) => !each.startsWith('crashes at disk operations'),
  );
  return { verdict, runRecord, events: history.events, faults, actions, untested };
}

function listInFlight(events: readonly HistoryEvent[], timeNs: number): HistoryEvent[] {
  const earlier = events.filter(({ time }) => time <= timeNs);
  const latest = new Map(earlier.map((event) => [event.process, event]));
  return [...latest.values()].filter(({ type }) => type === 'invoke');
}

test.each(['raft', 'craq'])(
  'each fault of %s finds a whole network and a busy system',
  async (protocol) => {
    const { verdict, events, faults, actions, untested } = await simulate({ protocol });
    expect([verdict.valid, untested]).toEqual([true, []]);
    const isOutage = ({ fault }: FaultRecord) => KINDS[fault.kind].leaderOutage !== undefined;
    const outages = faults.filter(isOutage);
    const busy = actions.filter(({ startedBy }) => startedBy === 'busy');
    expect(busy.length).toBeGreaterThan(actions.length / 2);
    for (const { startNs = 0 } of actions.filter(isOutage))
      expect(outages.filter((each) => each.startNs! < startNs && each.endNs! > startNs)).toEqual(
        [],
      );
    const counts = busy.map(({ startNs }) => listInFlight(events, startNs!).length);
    expect(Math.min(...counts)).toBeGreaterThanOrEqual(15);
    const inFlight = busy.flatMap(({ startNs }) => listInFlight(events, startNs!));
    expect(inFlight.filter(({ f }) => f === 'add').length).toBeGreaterThan(inFlight.length / 2);
  },
);

test('a fault that is aimed at the leader hits the node that was elected last', async () => {
  const { runRecord, actions } = await simulate({ protocol: 'raft' });
  const elections = runRecord.changes.filter((change) => change.type === 'role' && change.of);
  const aimed = actions.filter(({ hitsLeader }) => hitsLeader);
  expect(aimed.length).toBeGreaterThan(
    actions.filter(({ fault }) => findWait(fault, 'leader')).length / 2,
  );
  for (const { nodes, startNs } of aimed)
    expect(nodes).toContain(elections.findLast(({ timeNs }) => timeNs <= startNs!)?.node);
});

test('the episodes end if a system with a dynamic quorum does not settle, and the rest is not tested', async () => {
  const withoutPatience = (plan: Plan): Plan => ({
    ...plan,
    faults: plan.faults.map((fault) =>
      isInEpisode(fault) && !isCompanion(fault)
        ? withPrecondition(fault, { type: 'recovered', timeoutNs: 1 })
        : fault,
    ),
  });
  const { verdict, actions, untested } = await simulate({ protocol: 'hermes' }, withoutPatience);
  expect(verdict.valid).toBe(true);
  expect(actions.filter(({ startNs }) => startNs !== undefined)).toEqual([]);
  expect(untested).toEqual([
    expect.stringMatching(/^random faults under heavy load \(.* did not serve again\)$/),
  ]);
});

test('a run without handovers lists a planned catch-up that did not occur', async () => {
  const flags = { protocol: 'raft', runtime: 'process', nemesis: ['kill'] } as const;
  const { request, context } = await prepareTest(flags);
  const plan = makePlan(request, TEST_SEED, context);
  expect(listUntestedPhases(plan, [], context)).toContain(
    'faults while a node catches up (the run was too short)',
  );
});

test('with a time limit, the episodes follow the handovers until it is nearly over', async () => {
  const { faults, actions } = await simulate({ protocol: 'raft', timeLimitS: 60, nodes: 3 });
  const handovers = faults.filter(({ fault }) => isHandover(fault));
  expect(actions[0]!.startNs).toBeGreaterThanOrEqual(handovers.at(-1)!.stopNs!);
  expect(actions[0]!.startNs).toBeLessThan(35e9);
  expect(actions.at(-1)!.stopNs).toBeGreaterThan(55e9);
  const late = actions.filter(({ startNs = 0 }) => startNs > 50e9);
  expect(late.map(({ startedBy }) => startedBy)).toContain('busy');
});

test('each fault records why it started and ended', async () => {
  const { faults } = await simulate({ protocol: 'raft' });
  const causes = faults.map(
    ({ fault, startedBy, endedBy }) => `${fault.kind} ${startedBy} ${endedBy}`,
  );
  expect(causes).toEqual(
    expect.arrayContaining([
      'link time schedule',
      'partition sequence takeover',
      'pause companion companion',
      'member takeover companion',
      'kill busy duration',
    ]),
  );
  expect(causes.join()).not.toContain('undefined');
});

test('the phases that have an obstacle are listed as not tested', async () => {
  const { request, context } = await prepareTest({ runtime: 'sim', nemesis: ['kill'] });
  const plan = makePlan(request, TEST_SEED, context);
  const { runRecord } = await simulatePlan(plan);
  expect(listUntestedFaults(plan, runRecord.faults, context)).toEqual(
    expect.arrayContaining([
      'moving partitions (they need partition in --nemesis)',
      expect.stringMatching(/^crashes at disk operations \(.+\)$/),
    ]),
  );
});

// Outages block the clients, so they could not reach a much higher rate.
test('--rate is the mean rate of the handovers and of the episodes', async () => {
  const rate = 10;
  const { events, actions } = await simulate({
    protocol: 'raft',
    rate: `${rate}`,
    timeLimitS: 90,
    nodes: 3,
  });
  const invocations = events.filter(({ type }) => type === 'invoke');
  const episodesNs = actions[0]!.startNs!;
  for (const [fromNs, toNs] of [
    [0, episodesNs],
    [episodesNs, actions.at(-1)!.stopNs!],
  ] as const) {
    const { length } = invocations.filter(({ time }) => fromNs <= time && time < toNs);
    const share = (length * 1e9) / (toNs - fromNs) / rate;
    expect(share).toBeGreaterThan(0.8);
    expect(share).toBeLessThan(1.1);
  }
});
