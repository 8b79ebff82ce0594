/** Runs the loop with each of its oracles against small applications, in virtual time. */
import { describe, expect, test } from 'vitest';
import type { Op } from '../../../base/operation.ts';
import { random } from '../../../base/random.ts';
import { Comparator } from '../../../checkers/serial/comparator.ts';
import { listExecutions } from '../../../checkers/serial/serial-events.ts';
import { formatTrace } from '../../../checkers/steps/trace-text.ts';
import { recordInMemory } from '../../../history/recorder.ts';
import { AssertionOracle, type AssertionOracleOptions } from '../assertions/assertion-oracle.ts';
import { Budget, GRACE_MS, type TimeLimits } from '../budget.ts';
import type { Link } from '../relay/link.ts';
import { SerialOracle, type SerialOracleOptions } from '../serial/serial-oracle.ts';
import { Simulation } from '../simulation.case.ts';
import { Baselines } from './baselines.ts';
import { Explorer } from './explorer.ts';
import type { Oracle } from './oracle.ts';
import { listAssertedRounds, listComparedRounds } from './rounds.ts';

const LIMITS = { budgetMs: 20_000, limitMs: 180_000, allowsOvertime: true };
const WRITES = ['A', 'B', 'C', 'D', 'E', 'F'];
const ALL_KINDS = ['race', 'kill', 'reset', 'stall'];

interface Application {
  actions: Record<string, (key: string) => Promise<unknown>>;
  observe?: (key: string) => number;
  /** The assertion, which also gets the number of calls that have succeeded. */
  holds?: (state: number, ok: number) => boolean;
  kinds?: string[];
  limits?: TimeLimits;
  /** Whether the second instance rejects every call. */
  hasStandby?: boolean;
  /** Whether the `eventually` assertion is false for a key. */
  isPending?: (key: string) => boolean;
  observeMs?: number;
  settleMs?: number;
}

function createContexts(sim: Simulation, { actions, hasStandby = false }: Application) {
  let isSwapped = false;
  let nextId = 1_000_000;
  let nextKey = 100;
  const successes: number[] = [];
  const callers = {
    takeId: () => nextId++,
    getNode: () => ({ name: 'api' }),
    prepare: async () => true,
    describeFailure: () => undefined,
    swapNodes: (swaps: boolean) => (isSwapped = swaps),
    orderIdsLike() {},
    close() {},
    call: (slot: number, { f, key }: Op) =>
      sim
        .sleep(1)
        .then(() => {
          if (hasStandby && slot === (isSwapped ? 0 : 1)) throw new Error('HTTP 503');
          return actions[f]!(`key-${key}`);
        })
        .then(
          () => successes.push(key as number) && { type: 'ok' },
          ({ message }) => ({ type: message === 'taken' ? 'fail' : 'info', error: message }),
        ),
  };
  const { tracer, services } = sim;
  const direct = {
    clock: sim,
    callers,
    baselines: new Baselines(),
    takeKey: () => nextKey++,
    nowNs: tracer.nowNs,
  };
  const relay = { ...direct, tracer, services, stallMs: 3000, lateWork: new Map() };
  const draws = { actions: Object.keys(actions), drawInput: () => null };
  return { direct, relay, draws, successes, random: random(1), isStopped: () => sim.isStopped };
}

async function explore(sim: Simulation, oracle: Oracle, { kinds = ALL_KINDS }: Application) {
  const allows = (kind: string): boolean => kinds.includes(kind);
  const explorer = new Explorer({ oracle, preflight: new Map(), allows });
  await sim.run(explorer.run());
  return explorer;
}

async function assert(sim: Simulation, application: Application) {
  const { observe = () => 0, holds = () => true, limits = LIMITS } = application;
  const { isPending, observeMs = 0, settleMs = 1000 } = application;
  const pendingMs = new Map<number, number>();
  const { draws, successes, ...contexts } = createContexts(sim, application);
  const violated = new Set<number>();
  const findings: number[] = [];
  const statuses = {
    async inspect(key: number) {
      if (observeMs > 0) await sim.sleep(observeMs);
      if (!isPending?.(`key-${key}`)) pendingMs.delete(key);
      else if (!pendingMs.has(key)) pendingMs.set(key, sim.nowMs());
      const ok = successes.filter((each) => each === key).length;
      if (!holds(observe(`key-${key}`), ok)) violated.add(key);
      if (violated.has(key)) return 'violated';
      return pendingMs.has(key) ? 'pending' : 'settled';
    },
    get: (key: number) => ({
      violated: violated.has(key) ? 'holds' : undefined,
      pending: pendingMs.has(key) ? 'done' : undefined,
    }),
    measureUnchangedMs: (key: number) => sim.nowMs() - (pendingMs.get(key) ?? 0),
  };
  const oracle = new AssertionOracle({
    ...contexts,
    statuses,
    settleMs,
    rounds: listAssertedRounds(draws),
    budget: new Budget(limits, sim, sim.services),
    onFinding: (key: number) => findings.push(key),
  } as unknown as AssertionOracleOptions);
  const explorer = await explore(sim, oracle, application);
  const found = findings.map((key) => oracle.describeKey(key).schedule?.kind);
  return { explorer, oracle, findings, found };
}

async function compare(sim: Simulation, application: Application, budgetMs = 300_000) {
  const { observe = () => 0 } = application;
  const { draws, relay, ...contexts } = createContexts(sim, application);
  const recorder = recordInMemory({ header: { assertions: {} }, nowNs: sim.tracer.nowNs });
  const found: string[] = [];
  const oracle = new SerialOracle({
    ...contexts,
    relay: { ...relay, toleratesErrors: true, ignoresLateWork: true },
    rounds: listComparedRounds({ ...draws, exemptions: undefined, random: random(1) }),
    recorder,
    reader: {
      read: async (each: { name: string }) => ({
        ...each,
        state: observe(each.name),
        prepared: {},
        epochMs: 1.8e12 + sim.nowMs(),
      }),
    },
    comparator: new Comparator(),
    budgetMs,
    settleMs: 5000,
    repairMs: 5000,
    nameKey: (key: number) => `key-${key}`,
    claimCrashes() {},
    onDifference: ({ schedule }: { schedule: { kind: string } }) => found.push(schedule.kind),
    onRetraction: (subject: string) => found.push(`not ${subject}`),
  } as unknown as SerialOracleOptions);
  const explorer = await explore(sim, oracle, application);
  return { explorer, found, executions: listExecutions(recorder.history) };
}

/** Each key has a counter, which the statements change. */
function createStore(sim: Simulation) {
  const counts = new Map<string, number>();
  const observe = (key: string): number => counts.get(key) ?? 0;
  return {
    counts,
    observe,
    read: async (link: Link, key: string) =>
      Number(await sim.send(link, `GET ${key}`, () => String(observe(key)))),
    add: (link: Link, key: string, shape = 'ADD', amount = 1) =>
      sim.send(link, `${shape} ${key}`, () => counts.set(key, observe(key) + amount) && 'OK'),
  };
}

/** Registers a name unless it is taken. The assertion allows one registration. */
function createRegistry(
  sim: Simulation,
  prepare: (link: Link) => Promise<unknown>,
  connect = () => sim.createLink('api'),
): Application {
  const { observe, read, add } = createStore(sim);
  const register = async (key: string) => {
    const link = connect();
    await prepare(link);
    if ((await read(link, key)) > 0) throw new Error('taken');
    await add(link, key);
  };
  return { actions: { register }, observe, holds: (state) => state <= 1, kinds: ['race'] };
}

/** Sells a stock of items, of which the assertion allows no more. Unless `isAtomic`, two calls can sell the last one. */
function createStock(sim: Simulation, stock: number, isAtomic = false, refusal = 'taken') {
  const { counts, observe, read, add } = createStore(sim);
  const take = (key: string) =>
    String(observe(key) < stock && counts.set(key, observe(key) + 1).has(key));
  const buy = async (key: string) => {
    const link = sim.createLink('api');
    const isLeft = isAtomic
      ? (await sim.send(link, `TAKE ${key}`, () => take(key))) === 'true'
      : (await read(link, key)) < stock;
    if (!isLeft) throw new Error(refusal);
    if (!isAtomic) await add(link, key);
  };
  return { actions: { buy }, observe, holds: (state: number) => state <= stock, kinds: ['race'] };
}

describe.each([
  ['assertions', assert],
  ['the comparison', compare],
])('with %s', (_, run) => {
  test.each<[string, (sim: Simulation, link: Link) => Promise<unknown>]>([
    ['nothing', async () => {}],
    [
      'several reads that look like polling',
      async (sim, link) => {
        for (const name of ['a', 'b', 'c', 'd']) await sim.send(link, `GET ${name}`);
      },
    ],
    ['a long silence', (sim) => sim.sleep(1200)],
    ['a silence that is longer than the usual hold', (sim) => sim.sleep(4000)],
  ])('a race is found if the check follows %s', async (_what, prepare) => {
    const sim = new Simulation();
    const application = createRegistry(sim, (link) => prepare(sim, link));
    expect((await run(sim, application)).found).toEqual(['race']);
  });

  test.each([
    [2, 'taken'],
    [9, 'taken'],
    [4, 'HTTP 500'],
    [4, 'HTTP 429'],
  ])('a race is found at a limit of %i calls, after which they get "%s"', async (stock, error) => {
    const sim = new Simulation();
    const limits = { ...LIMITS, budgetMs: 1 };
    const { found } = await run(sim, { ...createStock(sim, stock, false, error), limits });
    expect(found).toEqual(['race']);
  });

  test.each([
    ['continues on a new connection', true, ['reset']],
    ['fails', false, []],
  ])('a call that loses its session during a race and %s', async (_what, continues, expected) => {
    const sim = new Simulation();
    const { counts, observe, read } = createStore(sim);
    const increment = async (key: string) => {
      const link = sim.createLink('api');
      const seen = await read(link, key);
      // Like a WATCH, the condition of the write ends with the session.
      const isLost = !sim.tracer.links.has(link);
      if (isLost && !continues) throw new Error('ECONNRESET');
      const write = () => String((isLost || observe(key) === seen) && !!counts.set(key, seen + 1));
      const reply = await sim.send(isLost ? sim.createLink('api') : link, `SET ${key}`, write);
      if (reply !== 'true') throw new Error('taken');
    };
    const holds = (state: number, ok: number) => state >= ok;
    const { found, explorer } = await run(sim, { actions: { increment }, observe, holds });
    expect(found).toEqual(expected);
    if (!continues) expect(explorer.tasks.omitted).toEqual([]);
  });

  test('a limit that holds gets its race, and no finding', async () => {
    const sim = new Simulation();
    const { explorer, found } = await run(sim, createStock(sim, 5, true));
    const { schedules, gaps } = explorer.coverage;
    expect([found, gaps, explorer.tasks.omitted]).toEqual([[], [], []]);
    expect(schedules.race?.covered).toBeGreaterThan(1);
  });

  test('a refusal that a second key does not get at the same count is no limit', async () => {
    const sim = new Simulation();
    const { observe, add } = createStore(sim);
    let refusals = 0;
    const buy = async (key: string) => {
      if (observe(key) === 5 && refusals++ === 0) throw new Error('taken');
      await add(sim.createLink('api'), key);
    };
    const { counts } = (await run(sim, { actions: { buy }, observe, kinds: ['race'] })).explorer
      .tasks;
    expect([refusals, counts.race?.total]).toEqual([2, run === assert ? 2 : 1]);
  });

  test('a race is found although both calls share one connection', async () => {
    const sim = new Simulation();
    const link = sim.createLink('api');
    const application = createRegistry(
      sim,
      async () => {},
      () => link,
    );
    expect((await run(sim, { ...application, limits: { ...LIMITS, budgetMs: 1 } })).found).toEqual([
      'race',
    ]);
  });

  test.each(['polls', 'waits in silence'])('a race counts if the second call %s', async (way) => {
    const sim = new Simulation();
    const { observe, add } = createStore(sim);
    const locks = new Set<string>();
    const acquire = (key: string) => String(locks.size < locks.add(key).size);
    const increment = async (key: string) => {
      const link = sim.createLink('api');
      while (way !== 'polls' && locks.has(key)) await sim.sleep(10);
      while ((await sim.send(link, `LOCK ${key}`, () => acquire(key))) === 'false');
      await add(link, key);
      locks.delete(key);
    };
    const { explorer, found } = await run(sim, {
      actions: { increment },
      observe,
      kinds: ['race'],
    });
    const { total, covered } = explorer.coverage.schedules.race!;
    expect([found, covered]).toEqual([[], total]);
  });

  test('a lost first commit that is reported as a success is found', async () => {
    const sim = new Simulation();
    const { observe, add } = createStore(sim);
    const subscribe = async (key: string) => {
      const link = sim.createLink('api');
      await sim.send(link, 'BEGIN');
      await sim.send(link, `INSERT ${key}`);
      await add(link, key, 'COMMIT').catch(() => {});
    };
    const holds = (state: number, ok: number) => state >= ok;
    expect((await run(sim, { actions: { subscribe }, observe, holds })).found).toEqual(['reset']);
  });

  test('a crash before the last reply is found', async () => {
    const sim = new Simulation();
    const { counts, observe, add } = createStore(sim);
    const save = async (key: string) => {
      await add(sim.createLink('api'), key);
      counts.set(key, observe(key) + 1);
    };
    const application = { actions: { save }, observe, holds: (state: number) => state % 2 === 0 };
    expect((await run(sim, { ...application, kinds: ['kill'] })).found).toEqual(['kill']);
  });

  test('a slow application gets one race of each pair and one crash of each action first', async () => {
    const sim = new Simulation();
    const order: string[] = [];
    const work = () => sim.sleep(400).then(() => sim.sendAll('api', 'A', 'B', 'C'));
    const { addFault } = sim.tracer.shapes;
    sim.tracer.shapes.addFault = (schedule, step) => {
      order.push(schedule.kind);
      addFault.call(sim.tracer.shapes, schedule, step);
    };
    await run(sim, { actions: { a: work, b: work, c: work } });
    expect(order.slice(0, 9)).toEqual([...Array(6).fill('race'), ...Array(3).fill('kill')]);
    expect(new Set(order)).toEqual(new Set(ALL_KINDS));
  });

  test('many slow actions each get every kind of experiment before any gets a second', async () => {
    const sim = Object.assign(new Simulation(), { startupMs: 3000 });
    const tried: string[] = [];
    let action = '';
    let firstKillMs = Infinity;
    const work = (name: string) => () => {
      action = name;
      return sim.sleep(1000).then(() => sim.sendAll('api', 'A', 'B', 'C'));
    };
    const { addFault } = sim.tracer.shapes;
    sim.tracer.shapes.addFault = (schedule, step) => {
      if (schedule.kind === 'kill') firstKillMs = Math.min(firstKillMs, sim.nowMs());
      if (schedule.kind !== 'race') tried.push(`${schedule.kind} ${action}`);
      sim.isStopped = tried.length === 3 * 8;
      addFault.call(sim.tracer.shapes, schedule, step);
    };
    const actions = Object.fromEntries(Array.from('abcdefgh', (name) => [name, work(name)]));
    await run(sim, { actions, limits: { ...LIMITS, limitMs: 300_000 } });
    expect(new Set(tried).size).toBe(3 * 8);
    expect(firstKillMs).toBeLessThan(70_000);
  });

  test('the steps that all actions share do not delay the crash at a step of one action', async () => {
    const sim = Object.assign(new Simulation(), { startupMs: 3000 });
    const points: string[] = [];
    const { addFault } = sim.tracer.shapes;
    sim.tracer.shapes.addFault = (schedule, step) => {
      if (schedule.kind === 'kill') points.push(step.request.shape);
      addFault.call(sim.tracer.shapes, schedule, step);
    };
    const shared = () => sim.sendAll('api', ...WRITES);
    const own = () => shared().then(() => sim.sendAll('api', 'OWN'));
    await run(sim, { actions: { a: shared, b: shared, c: own }, kinds: ['kill'] });
    expect(points.slice(0, 6).toSorted()).toEqual([...WRITES.slice(1), 'OWN']);
  });

  test('no experiment follows one from which the application has not recovered', async () => {
    const sim = Object.assign(new Simulation(), { isServing: () => false });
    const { explorer } = await run(sim, { actions: { add: () => sim.sendAll('api', ...WRITES) } });
    expect(sim.kills).toEqual(['api']);
    expect(explorer.coverage.gaps.at(-1)).toContain('the actions kept failing');
  });
});

describe('the assertions', () => {
  test('trace and replay a violation', async () => {
    const sim = new Simulation();
    const { oracle, findings } = await assert(
      sim,
      createRegistry(sim, async () => {}),
    );
    const [key = 0] = findings;
    const lines = sim.tracer.getTrace(key);
    expect(oracle.describeKey(key).replays).toEqual({ runs: 5, failures: 5 });
    expect(formatTrace({ name: `key-${key}`, lines }).slice(1, 5)).toEqual([
      '  A    api → db  GET KEY  ⇒ 0',
      '! A  is held before this reaches db: ADD KEY',
      '  B  calls register on api',
      '  B    api → db  GET KEY  ⇒ 0',
    ]);
  });

  test.each([
    ['restarts do not count against the budget', 15_000, { ...LIMITS, allowsOvertime: false }, 0],
    ['the essential schedules continue after the budget', 100, { ...LIMITS, budgetMs: 1 }, 0],
    ['they end at the limit', 70_000, LIMITS, 3],
  ])('%s', async (_, startupMs, limits, missed) => {
    const sim = Object.assign(new Simulation(), { startupMs });
    const actions = { add: () => sim.sendAll('api', ...WRITES) };
    const { explorer } = await assert(sim, { actions, limits, kinds: ['race', 'kill'] });
    expect(explorer.reach.missedCrashes).toHaveLength(missed);
  });

  test.each([1, 2, 3, 4])(
    'end on time with slow observers and restarts (seed %i)',
    async (seed) => {
      const source = random(seed);
      const sim = Object.assign(new Simulation(), { startupMs: source.between(1000, 9000) });
      const add = () => sim.sendAll('api', ...WRITES);
      const observeMs = source.between(5000, 14_000);
      const { found } = await assert(sim, { actions: { a: add, b: add }, observeMs });
      expect([found, sim.kills.length > 0]).toEqual([[], true]);
      expect(sim.nowMs()).toBeLessThan(LIMITS.limitMs + GRACE_MS + 500);
    },
  );

  /** An interrupted call leaves its key pending for `repairMs`. */
  function createJobs(sim: Simulation, repairMs: number): Application {
    const dueMs = new Map<string, number>();
    const add = (key: string) =>
      sim.sendAll('api', 'A', 'B', 'C').catch((error: unknown) => {
        dueMs.set(key, sim.nowMs() + repairMs);
        throw error;
      });
    const isPending = (key: string) => sim.nowMs() < (dueMs.get(key) ?? 0);
    return { actions: { add }, isPending, settleMs: 60_000 };
  }

  test.each([
    ['is stuck after the whole settling time', 180_000, true],
    ['is inconclusive if the limit cuts its wait short', 30_000, false],
  ])('a suspect %s', async (_, limitMs, isStuck) => {
    const sim = new Simulation();
    const limits = { ...LIMITS, limitMs };
    const { oracle } = await assert(sim, { ...createJobs(sim, Infinity), limits });
    expect(oracle.quietSinceNs !== undefined).toBe(isStuck);
    expect([oracle.isCutShort, oracle.omitsReplays]).toEqual([!isStuck, !isStuck]);
    expect(sim.nowMs()).toBeLessThan(limitMs + GRACE_MS + 500);
    if (isStuck) expect(sim.nowMs() - oracle.quietSinceNs! / 1e6).toBeGreaterThanOrEqual(60_000);
  });

  test('slow experiments yield to a suspect in time for its whole settling time', async () => {
    const sim = Object.assign(new Simulation(), { startupMs: 9000 });
    const jobs = createJobs(sim, Infinity);
    const other = () => sim.sendAll('api', ...WRITES);
    const actions = { ...jobs.actions, a: other, b: other, c: other };
    const { oracle } = await assert(sim, { ...jobs, actions });
    expect(sim.nowMs() - oracle.quietSinceNs! / 1e6).toBeGreaterThanOrEqual(60_000);
    expect(sim.nowMs()).toBeLessThan(LIMITS.limitMs + GRACE_MS + 500);
  });

  test('the suspects of resets share one wait', async () => {
    const sim = Object.assign(new Simulation(), { startupMs: 3000 });
    const jobs = createJobs(sim, 40_000);
    const limits = { budgetMs: 500_000 };
    const { oracle } = await assert(sim, { ...jobs, limits, kinds: ['reset', 'kill'] });
    expect([oracle.quietSinceNs, oracle.gaps, oracle.isCutShort]).toEqual([undefined, [], false]);
    // Each of the three kills needs a wait of its own, but none of the six resets does.
    expect(sim.nowMs()).toBeLessThan(5 * 40_000);
  });

  test('learn every action even after the budget, unless the run has a time limit', async () => {
    for (const [limits, unlearned] of [
      [{ ...LIMITS, budgetMs: 1 }, []],
      [{ budgetMs: 1 }, ['a', 'b']],
    ] as const) {
      const sim = new Simulation();
      const actions = { a: () => sim.sendAll('api', 'A'), b: () => sim.sendAll('api', 'B', 'C') };
      const { explorer } = await assert(sim, { actions, limits });
      expect(explorer.reach.unlearnedActions).toEqual(unlearned);
    }
  });

  test('learn the steps from the active instance if the other one is a standby', async () => {
    const sim = new Simulation();
    const { observe, add } = createStore(sim);
    const save = async (key: string) => {
      await add(sim.createLink('api'), key);
      await add(sim.createLink('api'), key, 'INCR');
    };
    const application = { actions: { save }, observe, holds: (state: number) => state % 2 === 0 };
    const { found } = await assert(sim, { ...application, hasStandby: true, kinds: ['kill'] });
    expect(found).toEqual(['kill']);
  });

  test('give a call the steps of its worker, but not the renewals of a lease', async () => {
    const sim = new Simulation();
    const renew = async (key: string) => {
      for (;;) await sim.sleep(250).then(() => sim.sendAll('api', `RENEW ${key}`));
    };
    const add = async (key: string) => {
      await sim.sendAll('api', `PUSH ${key}`);
      void sim.sleep(100).then(() => sim.sendAll('worker', `SAVE ${key}`));
      void renew(key);
    };
    const { oracle } = await assert(sim, { actions: { add }, kinds: ['race'] });
    const points = [...oracle.attempts.values()].flatMap(({ schedule }) => schedule?.point ?? []);
    expect(new Set(points)).toEqual(new Set(['api → db PUSH #1', 'worker → db SAVE #1']));
  });
});

describe('the comparison', () => {
  test.each([
    ['a duplicate key', ['race']],
    ['deadlock', []],
    ['9 bytes', []],
    ['an encrypted reply', []],
  ])('of a race whose loser gets HTTP 500 after %s finds %j', async (error, expected) => {
    const sim = new Simulation();
    const { counts, observe, read } = createStore(sim);
    if (error === 'an encrypted reply')
      Object.assign(sim.createLink('api', 'other'), { isEncrypted: true });
    const create = async (key: string) => {
      const link = sim.createLink('api');
      if ((await read(link, key)) > 0) return;
      const insert = () => (observe(key) > 0 ? error : counts.set(key, 1) && 'OK');
      if ((await sim.send(link, `INSERT ${key}`, insert)) !== 'OK') throw new Error('HTTP 500');
    };
    expect((await compare(sim, { actions: { create }, observe })).found).toEqual(expected);
  });

  test('waits only twice for a correct application, although it tries every kind', async () => {
    const sim = new Simulation();
    const { observe, add } = createStore(sim);
    const save = async (key: string) => {
      await sim.sendAll('api', `LOG ${key}`);
      await add(sim.createLink('api'), key);
    };
    const { found, explorer } = await compare(sim, { actions: { save }, observe });
    expect([found, Object.keys(explorer.coverage.schedules).length]).toEqual([[], 4]);
    expect(sim.nowMs()).toBeLessThan(3 * 5000);
  });

  test('counts its waits against its limit', async () => {
    const sim = Object.assign(new Simulation(), { startupMs: 2000 });
    const add = () => sim.sleep(500).then(() => sim.sendAll('api', ...WRITES));
    const { explorer } = await compare(sim, { actions: { a: add, b: add, c: add } }, 60_000);
    expect(explorer.tasks.omitted).not.toEqual([]);
    expect(sim.nowMs()).toBeLessThan(60_000 + 2 * 5000);
  });

  test('lets no fault meet the background work of a serial run or a race', async () => {
    const sim = new Simulation();
    const { counts, observe, add } = createStore(sim);
    const save = async (key: string) => {
      const kills = sim.kills.length;
      void sim.sleep(3000).then(() => kills < sim.kills.length && counts.set(key, 99));
      await add(sim.createLink('api'), key);
    };
    const { executions } = await compare(sim, { actions: { save }, observe });
    const undisturbed = executions.filter(({ schedule }) => (schedule?.kind ?? 'race') === 'race');
    expect(undisturbed.map(({ state }) => state)).not.toContain(99);
    expect(sim.kills).not.toEqual([]);
  });

  /** Each start completes the transfers that have been incomplete for a second. */
  test.each(['kill', 'reset'])('lets no later kill repair what a %s has left', async (kind) => {
    const sim = new Simulation();
    const { counts, observe, add } = createStore(sim);
    const begunMs = new Map<string, number>();
    const transfer = async (key: string) => {
      const link = sim.createLink('api');
      const kills = sim.kills.length;
      begunMs.set(key, sim.nowMs());
      try {
        await add(link, key, 'DEBIT', -1);
        await add(link, key, 'CREDIT', 1);
      } catch (error) {
        const cause = sim.kills.length > kills ? 'kill' : 'reset';
        if (cause !== kind) counts.set(key, 0);
        throw error;
      }
    };
    const { restart } = sim.services;
    sim.startupMs = 1500;
    sim.services.restart = (...options) => {
      for (const [key, ms] of begunMs) if (sim.nowMs() - ms > 1000) counts.set(key, 0);
      return restart(...options);
    };
    const { executions } = await compare(sim, { actions: { transfer }, observe });
    const damaged = executions.filter(({ state, replayOf }) => state === -1 && !replayOf);
    expect(damaged.map(({ schedule }) => schedule?.kind)).toContain(kind);
  });
});
