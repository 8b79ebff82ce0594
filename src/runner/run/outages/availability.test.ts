import { describe, expect, test } from 'vitest';
import type { EventType, HistoryEvent } from '../../../history/event.ts';
import type { FaultKind } from '../../../nemesis/fault.ts';
import { ON_SCHEDULE } from '../../../nemesis/timing.ts';
import type { FaultRecord } from '../faults/fault-record.ts';
import { measureAvailability, availabilityByKind } from './availability.ts';

let index = 0;
const event = (ms: number, type: EventType, node: string): HistoryEvent => ({
  index: index++,
  process: 0,
  type,
  f: 'read',
  key: 0,
  value: null,
  node,
  time: ms * 1e6,
});

function fault(
  id: number,
  kind: FaultKind,
  fromMs: number,
  toMs: number,
  nodes: string[],
): FaultRecord {
  return {
    fault: {
      ...ON_SCHEDULE,
      id,
      kind,
      shape: '',
      atNs: fromMs * 1e6,
      forNs: (toMs - fromMs) * 1e6,
      nodes,
      links: [],
      params: {},
    },
    nodes,
    links: [],
    startNs: fromMs * 1e6,
    endNs: toMs * 1e6,
    stopNs: toMs * 1e6,
    counters: {},
    bitten: true,
    error: undefined,
  };
}

describe('service', () => {
  test("measures a gap from the first unanswered request to the node's next response", () => {
    const events = [
      event(0, 'invoke', 'n1'),
      event(1, 'ok', 'n1'),
      event(10, 'invoke', 'n1'),
      event(15, 'invoke', 'n2'),
      event(17, 'ok', 'n2'),
      event(100, 'fail', 'n1'),
      event(150, 'invoke', 'n1'),
      event(210, 'ok', 'n1'),
    ];
    expect(measureAvailability(events, [], [])).toMatchObject({
      longestGapMs: 200,
      longestGapNode: 'n1',
    });
  });

  test('ignores gaps at a paused node', () => {
    const events = [
      event(0, 'invoke', 'n1'),
      event(5, 'invoke', 'n2'),
      event(45, 'ok', 'n2'),
      event(500, 'ok', 'n1'),
    ];
    const paused = fault(1, 'pause', 10, 480, ['n1']);
    expect(measureAvailability(events, [paused], [])).toMatchObject({
      longestGapMs: 40,
      longestGapNode: 'n2',
    });
    expect(measureAvailability(events, [fault(1, 'partition', 10, 480, [])], []).longestGapMs).toBe(
      500,
    );
  });

  test.each([
    ['no node responded', [], 410],
    ['a response was in flight', [120], 390],
    ['a node kept responding', [150, 250, 300, 420, 480], 120],
  ])('measures the outage of a pause of all nodes if %s', (_, times, gapMs) => {
    const events = [50, ...times, 510, 900].flatMap((ms) => [
      event(ms - 1, 'invoke', 'n1'),
      event(ms, 'ok', 'n1'),
    ]);
    const record = fault(1, 'pause', 100, 500, ['n1']);
    const all = { ...record, fault: { ...record.fault, shape: 'all' } };
    expect(measureAvailability(events, [all], []).faults[1]?.gapMs).toBe(gapMs);
  });

  test("measures recovery from the end of a fault to the last node's first response", () => {
    const events = [
      event(10, 'invoke', 'n1'),
      event(11, 'invoke', 'n2'),
      event(130, 'ok', 'n2'),
      event(150, 'ok', 'n1'),
      event(300, 'invoke', 'n1'),
    ];
    const faults = [
      fault(1, 'partition', 0, 100, []),
      fault(2, 'partition', 160, 200, []),
      fault(3, 'pause', 210, 300, ['n1']),
    ];
    const service = measureAvailability(events, faults, []);
    expect(service.faults).toEqual({
      1: { gapMs: 140, recoveryMs: 50 },
      2: { gapMs: 0, recoveryMs: 0 },
      3: { gapMs: 0, recoveryMs: null },
    });
    expect(availabilityByKind(faults, service)).toEqual([
      {
        kind: 'partition',
        begun: 2,
        bitten: 2,
        gapMs: 140,
        recoveryMedianMs: 0,
        recoveryWorstMs: 50,
        unrecovered: 0,
      },
      {
        kind: 'pause',
        begun: 1,
        bitten: 1,
        gapMs: 0,
        recoveryMedianMs: null,
        recoveryWorstMs: null,
        unrecovered: 1,
      },
    ]);
  });

  test('considers a killed node recovered when it reports that it is serving', () => {
    const events = [
      event(0, 'invoke', 'n1'),
      event(5, 'ok', 'n1'),
      event(150, 'invoke', 'n1'),
      event(260, 'ok', 'n1'),
    ];
    const change = (ms: number, node: string, state: 'serving' | 'silent' | 'joining') =>
      ({ type: 'state', node, state, timeNs: ms * 1e6 }) as const;
    const changes = [
      change(0, 'n1', 'serving'),
      change(0, 'n2', 'serving'),
      change(60, 'n2', 'silent'),
      change(220, 'n2', 'joining'),
      change(500, 'n2', 'serving'),
      change(700, 'n1', 'silent'),
    ];
    const recoveryOf = (kill: FaultRecord): unknown =>
      measureAvailability(events, [kill], changes).faults[1]?.recoveryMs;
    expect(recoveryOf(fault(1, 'kill', 50, 200, ['n2']))).toBe(300);
    expect(recoveryOf(fault(1, 'kill', 600, 800, ['n1']))).toBeNull();
    // For a system that reports no status, only the clients' responses count.
    expect(recoveryOf(fault(1, 'kill', 50, 200, ['n3']))).toBe(60);
  });
});

test('a standing fault has only the outages that no other fault explains', () => {
  const outages = [
    [20, 50],
    [110, 400],
    [800, 1300],
  ] as const;
  const events = outages.flatMap(([from, to]) => [
    event(from, 'invoke', 'n1'),
    event(to, 'ok', 'n1'),
  ]);
  const partitions = [fault(2, 'partition', 100, 300, []), fault(3, 'partition', 700, 1000, [])];
  const measure = (kind: FaultKind) =>
    measureAvailability(events, [fault(1, kind, 0, 1000, []), ...partitions], []).faults;
  expect(measure('link')).toEqual({
    1: { gapMs: 30, recoveryMs: 0 },
    2: { gapMs: 290, recoveryMs: 100 },
    3: { gapMs: 500, recoveryMs: 300 },
  });
  // A long partition may well be the cause itself.
  expect(measure('partition')[1]).toEqual({ gapMs: 500, recoveryMs: 300 });
});
