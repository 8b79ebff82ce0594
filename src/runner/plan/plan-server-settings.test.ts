import { expect, test } from 'vitest';
import { prepareTest } from '../../extensions/extensions.ts';
import { restoresDefaults } from '../../nemesis/fault.ts';
import { findSequence } from '../../nemesis/timing-access.ts';
import { SUPPORTED } from './make-plan.case.ts';
import { makePlan } from './make-plan.ts';
import type { Plan } from './plan.ts';
import type { PlanContext } from './plan-context.ts';
import type { Knobs } from './plan-server-settings.ts';
import { formatRepeatCommand, type PlanRequest } from './plan-request.ts';

const SEEDS = Array.from({ length: 64 }, (_, i) => i + 1);
const ELECTIONS: Knobs = { elections: [{ args: ['--timeout', '9'], failoverMs: 4000 }] };

/** Plans runs on a machine that supports every kind of fault. */
async function prepare(flags: PlanRequest, more: Partial<PlanContext> = {}) {
  const { request, context } = await prepareTest({
    runtime: 'process',
    protocol: 'raft',
    ...flags,
  });
  return (seed: number): Plan =>
    makePlan(request, seed, { ...context, capabilities: SUPPORTED, ...more });
}

/** Plans a run of a third-party system that declares `ELECTIONS`. */
async function planThirdParty(flags: PlanRequest): Promise<Plan> {
  const { subject } = (await prepareTest({ runtime: 'process', protocol: 'raft' })).context;
  const { knobs: _, ...rest } = subject;
  const target = { ...subject.target, faults: undefined, knobs: () => ELECTIONS };
  const more = { subject: { ...rest, target }, failoverMs: 3000 } as unknown as PlanContext;
  return (await prepare(flags, more))(1);
}

test('nearly every seed gives each server setting its extreme value, and some try the others or the defaults', async () => {
  const plan = await prepare({});
  const plans = SEEDS.map(plan);
  const values = plans.map(({ options }) => options['compact']);
  expect(values.filter((value) => value === 5).length).toBeGreaterThan(0.85 * SEEDS.length);
  expect(new Set(values)).toEqual(new Set([5, 50, undefined]));
  for (const { knobs = [], options } of plans)
    expect(knobs).toEqual(Object.entries(options).map((entry) => entry.join('=')));
  expect(plan(1)).toEqual(plans[0]);
});

test('the server settings change no other draw of a seed', async () => {
  const listDraws = ({ faults, ops, clients, workload }: Plan) => [
    { ops, clients, workload },
    ...faults
      .filter((fault) => !restoresDefaults(fault) && fault.kind !== 'power')
      .toSorted((a, b) => (findSequence(a) ?? 0) - (findSequence(b) ?? 0))
      .map(({ kind, shape, nodes, links, params }) => ({ kind, shape, nodes, links, params })),
  ];
  const drawn = (await prepare({}))(1);
  expect(drawn.knobs).toBeDefined();
  expect(listDraws((await prepare({ knobs: false }))(1))).toEqual(listDraws(drawn));
});

test.each<PlanRequest>([
  { nodes: 1 },
  { nodes: 3, ops: 500, timeLimitS: 5 },
  { runtime: 'sim' },
  { nemesis: ['partition,kill'] },
  { nemesis: ['classic'] },
  { nemesis: ['fitted'] },
  { bugs: ['short-log-wins'] },
])('a run with %j has server settings', async (flags) => {
  expect((await prepare(flags))(1).knobs).toBeDefined();
});

test.each<PlanRequest>([
  { knobs: false },
  { options: ['prevote=off'] },
  { nemesis: ['none'] },
  { valueBytes: 100_000 },
])('a run with %j has none', async (flags) => {
  expect((await prepare(flags))(1).knobs).toBeUndefined();
});

test.each(['cluster default', 'address 127.0.0.1:1', 'compose', 'kubernetes'])(
  'a run on the runtime %s has none',
  async (runtime) => {
    expect((await prepare({}, { runtime }))(1).knobs).toBeUndefined();
  },
);

test.each([
  ['hermes', ['checkpointBytes', 'chunkKeys', 'readmitMs', 'virtualIds']],
  ['paxos', ['compact', 'compactRatio']],
  ['wpaxos', ['compact', 'handover']],
])('a run of %s keeps its algorithm and its fault tolerance', async (protocol, names) => {
  const plans = SEEDS.slice(0, 8).map(await prepare({ protocol }));
  expect(new Set(plans.flatMap(({ options }) => Object.keys(options)))).toEqual(new Set(names));
});

test("a server setting's failover applies as --failover does, which overrides it", async () => {
  const { knobs, args, ...plan } = await planThirdParty({});
  expect([knobs, args]).toEqual([['--timeout 9'], ['--timeout', '9']]);
  expect(plan.outlastMs).toBe(4000);
  expect(plan).toEqual(await planThirdParty({ knobs: false, failoverS: 4 }));
  expect(await planThirdParty({ failoverS: 2 })).toMatchObject({ args, outlastMs: 2000 });
});

test('the repeat command keeps --no-knobs', () => {
  expect(formatRepeatCommand({ knobs: false }, 1)).toBe('hermes fuzz --no-knobs --seed 1');
});
