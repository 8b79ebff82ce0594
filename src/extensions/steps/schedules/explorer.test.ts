import { expect, test } from 'vitest';
import type { Op } from '../../../base/operation.ts';
import { formatTrace } from '../../../checkers/steps/trace-text.ts';
import { Budget, type TimeLimits } from '../budget.ts';
import { Simulation } from '../simulation.case.ts';
import { listScenarioGroups } from './catalog.ts';
import { Explorer, type ExplorerOptions } from './explorer.ts';

const LIMITS = { budgetMs: 20_000, limitMs: 180_000, allowsOvertime: true };
const WRITES = ['A', 'B', 'C', 'D', 'E', 'F'];

async function explore(
  sim: Simulation,
  actions: Record<string, (key: string) => Promise<unknown>>,
  {
    limits = LIMITS as TimeLimits,
    kinds = ['race', 'kill'],
    isViolated = (_key: string): boolean => false,
  } = {},
) {
  let next = 1_000_000;
  const findings: number[] = [];
  const callers = {
    takeId: () => next++,
    getNode: () => ({ name: 'api' }),
    prepare: async () => true,
    describeFailure: () => undefined,
    close() {},
    call: (_: number, { f, key }: Op) =>
      sim
        .sleep(1)
        .then(() => actions[f]!(`key-${key}`))
        .then(
          () => ({ type: 'ok' }),
          ({ message }) => ({ type: 'info', error: message }),
        ),
  };
  const statuses = {
    inspect: async (key: number) => (isViolated(`key-${key}`) ? 'violated' : 'settled'),
    get: (key: number) => ({ violated: isViolated(`key-${key}`) ? 'holds' : undefined }),
    measureUnchangedMs: () => 0,
  };
  const { tracer, services } = sim;
  const explorer = new Explorer({
    context: {
      clock: sim,
      tracer,
      services,
      callers,
      stallMs: 3000,
      lateWork: new Map(),
      takeKey: () => next++,
      inspect: statuses.inspect,
    },
    statuses,
    settleMs: 1000,
    groups: listScenarioGroups(Object.keys(actions), () => null),
    budget: new Budget(limits, sim, services),
    allows: (kind: string) => kinds.includes(kind),
    isStopped: () => sim.isStopped,
    onFinding: (key: number) => findings.push(key),
  } as unknown as ExplorerOptions);
  await sim.run(explorer.run());
  return { explorer, findings };
}

test('a race between a read and a write is found, traced and replayed', async () => {
  const sim = new Simulation();
  const sold: string[] = [];
  const book = async (key: string) => {
    const link = sim.createLink('api');
    if ((await sim.send(link, `GET ${key}`, () => String(sold.includes(key)))) === 'false')
      await sim.send(link, `SET ${key}`, () => String(sold.push(key) > 0));
  };
  const isViolated = (key: string) => sold.indexOf(key) !== sold.lastIndexOf(key);
  const {
    explorer,
    findings: [key = 0],
  } = await explore(sim, { book }, { isViolated });
  expect(explorer.describeKey(key).replays).toEqual({ runs: 5, failures: 5 });
  expect(formatTrace({ name: `key-${key}`, lines: sim.tracer.getTrace(key) }).slice(1, 5)).toEqual([
    '  A    api → db  GET KEY  ⇒ false',
    '! A  is held before this reaches db: SET KEY',
    '  B  calls book on api',
    '  B    api → db  GET KEY  ⇒ false',
  ]);
});

test.each([
  ['restarts do not count against the budget', 15_000, { ...LIMITS, allowsOvertime: false }, 0],
  ['the crashes between two writes continue after the budget', 100, { ...LIMITS, budgetMs: 1 }, 0],
  ['they end at the limit', 70_000, LIMITS, 3],
  ['they end with the budget if the run has a time limit', 100, { budgetMs: 1 }, 5],
])('%s', async (_, startupMs, limits, missed) => {
  const sim = Object.assign(new Simulation(), { startupMs });
  const { explorer } = await explore(sim, { add: () => sim.sendAll('api', ...WRITES) }, { limits });
  expect(explorer.reach.missedCrashes).toHaveLength(missed);
});

test('every action is learned, even after the budget', async () => {
  const sim = new Simulation();
  const actions = { a: () => sim.sendAll('api', 'A'), b: () => sim.sendAll('api', 'B', 'C') };
  const { explorer } = await explore(sim, actions, { limits: { ...LIMITS, budgetMs: 1 } });
  expect([explorer.reach.unlearnedActions, sim.kills]).toEqual([[], ['api']]);
});

test('the steps of a worker belong to the call, but the renewals of a lease do not', async () => {
  const sim = new Simulation();
  const renew = async (key: string) => {
    for (;;) await sim.sleep(250).then(() => sim.sendAll('api', `RENEW ${key}`));
  };
  const add = async (key: string) => {
    await sim.sendAll('api', `PUSH ${key}`);
    void sim.sleep(100).then(() => sim.sendAll('worker', `SAVE ${key}`));
    void renew(key);
  };
  const { explorer } = await explore(sim, { add }, { kinds: ['race'] });
  const points = explorer.keys.flatMap((key) => explorer.describeKey(key).schedule?.point ?? []);
  expect(new Set(points)).toEqual(new Set(['api → db PUSH #1', 'worker → db SAVE #1']));
});

test('no schedule follows one from which the application has not recovered', async () => {
  const sim = Object.assign(new Simulation(), { isServing: () => false });
  const { explorer } = await explore(sim, { add: () => sim.sendAll('api', ...WRITES) });
  expect([sim.kills, explorer.unrecoveredKey]).toEqual([['api'], explorer.keys.at(-1)]);
});
