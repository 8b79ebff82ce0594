import { expect, test } from 'vitest';
import type { HistoryEvent } from '../../history/event.ts';
import type { Takeover } from '../../nemesis/timing.ts';
import {
  SETTLED,
  ElectingMap,
  ELECTION_NS,
  INJECTION_NS,
  listHandovers,
  NODES,
  planWithHandovers,
} from '../run/faults/handovers.case.ts';
import { runPlan } from '../run/fixtures/map-plan.case.ts';

const HANDOVERS = 12;

const isUpdate = ({ type, f }: HistoryEvent): boolean => type === 'ok' && f !== 'read';
const isRead = ({ type, f }: HistoryEvent): boolean => type === 'invoke' && f === 'read';

/** Returns the clients' events before and during each handover. */
async function run(handover: Partial<Takeover>, keys: number) {
  const plan = planWithHandovers(listHandovers(HANDOVERS, handover), keys);
  const { record, history } = await runPlan(plan, new ElectingMap());
  const events = history.events.filter(({ node }) => node !== undefined) as HistoryEvent[];
  const turns = record.faults.map(({ nodes, startNs = NaN, endNs = NaN }, i) => {
    const fromNs = startNs + INJECTION_NS;
    const toNs = record.faults[i + 1]?.startNs ?? endNs;
    return {
      cutOff: nodes[0],
      connected: NODES.filter((node) => !nodes.includes(node)),
      electedNs: startNs + ELECTION_NS,
      before: events.filter(({ time }) => time < fromNs),
      during: events.filter(({ time }) => time >= fromNs && time < toNs),
    };
  });
  expect(turns).toHaveLength(HANDOVERS);
  return { plan, record, events, turns };
}

const busy = await run({ updates: 5, minNs: 600e6 }, 50);
const quiet = await run({ updates: 1, minNs: 600e6 }, 1);

/** Returns the most operations that were in flight at once. */
function measureConcurrency(events: readonly HistoryEvent[]): number {
  const open = new Set<unknown>();
  let most = 0;
  for (const { type, process } of events) {
    if (type === 'invoke') open.add(process);
    else open.delete(process);
    most = Math.max(most, open.size);
  }
  return most;
}

test('each connected node reads the last acknowledged update until it serves again', () => {
  for (const { connected, electedNs, before, during } of busy.turns) {
    const { key } = before.findLast(isUpdate) as HistoryEvent;
    for (const node of connected) {
      const reads = during.filter((e) => e.node === node && e.f === 'read' && e.key === key);
      const failures = reads.filter(({ type }) => type === 'fail');
      expect(failures.length).toBeGreaterThan(5);
      // The retries are spaced, so that an outage does not use up the operations.
      expect(failures.length).toBeLessThan(20);
      expect(reads.find(({ type }) => type === 'ok')?.time).toBeLessThan(electedNs + 50e6);
    }
  }
});

test('the node that is cut off keeps reading the first update of the new majority', () => {
  for (const { cutOff, electedNs, during } of busy.turns) {
    const first = during.find((e) => isUpdate(e) && e.time > electedNs) as HistoryEvent;
    const reads = during.filter((e) => isRead(e) && e.node === cutOff && e.time >= first.time);
    expect(reads[0]?.key).toBe(first.key);
    expect(reads.filter(({ key }) => key === first.key).length).toBeGreaterThan(5);
  }
});

test('about half of the handovers retire the key in use', () => {
  const retiring = quiet.turns.filter(
    ({ before, during }) => before.findLast(isUpdate)?.key !== during.findLast(isUpdate)?.key,
  );
  expect(retiring.length).toBeGreaterThanOrEqual(HANDOVERS / 4);
  expect(retiring.length).toBeLessThanOrEqual((3 * HANDOVERS) / 4);
});

test('later majorities read the retired keys again', () => {
  const rereading = quiet.turns.filter(({ connected, before, during }) => {
    const newest = before.findLast(isUpdate)?.key as number;
    const [node] = connected;
    return during.some((e) => isRead(e) && e.node === node && (e.key as number) < newest - 1);
  });
  expect(rereading.length).toBeGreaterThanOrEqual(HANDOVERS / 4);
});

test('after an election, many clients of the connected nodes update at once', () => {
  const bursts = busy.turns.map(({ cutOff, electedNs, during }) => {
    const updates = during.filter(({ f, time }) => f !== 'read' && time > electedNs);
    expect(updates.filter(({ node }) => node === cutOff)).toEqual([]);
    return measureConcurrency(updates);
  });
  expect(bursts.filter((clients) => clients >= 4).length).toBeGreaterThanOrEqual(HANDOVERS / 2);
});

test('a handover that ends with its first update gets no burst', () => {
  for (const { electedNs, during } of quiet.turns) {
    const updates = during.filter(({ f, time }) => f !== 'read' && time > electedNs);
    expect(measureConcurrency(updates)).toBe(1);
  }
});

test('the operations last for all handovers, and the rest are spent soon afterwards', () => {
  for (const { plan, record, events, turns } of [busy, quiet]) {
    expect(turns.at(-1)?.during.some(isUpdate)).toBe(true);
    expect(record.tally.invoked).toBe(plan.ops);
    const healedNs = record.faults.at(-1)?.stopNs as number;
    expect(events.findLast(isUpdate)?.time).toBeLessThan(healedNs + 3e9);
  }
});

test('with a dynamic quorum, a node gets updates again once its partition has healed', async () => {
  const plan = planWithHandovers(listHandovers(HANDOVERS, {}, SETTLED));
  const { record, history } = await runPlan(plan, new ElectingMap());
  const updates = (history.events as HistoryEvent[]).filter(isUpdate);
  const rejoined = record.faults.slice(0, -1).filter(({ nodes, stopNs = NaN }, i) => {
    const nextNs = record.faults[i + 1]?.startNs ?? NaN;
    return updates.some(({ node, time }) => node === nodes[0] && time > stopNs && time < nextNs);
  });
  expect(rejoined.length).toBeGreaterThanOrEqual(HANDOVERS / 2);
});
