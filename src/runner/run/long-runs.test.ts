/** The work of a run must grow linearly with its length. These tests count accesses, because times vary. */
import { expect, test } from 'vitest';
import { EventQueue } from '../../base/event-queue.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { type Fault, type FaultReport, numberFaults, scheduleEndNs } from '../../nemesis/fault.ts';
import { ON_SCHEDULE, type Waits } from '../../nemesis/timing.ts';
import { measureAvailability } from './outages/availability.ts';
import { initialState } from './faults/fault-state.ts';
import { toCompanion, listHandovers, NODES } from './faults/handovers.case.ts';
import { findUpdateStall } from './outages/long-outage.ts';
import { NemesisRun } from './faults/nemesis-run.ts';

const [HANDOVER] = listHandovers(1) as [Fault];
const PARTITION: Fault = { ...HANDOVER, ...ON_SCHEDULE };

/** Returns how often `work` reads the given fields of the objects. */
function countReads<T extends object>(
  objects: readonly T[],
  keys: (keyof T)[],
  work: () => void,
): number {
  let reads = 0;
  for (const object of objects)
    for (const key of keys) {
      let value = object[key];
      Object.defineProperty(object, key, {
        get() {
          reads += 1;
          return value;
        },
        set(next) {
          value = next;
        },
      });
    }
  work();
  return reads;
}

/** Executes the faults in virtual time, and reports a successful operation after each timer. */
function execute(faults: readonly Fault[]): { reads: number; run: NemesisRun } {
  const timers = new EventQueue<() => void>();
  const report: FaultReport = { id: 0, links: [], nodes: [], counters: {}, bitten: true };
  let nowNs = 0;
  let isDone = false;
  const run = new NemesisRun({
    system: {
      nodes: NODES,
      nowNs: () => nowNs,
      at(ns, fn) {
        timers.push(ns, fn);
        return () => {};
      },
      inject: (_fault, done) => done(report),
      undo: (_id, done) => done(report),
    },
    recorder: { nemesis() {} },
    faults: numberFaults(faults),
    onDone: () => (isDone = true),
  });
  const reads = countReads(
    run.records as readonly object[] as Record<string, unknown>[],
    ['fault', 'state', 'waits'],
    () => {
      run.start();
      while (timers.size > 0) {
        nowNs = timers.nextUs();
        timers.pop()?.();
        run.observe({ type: 'ok', f: 'write', node: 'n1' } as HistoryEvent, 'update');
      }
    },
  );
  expect(isDone).toBe(true);
  return { reads, run };
}

/** A fifth of the handovers start before their deadline. Each has a crash that never gets its disk write. */
function listExpiring(count: number): Fault[] {
  const deadlineNs = (count / 5) * HANDOVER.forNs;
  return listHandovers(count).flatMap((handover): Fault[] => {
    const waits: Waits = [{ type: 'disk-writes', count: 1 }];
    return [
      { ...handover, deadlineNs },
      toCompanion(handover, { kind: 'pause', deadlineNs }),
      toCompanion(handover, { kind: 'kill', deadlineNs, waits, end: { type: 'crash' } }),
    ];
  });
}

const listTimed = (count: number): Fault[] =>
  Array.from({ length: count }, (_each, i) => ({ ...PARTITION, atNs: i * 4e9 }));

test.each([
  ['handovers, of which most expire', listExpiring, 80],
  ['faults at fixed times', listTimed, 200],
])('the executor does linear work for %s', (_name, listFaults, records) => {
  const short = execute(listFaults(200));
  expect(short.run.records).toHaveLength(records);
  expect(execute(listFaults(800)).reads).toBeLessThan(4.2 * short.reads);
});

test('measuring the outages takes linear work', () => {
  const measure = (count: number): number => {
    const faults = listTimed(count).map((fault, id) => ({
      ...initialState({ ...fault, id, kind: 'kill', shape: 'all', nodes: NODES }),
      startNs: fault.atNs,
      endNs: fault.atNs + 1e9,
      stopNs: fault.atNs + 2e9,
    }));
    const events = Array.from({ length: 8 * count }, (_each, i) => {
      const type = i % 2 === 0 ? 'invoke' : 'ok';
      return { type, process: 0, f: 'write', node: 'n1', time: i * 500e6 } as HistoryEvent;
    });
    const timed: Record<string, unknown>[] = [...faults, ...events.map((event) => Object(event))];
    return countReads(timed, ['startNs', 'time'], () => {
      measureAvailability(events, faults, []);
      findUpdateStall({ ops: Infinity, nodes: NODES }, events, faults, () => 'update');
    });
  };
  // A binary search adds a logarithmic factor.
  expect(measure(400)).toBeLessThan(4.5 * measure(100));
});

test('a schedule may have more faults than a call can have arguments', () => {
  expect(scheduleEndNs(Array(500_000).fill(PARTITION))).toBe(PARTITION.atNs + PARTITION.forNs);
});
