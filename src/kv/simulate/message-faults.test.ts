/** The faults and checks that only simulated runs of `--nemesis fitted` have. */
import { expect, test } from 'vitest';
import type { TraceEvent } from '../../base/trace-event.ts';
import { allLinks, cut } from '../../nemesis/draw.ts';
import type { Fault } from '../../nemesis/fault.ts';
import { ON_SCHEDULE } from '../../nemesis/timing.ts';
import { withTrigger } from '../../nemesis/timing-access.ts';
import { makePlan } from '../../runner/plan/make-plan.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import type { SimConditions } from '../../runner/plan/sim-conditions.ts';
import { prepareTest } from '../../extensions/extensions.ts';
import { loadProtocol, PROTOCOL_NAMES } from '../protocols/protocols.ts';
import type { Protocol } from '../protocols/protocol.ts';
import { classifyMessages } from '../sim/message-types.ts';
import { simulatePlan } from './simulate-plan.ts';

const NODES = ['n1', 'n2', 'n3'];
const LOSE: Fault = {
  ...ON_SCHEDULE,
  id: 1,
  kind: 'messages',
  shape: 'lose',
  atNs: 0,
  forNs: 2e9,
  nodes: [],
  links: allLinks(NODES),
  params: { percent: 100 },
};
const ISOLATE: Fault = {
  ...ON_SCHEDULE,
  id: 1,
  kind: 'partition',
  shape: 'one',
  atNs: 1e8,
  forNs: 2e9,
  due: { type: 'after', sequence: 1 },
  nodes: ['n1'],
  links: cut(['n1'], ['n2', 'n3']),
  params: {},
};

async function plan(request: PlanRequest, faults: readonly Fault[], seed = 1): Promise<Plan> {
  const full = {
    runtime: 'sim',
    nodes: 3,
    timeLimitS: 3,
    rate: '30',
    nemesis: ['none'],
    ...request,
  };
  return { ...makePlan(full, seed, (await prepareTest(full)).context), faults };
}

async function trace(planned: Plan) {
  const events: TraceEvent[] = [];
  const result = await simulatePlan(planned, { trace: (event) => void events.push(event) });
  return { ...result, events };
}

test('messages are classified by when they occur', () => {
  expect(classifyMessages(loadProtocol('raft') as Protocol)).toEqual({
    requests: ['APPEND', 'APPENDED', 'FORWARD', 'READ', 'READAT'],
    recovery: ['VOTE', 'VOTED'],
  });
});

test.each(PROTOCOL_NAMES)(
  '%s has request messages, and all types are those of its codec',
  (name) => {
    const protocol = loadProtocol(name) as Protocol;
    const { requests, recovery } = classifyMessages(protocol);
    expect(requests).not.toEqual([]);
    expect(protocol.messages.kinds).toEqual(expect.arrayContaining([...requests, ...recovery]));
  },
);

test('a loss affects only the listed types', async () => {
  const { events } = await trace(await plan({}, [{ ...LOSE, messageTypes: ['VAL'] }]));
  const dropped = events.flatMap((event) => (event.type === 'drop' ? event.kind : []));
  expect(new Set(dropped)).toEqual(new Set(['VAL']));
});

test('a loss by type drops either all or none of the messages of a type on a link', async () => {
  const fault = {
    ...LOSE,
    params: { percent: 40, byType: 1 },
    messageTypes: ['INV', 'ACK', 'VAL'],
  };
  const { events } = await trace(await plan({}, [fault]));
  const during = events.filter(({ at }) => at > 200_000 && at < 1_900_000);
  const dropped = during.flatMap((e) => (e.type === 'drop' ? `${e.kind} ${e.node} ${e.to}` : []));
  const received = during.flatMap((e) =>
    e.type === 'receive' && e.key ? `${e.kind} ${e.from} ${e.node}` : [],
  );
  expect(Math.min(new Set(dropped).size, new Set(received).size)).toBeGreaterThan(1);
  expect(dropped.filter((each) => received.includes(each))).toEqual([]);
});

test.each(['sender', 'receiver'] as const)(
  'a fault moves to the %s of its trigger and heals the previous fault',
  async (target) => {
    const message = { type: 'VOTED', target, delayNs: 3e6 };
    const next: Fault = {
      ...ISOLATE,
      id: 2,
      atNs: 2e9,
      due: { type: 'preempting', sequence: 1, afterNs: 0 },
      waits: [{ type: 'message', message, timeoutNs: ISOLATE.forNs }],
    };
    const { events, runRecord } = await trace(await plan({ protocol: 'raft' }, [ISOLATE, next]));
    const [first, second] = runRecord.faults;
    const vote = events.find((e) => e.type === 'receive' && e.kind === 'VOTED' && e.at > 100_000);
    if (vote?.type !== 'receive') expect.unreachable();
    const node = target === 'sender' ? vote.from : vote.node;
    expect(second).toMatchObject({ nodes: [node], startNs: vote.at * 1000 + 3e6, bitten: true });
    expect(second?.links.filter((link) => !link.includes(node))).toEqual([]);
    expect(first?.endNs).toBe(second?.startNs);
  },
);

test('a fault whose message never comes starts after its wait', async () => {
  const message = { type: 'VOTED', target: 'sender' } as const;
  const fault = withTrigger(ISOLATE, { type: 'message', message, timeoutNs: 5e8 });
  const { runRecord } = await simulatePlan(await plan({ protocol: 'raft' }, [fault]));
  expect(runRecord.faults[0]).toMatchObject({ nodes: ['n1'], startNs: 6e8 });
});

test('a request that blocks forever is detected only without deadlines', async () => {
  const request = {
    workload: 'counter',
    keys: 1,
    opsPerKey: 3,
    concurrency: '3',
    rate: 'max',
    ops: 60,
  };
  const planned = await plan(request, [{ ...LOSE, messageTypes: ['VAL'] }], 3);
  const sim = { ...(planned.sim as SimConditions), deadlines: false } as const;
  const bugs = ['doomed-not-waiting'];
  expect((await simulatePlan({ ...planned, sim, bugs })).verdict).toMatchObject({
    anomalies: [{ type: 'stuck', why: expect.stringContaining('never responded') }],
  });
  expect((await simulatePlan({ ...planned, sim })).verdict.valid).toBe(true);
  expect((await simulatePlan({ ...planned, bugs })).verdict.valid).toBe(true);
});
