import { expect, test } from 'vitest';
import listAppend from '../../../../workloads/list-append.ts';
import type { NodeName } from '../../../base/operation.ts';
import { checkDivergence } from '../../../checkers/divergence.ts';
import type { HistoryEvent } from '../../../history/event.ts';
import { MapSystem } from '../../clients/map-system.case.ts';
import { addWriteOnceKeys } from '../../plan/plan-write-once.ts';
import type { Plan } from '../../plan/plan.ts';
import { planOf, runPlan } from '../fixtures/map-plan.case.ts';

const SECOND = 1e9;
const SLOTS = 5;

/** The copies of n2 lack the updates between the third and the fourth second, until later ones overwrite them. */
class LossySystem extends MapSystem {
  readonly #updatedNs = new Map<number, number>();

  override session(node: NodeName): ReturnType<MapSystem['session']> {
    const session = super.session(node);
    return {
      ...session,
      submit: (op, done) =>
        session.submit(op, (outcome) => {
          if (op.f !== 'read' && outcome.type === 'ok') this.#updatedNs.set(op.key, this.nowNs());
          done(outcome);
        }),
    };
  }

  override peek(...[node, key, done]: Parameters<MapSystem['peek']>): void {
    const isLost = node === 'n2' && Math.floor((this.#updatedNs.get(key) ?? 0) / SECOND) === 3;
    super.peek(node, key, (copy) => done(isLost ? { ...copy, value: null } : copy));
  }
}

function planLoad(opsPerSecond: number, overrides: Partial<Plan> = {}): Plan {
  const clients = { count: 5, timeoutMs: 1500, pacing: { opsPerSecond } };
  return planOf({ clients, ops: 10 * opsPerSecond, writeOnceMs: 250, ...overrides });
}

function listUpdates(events: readonly HistoryEvent[]): HistoryEvent[] {
  return events.filter(({ type, f }) => type === 'invoke' && f !== 'read');
}

const isFresh = ({ key }: HistoryEvent): boolean => Number(key) >= SLOTS;

test('each write-once key gets one update, evenly over the run, and a final read on every node', async () => {
  const { history } = await runPlan(planLoad(200), new MapSystem({ seed: 1, nodes: 3 }));
  const updates = listUpdates(history.events).filter(isFresh);
  expect(new Set(updates.map(({ key }) => key)).size).toBe(updates.length);
  const bySecond = Map.groupBy(updates, ({ time }) => Math.floor(time / SECOND));
  for (let second = 0; second < 10; second++)
    expect(bySecond.get(second)?.length).toBeOneOf([3, 4]);
  const reads = history.events.filter((e) => e.type === 'ok' && e.f === 'read' && isFresh(e));
  expect(reads).toHaveLength(3 * updates.length);
});

test('a slow load keeps most of its updates', async () => {
  const { history } = await runPlan(planLoad(8), new MapSystem({ seed: 1, nodes: 3 }));
  const updates = listUpdates(history.events);
  expect(updates.filter(isFresh)).toHaveLength(Math.floor(updates.length / 8));
});

test('only the write-once keys show that a replica has lost updates', async () => {
  const compare = async (plan: Plan): Promise<number> => {
    const { history } = await runPlan(plan, new LossySystem({ seed: 1, nodes: 3 }));
    return checkDivergence(history.final ?? []).anomalies.length;
  };
  const { writeOnceMs: _, ...without } = planLoad(200);
  expect(await compare(without)).toBe(0);
  expect(await compare(planLoad(200))).toBeGreaterThan(0);
});

test('the final transactions read the write-once keys', () => {
  const options = { keys: 1, ops: 1, mix: listAppend.mix, valueBytes: 0, txnLength: 4 };
  expect(listAppend.final?.(listAppend.init(options), [7])).toEqual([
    { f: 'txn', key: 7, value: [['r', 7, null]] },
  ]);
});

test.each([
  [{}, 60_000, 250],
  [{}, 3_600_000, 3600],
  [{ opsPerKey: 0 }, 60_000, undefined],
  [{ name: 'mutex' }, 60_000, undefined],
  [{ module: '/workload.ts' }, 60_000, undefined],
])('the workload %o with a limit of %i ms has the interval %s', (changes, timeLimitMs, ms) => {
  const workload = { ...planOf().workload, opsPerKey: 1000, ...changes };
  expect(addWriteOnceKeys(planOf({ workload, timeLimitMs })).writeOnceMs).toBe(ms);
});
