/** Runs the bank, queue and log workloads in virtual time, against a store with injectable bugs. */
import { describe, expect, test } from 'vitest';
import type { NodeName, Op, Outcome, Value } from '../src/base/operation.ts';
import { checkHistory } from '../src/checkers/check.ts';
import type { Verdict } from '../src/checkers/verdict.ts';
import { MapSystem } from '../src/runner/clients/map-system.case.ts';
import type { Plan } from '../src/runner/plan/plan.ts';
import { loadWorkload } from '../src/runner/setup/user-modules.ts';
import { buildHeader } from '../src/runner/plan/history-header.ts';
import { RunClock } from '../src/runner/run/run-clock.ts';
import { Runner } from '../src/runner/run/runner.ts';
import type { Session } from '../src/cluster/system.ts';
import { recordInMemory } from '../src/history/recorder.ts';

type MicroOp = readonly [f: string, key: number, value: Value];
/** Returns an outcome in place of the correct one, or undefined to let the store execute the operation. */
type Bug = (op: Op, store: Store) => Outcome | undefined;

/** Implements queues, logs and transactions on lists. */
class Store extends MapSystem {
  readonly lists = new Map<number, Value[]>();
  /** The number of operations so far. */
  count = 0;
  readonly #bug: Bug | undefined;

  constructor(bug: Bug | undefined) {
    super({ seed: 1, nodes: 3 });
    this.#bug = bug;
  }

  override session(node: NodeName): Session {
    const submit: Session['submit'] = (op, done) =>
      void this.at(this.nowNs() + 1e6, () => {
        this.count += 1;
        done(this.#bug?.(op, this) ?? this.execute(op));
      });
    return { ...super.session(node), submit };
  }

  list(key: number): Value[] {
    if (!this.lists.has(key)) this.lists.set(key, []);
    return this.lists.get(key) as Value[];
  }

  execute({ f, key, value }: Op): Outcome {
    if (f === 'txn') {
      const results = (value as readonly MicroOp[]).map(([name, account, entry]) => {
        if (name === 'append') this.list(account).push(entry);
        return [name, account, name === 'r' ? [...this.list(account)] : entry];
      });
      return { type: 'ok', value: results };
    }
    const list = this.list(key);
    if (f === 'dequeue') return respond(list.shift() ?? null);
    if (f !== 'poll') return respond(list.push(value) - 1);
    const entries = list.map((message, offset) => [offset, message]);
    return respond(entries.slice(value as number).slice(0, 7));
  }
}

function respond(result: Value): Outcome {
  return { type: 'ok', value: null, result };
}

const TIMEOUT: Outcome = { type: 'info', error: 'no response' };
const OPS = 200;

async function run(name: string, bug?: Bug, promises?: string[], valueBytes = 0): Promise<Verdict> {
  const { value: workload } = await loadWorkload(name);
  const system = new Store(bug);
  const plan = {
    seed: 1,
    nodes: system.nodes,
    ops: OPS,
    timeLimitMs: 60_000,
    timing: { scale: 1 },
    faults: [],
    mode: promises && { name: 'mode', promises },
    workload: { keys: 2, opsPerKey: 0, distribution: 'uniform', mix: workload.mix, valueBytes },
    clients: { count: 5, timeoutMs: 1500, pacing: 'max' },
    final: { rejoinMs: 100, timeoutMs: 500 },
  } as unknown as Plan;
  const clock = new RunClock(system);
  const header = buildHeader(plan, workload);
  const recorder = recordInMemory({ header, nowNs: () => clock.nowNs() });
  await new Runner({ plan, system, workload, clock, recorder }).run();
  return checkHistory(recorder.history);
}

function anomalyTypes(verdict: Verdict): string[] {
  return verdict.valid === false ? [...new Set(verdict.anomalies.map(({ type }) => type))] : [];
}

/** Removes the last entry of the first list just before the final reads. */
const loseTail: Bug = (_, store) => {
  if (store.count === OPS + 1) store.list(0).pop();
};

describe.each(['bank', 'queue', 'log'])('%s', (name) => {
  test('a correct store is valid, and the self-check detects its mutations', async () => {
    const verdict = await run(name);
    expect(verdict).toMatchObject({ valid: true, power: expect.any(Object) });
    expect(verdict).not.toHaveProperty('weak');
  });

  test('indeterminate operations are valid whether or not they take effect', async () => {
    const bug: Bug = (op, store) => {
      if (store.count % 14 === 0) store.execute(op);
      return store.count % 7 === 0 ? TIMEOUT : undefined;
    };
    expect(await run(name, bug, undefined, 50)).toMatchObject({ valid: true });
  });

  test('a loss before the final reads is invalid', async () => {
    expect(anomalyTypes(await run(name, loseTail))).toEqual([
      name === 'bank' ? 'wrong-total' : 'lost',
    ]);
  });

  test('final reads that stop early are unknown, although data is missing', async () => {
    const bug: Bug = (op, store) =>
      store.count > OPS + Number(name !== 'bank') ? TIMEOUT : loseTail(op, store);
    const why = expect.stringContaining('did not complete');
    expect(await run(name, bug)).toMatchObject({ valid: 'unknown', why });
  });
});

describe('queue', () => {
  const peek = ({ key }: Op, store: Store): Outcome => respond(store.list(key)[0] ?? null);

  test('allows redeliveries, and counts them', async () => {
    const verdict = await run('queue', (op, store) =>
      op.f === 'dequeue' && store.count % 5 === 0 ? peek(op, store) : undefined,
    );
    expect(verdict.valid).toBe(true);
    expect(verdict.properties?.[0]?.figures['duplicated']).toBeGreaterThan(0);
  });

  test('gives up on a drain that redelivers forever, and ignores earlier empty dequeues', async () => {
    const verdict = await run('queue', (op, store) => {
      if (op.f !== 'dequeue') return undefined;
      return op.final === true ? peek(op, store) : respond(null);
    });
    expect(verdict.valid).toBe('unknown');
  });

  test('reports a payload whose padding is damaged', async () => {
    const damage: Bug = (op, store) =>
      op.value === '1....' ? store.execute({ ...op, value: '1..x.' }) : undefined;
    expect(anomalyTypes(await run('queue', damage, undefined, 5))).toContain('unexpected');
  });
});

test('log: reports messages that are lost after they were polled', async () => {
  const verdict = await run('log', (op, store) => {
    if (op.final === true) store.lists.clear();
    return undefined;
  });
  const { acknowledged, lost } = verdict.properties?.[0]?.figures ?? {};
  expect(anomalyTypes(verdict)).toEqual(['lost']);
  expect(lost).toBe(acknowledged);
});

describe('bank', () => {
  /** Reads before the end miss the latest entry of the first account. */
  const readSkew: Bug = (op, store) => {
    if (store.count > OPS || (op.value as readonly MicroOp[])[0]?.[0] !== 'r') return undefined;
    const latest = store.list(0).splice(-1);
    const outcome = store.execute(op);
    store.list(0).push(...latest);
    return outcome;
  };

  test.each([
    [['linearizable'], false],
    [['linearizable', 'snapshot-isolation'], false],
    [['monotonic-reads', 'parallel-snapshot-isolation'], false],
    [['linearizable', 'read-committed'], true],
  ])('in a mode that promises %j, read skew has the verdict %s', async (promises, valid) => {
    expect((await run('bank', readSkew, promises)).valid).toBe(valid);
  });

  test('read committed must preserve the final total', async () => {
    expect(anomalyTypes(await run('bank', loseTail, ['read-committed']))).toEqual(['wrong-total']);
  });

  test('repeats a final read during which a transfer commits', async () => {
    const lateCommit: Bug = (op, store) => {
      if (store.count !== OPS + 1) return undefined;
      const { value } = store.execute(op) as { value: Value };
      return { type: 'ok', value: (value as readonly Value[]).with(0, ['r', 0, [1000]]) };
    };
    expect((await run('bank', lateCommit, ['read-committed'])).valid).toBe(true);
  });
});
