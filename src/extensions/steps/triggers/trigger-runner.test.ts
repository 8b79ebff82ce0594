import { expect, test } from 'vitest';
import { random } from '../../../base/random.ts';
import type { HistoryEvent } from '../../../history/event.ts';
import { GRACE_MS } from '../budget.ts';
import { Simulation } from '../simulation.case.ts';
import { findFirings } from './firings.ts';
import { nameTrigger } from './shape-census.ts';
import { TriggerRunner, type TriggerRunnerOptions } from './trigger-runner.ts';

const LIMITS = { budgetMs: 20_000, limitMs: 180_000, allowsOvertime: true };

interface LoadOptions {
  /** The keys whose `eventually` assertion is false. */
  pending?: Set<number>;
  kinds?: string[];
  observeMs?: number;
}

/** Calls an action on a new key every 30 ms. */
function startLoad(
  sim: Simulation,
  action: (key: number) => Promise<unknown>,
  { pending, kinds = ['reset', 'kill'], observeMs = 0 }: LoadOptions = {},
) {
  let pauses = 0;
  const pause = () => {
    pauses += 1;
    return () => (pauses -= 1);
  };
  const runner = new TriggerRunner({
    run: { load: { pause, stopSurge() {} }, keys: { retire() {} }, nowNs: sim.tracer.nowNs },
    statuses: {
      hasEventually: pending !== undefined,
      observe: async () => observeMs === 0 || sim.sleep(observeMs).then(() => true),
      get: (key: number) => ({ pending: pending?.has(key) ? 'done' : undefined, changedNs: 0 }),
    },
    clock: sim,
    tracer: sim.tracer,
    services: sim.services,
    settleMs: 15_000,
    allows: (kind: string) => kinds.includes(kind),
    isStopped: () => sim.isStopped,
  } as unknown as TriggerRunnerOptions);
  const call = async (key: number) => {
    const invocation = { key, type: 'invoke' } as HistoryEvent;
    runner.gate.take(invocation);
    sim.tracer.takeOperation(invocation);
    await action(key).catch(() => {});
    sim.tracer.takeOperation({ ...invocation, type: 'ok' });
  };
  void (async () => {
    for (let key = 0; ; await sim.sleep(30)) if (pauses === 0) void call(key++);
  })();
  return runner;
}

async function runTriggers(sim: Simulation, runner: TriggerRunner, limits = LIMITS) {
  await sim.run(sim.sleep(100));
  runner.startTurn(limits);
  await sim.run(runner.countShapes(1000));
  await sim.run(runner.run());
  return runner.firings.map(({ trigger }) => nameTrigger(trigger));
}

test.each(['BEGIN', 'UPDATE', 'COMMIT'])(
  'a pool of 20 that leaks at %s is exhausted, on one of two instances',
  async (leaking) => {
    const sim = new Simulation();
    const slots = [20, 20];
    sim.isServing = () => !slots.includes(0);
    const runner = startLoad(sim, async (key) => {
      if (slots[key % 2] === 0) return;
      const link = sim.createLink(`api${1 + (key % 2)}`);
      for (const statement of ['BEGIN', 'UPDATE', 'COMMIT'])
        await sim.send(link, statement).catch((error) => {
          if (statement === leaking) slots[key % 2]! -= 1;
          throw error;
        });
    });
    const fired = await runTriggers(sim, runner);
    expect([sim.isStopped, sim.kills]).toEqual([true, []]);
    expect(fired.at(-1)).toBe(`reset request api → db ${leaking}`);
    expect(sim.recoveries.at(-1)).toContain(`resets before "api → db ${leaking}"`);
  },
);

test.each([
  ['overlap', true],
  ['take turns', false],
])(
  'the resets of a single connection are repeated unless its calls overlap (they %s)',
  async (_, overlaps) => {
    const sim = new Simulation();
    let link = sim.createLink('api');
    const runner = startLoad(sim, async (key) => {
      if (!sim.tracer.links.has(link)) link = sim.createLink('api');
      const sent = sim.send(link, `SET key-${key}`);
      await Promise.all([sent, overlaps && sim.send(link, `SET key-${key + 1000}`)]);
    });
    expect((await runTriggers(sim, runner)).length > 20).toBe(!overlaps);
  },
);

test('kills come before the resets, and precede only a write that follows another', async () => {
  const sim = new Simulation();
  const runner = startLoad(sim, async (key) => {
    await sim.sendAll('api', `GET key-${key}`, `PUSH key-${key}`);
    await sim.sendAll('worker', 'BEGIN', `CHARGE key-${key}`, 'COMMIT', 'BEGIN', 'SHIP', 'COMMIT');
  });
  const fired = await runTriggers(sim, runner);
  expect(fired.slice(0, 2).toSorted()).toEqual([
    'kill request worker → db COMMIT of CHARGE',
    'kill request worker → db COMMIT of SHIP',
  ]);
  expect([sim.kills.length, sim.tracer.shapes.undisturbed]).toEqual([2, []]);
});

test('a kill falls between two writes of the same shape', async () => {
  const sim = new Simulation();
  let balance = 0;
  const transfer = async (key: number) => {
    const link = sim.createLink('worker');
    await sim.send(link, `CLAIM key-${key}`);
    for (const amount of [-1, 1])
      await sim.send(link, `ADD key-${key} ${amount}`, () => String((balance += amount)));
  };
  expect(await runTriggers(sim, startLoad(sim, transfer, { kinds: ['kill'] }))).toContain(
    'kill reply worker → db ADD',
  );
  expect(balance).toBe(-1);
});

/** The worker starts after 10 s. If it `retries`, it puts a job back 300 ms after an error. */
function startQueue(sim: Simulation, retries: boolean, kinds?: string[]) {
  const queue: number[] = [];
  const pending = new Set<number>();
  const failures: number[] = [];
  const work = async () => {
    const link = sim.createLink('worker');
    let job: number | undefined;
    try {
      while (
        await sim.send(link, 'POP', () =>
          (job = queue.shift()) === undefined ? undefined : `key-${job}`,
        )
      ) {
        await sim.send(link, 'LOG');
        await sim.send(link, `SAVE key-${job}`, () => String(pending.delete(job!)));
        job = undefined;
      }
    } catch {
      if (job === undefined) return;
      failures.push(job);
      if (retries && pending.has(job)) void sim.sleep(300).then(() => queue.push(job!));
    }
  };
  void (async () => {
    for (await sim.sleep(10_000); ; await sim.sleep(50)) await work();
  })();
  const enqueue = (key: number) => String(pending.add(key) && queue.push(key));
  const action = (key: number) =>
    sim.send(sim.createLink('api'), `PUSH key-${key}`, () => enqueue(key));
  return {
    pending,
    failures,
    runner: startLoad(sim, action, { pending, ...(kinds && { kinds }) }),
  };
}

test.each(['reset', 'kill'])(
  'a %s loses the job of a late worker, and no trigger follows it',
  async (kind) => {
    const sim = new Simulation();
    const { runner, pending } = startQueue(sim, false, [kind]);
    await runTriggers(sim, runner);
    expect([pending.size, runner.gate.quietSinceNs]).toEqual([1, expect.any(Number)]);
    expect(findFirings(runner.firings, [...pending][0]!, {}).at(-1)).toBe(runner.firings.at(-1));
    expect(runner.firings.at(-1)?.service).toBe('worker');
    expect(new Set(runner.firings.map(({ trigger }) => trigger.kind))).toEqual(new Set([kind]));
  },
);

test('no job meets two triggers, so that one retry suffices', async () => {
  const sim = new Simulation();
  const { runner, failures } = startQueue(sim, true);
  expect(await runTriggers(sim, runner)).toContain('kill reply worker → db POP');
  expect(failures.length).toBeGreaterThan(20);
  expect(new Set(failures).size).toBe(failures.length);
  expect(runner.gate.quietSinceNs).toBeUndefined();
});

test.each([1, 2, 3, 4, 5, 6])(
  'a turn with slow observers, restarts and jobs ends on time, and accuses no key (seed %i)',
  async (seed) => {
    const source = random(seed);
    const sim = Object.assign(new Simulation(), { startupMs: source.between(100, 8000) });
    const jobMs = source.between(1000, 12_000);
    const pending = new Set<number>();
    const action = async (key: number) => {
      pending.add(key);
      void sim.sleep(jobMs).then(() => pending.delete(key));
      await sim.sendAll('api', `INSERT key-${key}`, `PUSH key-${key}`, `MARK key-${key}`);
    };
    const runner = startLoad(sim, action, { pending, observeMs: [0, 300, 14_000][seed % 3]! });
    const fired = await runTriggers(sim, runner, { ...LIMITS, limitMs: 60_000 });
    expect(sim.nowMs()).toBeLessThan(60_000 + GRACE_MS + 500);
    expect(runner.gate.quietSinceNs).toBeUndefined();
    if (seed % 3 === 2) expect(runner.gate.isCutShort).toBe(true);
    else expect(fired[0]).toMatch(/^kill/);
  },
);

test('a handshake is never interrupted, and is listed as undisturbed', async () => {
  const sim = new Simulation();
  const runner = startLoad(sim, () => sim.send(sim.createLink('api', 'db', false), 'HELLO'));
  expect(await runTriggers(sim, runner)).toEqual([]);
  expect(sim.tracer.shapes.undisturbed).toMatchObject([{ point: 'api → db HELLO' }]);
});

test('a replay repeats only its trigger, and reports one that no longer fires', async () => {
  const replay = async (point: string) => {
    const sim = new Simulation();
    const runner = startLoad(sim, () => sim.sendAll('api', 'BEGIN', 'UPDATE', 'COMMIT'));
    const hasFired = await sim.run(runner.replay([{ kind: 'reset', side: 'request', point }]));
    return [hasFired, runner.firings.map(({ trigger }) => trigger.point)];
  };
  expect(await replay('api → db BEGIN')).toEqual([true, Array(21).fill('api → db BEGIN')]);
  expect(await replay('api → db LOCK')).toEqual([false, []]);
});

test('a replay reports a trigger that no longer fires, even if another one does', async () => {
  const sim = new Simulation();
  const runner = startLoad(sim, () => sim.sendAll('api', 'UPDATE'));
  const triggers = ['api → db UPDATE', 'api → db LOCK'].map(
    (point) => ({ kind: 'kill', side: 'request', point }) as const,
  );
  expect(await sim.run(runner.replay(triggers))).toBe(false);
});

test.each([
  ['the job of a recovery probe', 'key-p10000'],
  ['a transaction that has claimed no job', undefined],
])('a kill is not spent on %s', async (_, unchecked) => {
  const sim = new Simulation();
  const runner = startLoad(sim, async (key) => {
    const link = sim.createLink('worker');
    await sim.send(link, 'BEGIN');
    await sim.send(link, 'CLAIM', () => (key % 5 === 0 ? `key-${key}` : unchecked));
    await sim.send(link, 'COMMIT');
  });
  await sim.run(sim.sleep(100));
  const point = 'worker → db COMMIT of CLAIM';
  await sim.run(runner.replay([{ kind: 'kill', side: 'request', point }]));
  expect(runner.firings.map(({ mentioned }) => mentioned.length)).toEqual([1, 1, 1]);
});

test('the first trigger is not blamed for the keys of the earlier load', async () => {
  const sim = new Simulation();
  const runner = startLoad(sim, (key) => sim.sendAll('api', `UPDATE key-${key}`));
  expect(await runTriggers(sim, runner)).not.toEqual([]);
  expect(findFirings(runner.firings, 0, {})).toEqual([]);
});
