/** The faults of a run hit only a system that serves, and its load lasts as long as they do. */
import { expect, test } from 'vitest';
import { random } from '../../../base/random.ts';
import type { Fault, FaultReport } from '../../../nemesis/fault.ts';
import { ON_SCHEDULE } from '../../../nemesis/timing.ts';
import { MapSystem } from '../../clients/map-system.case.ts';
import type { Plan } from '../../plan/plan.ts';
import { planOf, runPlan } from '../fixtures/map-plan.case.ts';
import { listUnmet } from '../verdict/run-requirements.ts';

const FAILOVER_NS = 1e9;
const FAILOVER_TEST = {
  due: { type: 'after', sequence: -1 },
  end: { type: 'failover', limitNs: 5e9 },
} as const;
const PAUSES = Array.from({ length: 8 }, (_, i): Fault => {
  const selection = { nodes: [`n${1 + (i % 3)}`], links: [], params: {} };
  return {
    ...ON_SCHEDULE,
    id: i + 1,
    kind: 'pause',
    shape: 'one',
    atNs: 1e9 + i * 2e9,
    forNs: 1e9,
    ...selection,
  };
});

/** Every node refuses all requests between the two times. */
async function run(
  changes: Partial<Plan>,
  [fromNs, toNs]: readonly [number, number] = [0, 0],
  system = new MapSystem({ seed: 1, nodes: 3 }),
) {
  const session = system.session.bind(system);
  system.session = (node) => {
    const inner = session(node);
    return {
      ...inner,
      submit(op, done) {
        if (system.nowNs() < fromNs || system.nowNs() >= toNs) return inner.submit(op, done);
        system.at(system.nowNs() + 1e6, () => done({ type: 'fail', error: 'sealed' }));
      },
    };
  };
  const plan = planOf({
    faults: PAUSES,
    clients: { count: 6, timeoutMs: 300, pacing: { opsPerSecond: 50 } },
    timeLimitMs: 600_000,
    sustainsLoad: true,
    failoverMs: FAILOVER_NS / 1e6,
    outageLimitMs: 30_000,
    final: { rejoinMs: 2000, timeoutMs: 100_000 },
    ...changes,
  });
  const { record, history } = await runPlan(plan, system);
  const unmet = listUnmet(record, { allowMissingFaults: false });
  return { record, history, unmet: unmet.map(({ level, problem }) => `${level}: ${problem}`) };
}

test('no fault starts during an outage, and the later ones keep their gaps and their lengths', async () => {
  const source = random(1);
  for (let i = 0; i < 20; i++) {
    const fromNs = source.between(500, 12_000) * 1e6;
    const toNs = fromNs + source.between(3000, 25_000) * 1e6;
    const { record, unmet } = await run({}, [fromNs, toNs]);
    expect(unmet).toEqual([]);
    for (const [j, { startNs = 0, endNs = 0 }] of record.faults.entries()) {
      expect(startNs < fromNs + 1.1 * FAILOVER_NS || startNs >= toNs).toBe(true);
      expect(endNs - startNs).toBe(1e9);
      expect(startNs - (record.faults[j - 1]?.endNs ?? 0)).toBeGreaterThanOrEqual(1e9);
    }
  }
});

test('a fault that is meant to interrupt a recovery does not wait', async () => {
  const faults = PAUSES.map((fault): Fault => ({
    ...fault,
    due: { type: 'preempting', sequence: fault.id, afterNs: 0 },
  }));
  const { record } = await run({ faults }, [2e9, 20e9]);
  expect(record.faults.map(({ startNs }) => startNs)).toEqual(PAUSES.map(({ atNs }) => atNs));
});

test.each([
  ['after which the faults continue', 40e9, true],
  ['that ends the faults', 90e9, false],
])('a long outage %s is named with the fault before it', async (_, toNs, isComplete) => {
  const { record, unmet } = await run({}, [4.5e9, toNs]);
  expect(unmet).toEqual([
    expect.stringMatching(/^requested: No client was served .* 4\.5 s .* after pause one \{n2\}$/),
  ]);
  expect(record.faults.every(({ bitten }) => bitten)).toBe(isComplete);
});

test.each([
  [true, ['requested']],
  [false, []],
])(
  'if the system should fail over (%s), a long pause of its first node is %j',
  async (failsOver, levels) => {
    const faults = [{ ...(PAUSES[0] as Fault), forNs: 60e9 }];
    const { unmet } = await run({ faults, ...(!failsOver && { fixedLeader: true }) }, [1e9, 61e9]);
    expect(unmet.map((text) => text.split(':')[0])).toEqual(levels);
  },
);

test('the load outlasts its planned operations until the last fault has ended', async () => {
  const { record, history, unmet } = await run({ ops: 100 });
  expect(unmet).toEqual([]);
  for (const { startNs = 0, endNs = 0 } of record.faults)
    expect(
      history.events.some(({ type, time }) => type === 'ok' && time > startNs && time < endNs),
    ).toBe(true);
});

test('faults that follow a limited load do not count', async () => {
  const { record, unmet } = await run({ ops: 175, sustainsLoad: undefined as never });
  expect(record.faults.filter(({ bitten }) => bitten)).toHaveLength(2);
  expect(unmet).toEqual(['default: 6 faults hit an idle system, because the load had ended']);
});

test.each([
  [1, []],
  [2, [expect.stringMatching(/^requested: --max-outage was not tested/)]],
])('a failover test that has no effect %i times leaves %j', async (misses, expected) => {
  const system = new MapSystem({ seed: 1, nodes: 3 });
  const faults = PAUSES.slice(0, 2).map((fault) => ({
    ...fault,
    ...FAILOVER_TEST,
  }));
  const countAttempts = () => system.injected.filter(({ nodes }) => nodes[0] === 'n1').length;
  const weaken = (done: (report: FaultReport) => void) => (report: FaultReport) =>
    done({
      ...report,
      bitten: system.injected.at(-1)?.nodes[0] !== 'n1' || countAttempts() > misses,
    });
  const inject = system.inject.bind(system);
  const undo = system.undo.bind(system);
  system.inject = (fault, done) => inject(fault, weaken(done));
  system.undo = (id, done) => undo(id, weaken(done));
  const { unmet } = await run({ faults, maxOutageMs: 3000 }, undefined, system);
  expect([countAttempts(), unmet]).toEqual([2, expected]);
});

test.each([
  [7e9, []],
  [
    20e9,
    [expect.stringMatching(/^default: an outage of 11\.\d s left no time for some of the faults/)],
  ],
])('with a time limit, an outage from 4.5 s until %d ns leaves %j', async (toNs, expected) => {
  const { unmet } = await run({ timeLimitMs: 16_000 }, [4.5e9, toNs]);
  expect(unmet).toEqual(expected);
});

test.each([
  [1, [expect.stringMatching(/^requested: --max-outage was not tested, because no client sent/)]],
  [2, []],
])('a failover test with %i clients leaves %j', async (count, expected) => {
  const faults = [{ ...(PAUSES[0] as Fault), ...FAILOVER_TEST }];
  const clients = { count, timeoutMs: 300, pacing: { opsPerSecond: 50 } };
  const { unmet } = await run({ faults, clients, maxOutageMs: 3000 });
  expect(unmet).toEqual(expected);
});

test('a failover that misses the limit of --max-outage is no pass', async () => {
  const faults = [{ ...(PAUSES[0] as Fault), ...FAILOVER_TEST }];
  const { unmet } = await run({ faults, maxOutageMs: 3000 }, [1e9, 7e9]);
  expect(unmet).toEqual([
    expect.stringMatching(/^requested: the other nodes acknowledged no update/),
  ]);
});
