/** The order of handovers and their companions in a run, in virtual time. */
import { expect, test } from 'vitest';
import type { Fault } from '../../../nemesis/fault.ts';
import { MapSystem } from '../../clients/map-system.case.ts';
import type { FaultRecord } from './fault-record.ts';
import {
  SETTLED,
  toCompanion,
  ElectingMap,
  ELECTION_NS,
  INJECTION_NS,
  listHandovers,
  planWithHandovers,
} from './handovers.case.ts';
import { runPlan } from '../fixtures/map-plan.case.ts';

type Times = Record<'startNs' | 'endNs' | 'stopNs', number>;
type Timed = FaultRecord & Times;

const [FIRST, SECOND, THIRD] = listHandovers(3) as [Fault, Fault, Fault];

function accompany(fault: Fault, delayNs: number, forNs = 3e9): Fault {
  const atNs = fault.atNs + delayNs;
  return toCompanion(fault, { kind: 'kill', shape: 'one', atNs, forNs });
}

async function run(
  faults: readonly Fault[],
  timeLimitMs = 60_000,
  system: MapSystem = new ElectingMap(),
) {
  const { record } = await runPlan(
    { ...planWithHandovers(faults), ops: 1000, timeLimitMs },
    system,
  );
  return record.faults as [Timed, Timed, Timed, Timed];
}

test('the next handover starts after the takeover, and before the previous one is healed', async () => {
  const [first, second] = await run([FIRST, SECOND]);
  const takeoverNs = (first.counters['takeoverMs'] as number) * 1e6;
  expect(takeoverNs).toBeGreaterThan(ELECTION_NS);
  expect(Math.abs(second.startNs - first.startNs - takeoverNs)).toBeLessThan(5e6);
  expect(first.endNs).toBe(second.startNs + INJECTION_NS);
  expect(second.endNs - second.startNs).toBeLessThan(2 * ELECTION_NS);
});

test.each([
  [ELECTION_NS, 'takeover'],
  [Infinity, 'end'],
])('after an election of %d ns, a companion that needs a leader starts at the %s', async (ns) => {
  const system = new ElectingMap();
  system.electionNs = ns;
  const [first] = listHandovers(1, { minNs: 1e9 }) as [Fault];
  const waiting: Fault = { ...accompany(first, 1e6), waits: [{ type: 'takeover' }] };
  const [handover, companion] = await run([first, waiting], 60_000, system);
  const { takeoverMs = first.forNs / 1e6 } = handover.counters;
  expect(Math.abs((companion.startNs - handover.startNs) / 1e6 - takeoverMs)).toBeLessThan(15);
});

test('a handover lasts for its minimum even if the takeover is faster', async () => {
  const [first, second] = await run(listHandovers(2, { minNs: 1e9 }));
  expect(first.counters['takeoverMs']).toBeLessThan(500);
  expect(second.startNs - first.startNs).toBeGreaterThan(1e9);
});

test('without a takeover, a handover is healed at its limit and before the next one', async () => {
  const system = new ElectingMap();
  system.electionNs = Infinity;
  const [first, second] = await run([FIRST, SECOND], 60_000, system);
  expect(first.counters).not.toHaveProperty('takeoverMs');
  expect(first.endNs).toBe(first.startNs + FIRST.forNs);
  expect(second.startNs).toBe(first.stopNs);
});

test('companions keep their distance from their handover, and end with it at the latest', async () => {
  const companions = [accompany(SECOND, 0), accompany(SECOND, 50e6, 30e6)];
  const [, handover, long, brief] = await run([FIRST, SECOND, ...companions, THIRD]);
  expect(handover.startNs).toBeLessThan(SECOND.atNs);
  expect([long.startNs, long.endNs]).toEqual([handover.startNs, handover.endNs]);
  expect(brief.startNs).toBe(handover.startNs + INJECTION_NS + 50e6);
  expect(brief.endNs).toBe(brief.startNs + 30e6);
});

test('the end of a companion does not start the next handover', async () => {
  const [first, , second] = await run([FIRST, accompany(FIRST, 0, 30e6), { ...SECOND, atNs: 0 }]);
  expect(second.startNs).toBeGreaterThan(first.startNs + ELECTION_NS);
});

test('a companion that is due after its handover has ended is healed at once', async () => {
  const [first, late] = await run([FIRST, accompany(FIRST, 1e9)]);
  expect(late.startNs).toBeGreaterThan(first.stopNs);
  expect(late.endNs).toBe(late.startNs + INJECTION_NS);
});

test('the handovers and companions that miss their deadline leave no record', async () => {
  const optional = [SECOND, THIRD, accompany(THIRD, 0)].map((f) => ({ ...f, deadlineNs: 1e9 }));
  const records = await run([FIRST, ...optional]);
  expect(records.map(({ fault, bitten }) => [fault.id, bitten])).toEqual([
    [1, true],
    [2, true],
  ]);
  // The deadline does not cut short a handover that has started.
  expect(records[1].endNs).toBeGreaterThan(1e9);
  expect(records[1].counters).toHaveProperty('takeoverMs');
});

test.each([
  ['is being injected', 500.5, 501e6],
  ['waits for its takeover', 600, 600e6],
])('a run that stops while a handover %s heals it, and starts no other', async (_, ms, endNs) => {
  const records = await run([FIRST, accompany(FIRST, 0), accompany(FIRST, 200e6), SECOND], ms);
  expect(records.map(({ startNs, stopNs }) => [startNs, stopNs])).toEqual([
    [FIRST.atNs, endNs + INJECTION_NS],
    [FIRST.atNs, endNs + INJECTION_NS],
    [undefined, undefined],
    [undefined, undefined],
  ]);
});

test('a handover does not count if the leader stayed cut off', async () => {
  const listTakeovers = async (
    leader: (nowNs: number) => string,
    system = new MapSystem({ seed: 1, nodes: 3 }),
  ) => {
    Object.assign(system, { leader: async () => leader(system.nowNs()) });
    const records = await run(listHandovers(2, { minNs: 1.5e9 }), 60_000, system);
    return records.map(({ counters }) => 'takeoverMs' in counters);
  };
  expect(await listTakeovers(() => 'n1')).toEqual([false, true]);
  // A leader that served no client cannot have served the takeover.
  expect(await listTakeovers(() => 'n1', new ElectingMap())).toEqual([true, true]);
  // A deposed leader may claim its role until it is reconnected.
  expect(await listTakeovers((nowNs) => (nowNs < 2.5e9 ? 'n1' : 'n3'))).toEqual([true, true]);
});

test.each([
  ['until it has settled', 200e6],
  ['for a failover if it cannot report that', undefined],
])('with a dynamic quorum, the healed system is left alone %s', async (_, settleNs) => {
  const system = new ElectingMap();
  const settled = (_ms: number, done: () => void) => system.at(system.nowNs() + 200e6, done);
  if (settleNs !== undefined) Object.assign(system, { settled });
  const [first, second] = await run(listHandovers(6, {}, SETTLED), 60_000, system);
  expect(first.endNs - first.startNs).toBeLessThan(2 * ELECTION_NS);
  expect(second.startNs - first.stopNs).toBe(settleNs ?? 600e6);
  expect(second.counters).toHaveProperty('takeoverMs');
});

test('the few operations of a custom workload reach the later handovers', async () => {
  const faults = listHandovers(40).map((fault) => ({ ...fault, deadlineNs: 24e9 }));
  const { workload, ...plan } = planWithHandovers(faults);
  const { history } = await runPlan(
    {
      ...plan,
      workload: { ...workload, module: 'mine.ts' },
      clients: { count: 3, timeoutMs: 1500, pacing: 'bursts' },
      ops: 60,
    },
    new ElectingMap(),
  );
  const invocations = history.events.filter(({ type }) => type === 'invoke');
  expect(invocations[59]?.time).toBeGreaterThan(10e9);
});

test('the handovers supply the updates that a run lacks, and then end with their first again', async () => {
  const faults = listHandovers(3).map((fault) => ({ ...fault, atNs: fault.atNs - 500e6 }));
  const plan = planWithHandovers(faults);
  const clients = { ...plan.clients, isSteered: true } as const;
  const { record, history } = await runPlan({ ...plan, clients }, new ElectingMap());
  const [first, second] = record.faults as [Timed, Timed];
  const countUpdates = ({ startNs, endNs }: Timed): number =>
    history.events.filter(
      ({ type, f, time }) => type === 'ok' && f !== 'read' && time > startNs && time < endNs,
    ).length;
  expect(countUpdates(first)).toBeGreaterThanOrEqual(20);
  expect(countUpdates(second)).toBeLessThan(10);
});
