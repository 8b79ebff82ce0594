/** Every part of a run agrees with the workload on what an update is, whatever its operations are called. */
import { describe, expect, test } from 'vitest';
import type { Op, Outcome } from '../../../base/operation.ts';
import type { Session } from '../../../cluster/system.ts';
import type { Fault } from '../../../nemesis/fault.ts';
import { ON_SCHEDULE } from '../../../nemesis/timing.ts';
import { MapSystem } from '../../clients/map-system.case.ts';
import { FIRST_FRESH_KEY } from '../../clients/send.ts';
import { createClassifier } from '../../clients/updates.ts';
import type { Workload } from '../../clients/workload.ts';
import { WORKLOADS } from '../../setup/user-modules.ts';
import { findUpdateStall } from '../outages/long-outage.ts';
import { planOf, runPlan } from '../fixtures/map-plan.case.ts';
import { listUnmet } from './run-requirements.ts';

const OUTAGE_NS = 3e9;
const KILL: Fault = {
  ...ON_SCHEDULE,
  id: 1,
  kind: 'kill',
  shape: 'all',
  atNs: 0,
  forNs: OUTAGE_NS,
  nodes: ['n1'],
  links: [],
  params: {},
};
const UNAVAILABLE: Outcome = { type: 'fail', error: 'NOTSERVING' };

const renamed: Workload = {
  name: 'renamed',
  needs: ['fetch', 'store'],
  checks: [],
  mix: {},
  init: () => ({}),
  next: (_, { key, random }) => ({ f: random.pick(['fetch', 'store']), key, value: 1 }),
  isUpdate: ({ f }) => f === 'store',
  final: () => [],
};
const builtIn = await Promise.all(
  WORKLOADS.map(
    async (name) => (await import(`../../../../workloads/${name}.ts`)).default as Workload,
  ),
);

/** Decides from the request, which an adapter may have translated, whether a client could serve it without a server. */
function isCached({ f, value }: Op): boolean {
  if (f === 'txn') return (value as string[][]).every(([name]) => name === 'r' || name === 'rp');
  return ['read', 'fetch', 'list', 'poll', 'watch', 'dequeue'].includes(f);
}

/** Runs the workload on one node that no fault reaches. Every request succeeds unless `fail` returns an outcome. */
function run(workload: Workload, fail: (op: Op, nowNs: number) => Outcome | undefined) {
  const system = new MapSystem({ seed: 1, nodes: 1 });
  const session = (): Session => ({
    onUp: (fn) => fn(),
    submit(op, done) {
      const outcome = fail(op, system.nowNs()) ?? { type: 'ok', value: op.value, result: [] };
      system.at(system.nowNs() + 1e6, () => done(outcome));
    },
    close: () => {},
  });
  Object.assign(system, { session, infos: [{ name: 'n1', peers: [] }], peek: undefined });
  const base = planOf();
  const txnLength = workload.transactions ? 4 : undefined;
  const plan = planOf({
    nodes: ['n1'],
    workload: { ...base.workload, mix: workload.mix, ...(txnLength && { txnLength }) },
    clients: { ...base.clients, pacing: { opsPerSecond: 100 } },
    timeLimitMs: 8000,
    ops: 600,
    faults: [KILL],
    final: { ...base.final, writeMs: 1000 },
  });
  return runPlan(plan, system, { ...workload, final: () => [] });
}

describe.each([renamed, ...builtIn].map((each) => [each.name, each] as const))(
  '%s',
  (_, workload) => {
    test('a kill that does not stop the updates is ineffective', async () => {
      const { record } = await run(workload, () => undefined);
      expect(record.faults[0]).toMatchObject({ bitten: false, error: expect.any(String) });
      expect(record.updates?.succeeded).toBeGreaterThan(0);
    });

    test('cached reads neither refute a kill nor end a stall', async () => {
      const { record, history } = await run(workload, (op, nowNs) => {
        if (op.f === 'dequeue') return { type: 'ok', value: null };
        return nowNs < OUTAGE_NS && !isCached(op) ? UNAVAILABLE : undefined;
      });
      expect(record.faults[0]).toMatchObject({ bitten: true });
      const classify = createClassifier(workload, history.events);
      const stall = findUpdateStall({ ops: 600, nodes: ['n1'] }, history.events, [], classify);
      expect(stall?.lengthMs).toBeGreaterThan(2500);
    });
  },
);

test.each(builtIn.map((each) => [each.name, each] as const))(
  '%s ends with a final write',
  async (_, workload) => {
    const { record } = await run(workload, ({ key }) =>
      key >= FIRST_FRESH_KEY ? UNAVAILABLE : undefined,
    );
    expect(record.finalWrite).toEqual({ node: null, failures: { n1: 'NOTSERVING' } });
  },
);

test.each<[Outcome, string[]]>([
  [UNAVAILABLE, [expect.stringMatching(/^the last \d+ updates failed/)]],
  [{ type: 'fail', error: 'sold out' }, []],
])(
  'a custom update is never repeated, so the last ones must show the recovery: $error',
  async (outcome, problems) => {
    const { record } = await run(renamed, ({ f }, nowNs) =>
      f === 'store' && nowNs > OUTAGE_NS ? outcome : undefined,
    );
    expect(record.finalWrite).toBeUndefined();
    const unmet = listUnmet({ ...record, shortfall: undefined }, { allowMissingFaults: true });
    expect(unmet.map(({ problem }) => problem)).toEqual(problems);
  },
);
