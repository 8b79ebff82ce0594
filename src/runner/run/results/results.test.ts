import { expect, test } from 'vitest';
import type { Verdict } from '../../../checkers/verdict.ts';
import type { Fault } from '../../../nemesis/fault.ts';
import { ON_SCHEDULE } from '../../../nemesis/timing.ts';
import type { HistoryEvent } from '../../../history/event.ts';
import type { RunDirectory } from '../../../history/store.ts';
import type { FaultRecord } from '../faults/fault-record.ts';
import type { Plan } from '../../plan/plan.ts';
import { type ResultParts, makeResults } from './results.ts';
import { evidenceOf } from '../../../checkers/analyze/verdict-document.ts';
import { Tally } from '../load/tally.ts';

const MS = 1e6;
const event = (
  index: number,
  process: number,
  type: HistoryEvent['type'],
  more: Partial<HistoryEvent> = {},
): HistoryEvent => ({
  index,
  process,
  type,
  f: 'write',
  key: 1,
  value: index,
  node: `n${process + 1}`,
  time: index * MS,
  ...more,
});

const EVENTS: HistoryEvent[] = [
  event(0, 0, 'invoke'),
  event(1, 1, 'invoke', { f: 'cas', value: [1, 2] }),
  event(2, 0, 'ok'),
  event(3, 1, 'fail', { f: 'cas', value: [1, 2], error: 'mismatch', observed: 0 }),
  event(4, 0, 'invoke'),
  event(5, 0, 'info', { error: 'timeout after 1500 ms' }),
];

const FAULT = {
  ...ON_SCHEDULE,
  id: 1,
  kind: 'partition',
  shape: 'one',
  atNs: 0,
  forNs: MS,
  nodes: ['n1'],
  links: [['n1', 'n2']],
  params: {},
} as const satisfies Fault;

const record = (more: Partial<FaultRecord>): FaultRecord => ({
  fault: FAULT,
  nodes: ['n1'],
  links: [['n1', 'n2']],
  startNs: 1 * MS,
  endNs: 1.5 * MS,
  stopNs: 2 * MS,
  counters: { packets: 3 },
  bitten: true,
  error: undefined,
  ...more,
});

function buildParts(verdict: Verdict, faults: readonly FaultRecord[] = []): ResultParts {
  const tally = new Tally();
  const open = new Map<unknown, HistoryEvent>();
  for (const e of EVENTS) {
    tally.take(e, open.get(e.process));
    if (e.type === 'invoke') open.set(e.process, e);
    else open.delete(e.process);
  }
  return {
    workload: {},
    plan: {
      seed: 7,
      workload: { name: 'rmw' },
      system: 'hermes',
      protocol: 'hermes',
      bugs: [],
      runtime: 'process',
      nodes: ['n1', 'n2'],
      clients: { count: 2 },
      faults: faults.map(({ fault }) => fault),
      skipped: [],
    } as unknown as Plan,
    verdict,
    runRecord: {
      faults,
      tally,
      notRecovered: [],
      notServed: [],
      crashes: [],
      changes: [
        { type: 'view', node: 'n1', epoch: 2, members: [], timeNs: 0 },
        { type: 'state', node: 'n1', state: 'serving', timeNs: 0 },
        { type: 'view', node: 'n1', epoch: 5, members: [], timeNs: 5 * MS },
      ],
      deferredChecks: [],
      interrupted: false,
      durationNs: 10 * MS,
      notes: ['a note'],
    },
    events: EVENTS,
    loopDelay: { p50Ms: 1, p99Ms: 2, maxMs: 3 },
    directory: {
      dir: 'd',
      plan: 'p',
      history: 'h',
      results: 'r',
      events: 'e',
      throughput: 't',
      report: 'page',
      nodes: 'n',
    } as RunDirectory,
    again: 'hermes fuzz --seed 7',
    left: [],
  };
}

const CHECKED = { checker: 'zones 1 key', operations: 3, keys: 1 } as const;

test('a valid result includes the self-check, the metrics and the repeat command', () => {
  const verdict: Verdict = {
    valid: true,
    ...CHECKED,
    checkMs: 4,
    power: { planted: 4, found: 4 },
    weak: true,
  };
  expect(makeResults(buildParts(verdict))).toMatchObject({
    valid: true,
    anomalies: [],
    evidence: [],
    power: { planted: 4, found: 4 },
    weak: true,
    ops: 3,
    checkMs: 4,
    outcomes: { ok: 1, mismatch: 1, fail: 0, info: 1 },
    durationMs: 10,
    again: 'hermes fuzz --seed 7',
    epochs: { first: 2, last: 5 },
    notes: ['a note'],
  });
});

test('omits absent fields, and gives the reason for an unknown result', () => {
  const bare = makeResults(buildParts({ valid: true, ...CHECKED }));
  expect(bare).not.toHaveProperty('power');
  expect(bare).not.toHaveProperty('weak');
  expect(bare.checkMs).toBeNull();
  const unknown: Verdict = { valid: 'unknown', ...CHECKED, reason: 'time', why: 'too long' };
  expect(makeResults(buildParts(unknown))).toMatchObject({ reason: 'time', why: 'too long' });
});

test('an invalid result includes the offending operations with their completions', () => {
  const anomaly = { type: 'nonlinearizable', key: 1, why: 'so', operations: [0], optional: [4] };
  const results = makeResults(buildParts({ valid: false, ...CHECKED, anomalies: [anomaly] }));
  expect(results.anomalies).toEqual([anomaly]);
  expect(results.evidence.map((e) => e.index)).toEqual([0, 2, 4, 5]);
  expect(evidenceOf([{ ...anomaly, optional: [] }], EVENTS).map((e) => e.index)).toEqual([0, 2]);
});

test("reports each fault's timing and effect, and faults that never started", () => {
  const faults = [record({}), record({ startNs: undefined, stopNs: undefined, error: 'refused' })];
  const results = makeResults(buildParts({ valid: true, ...CHECKED }, faults));
  const [first, second] = results.faults;
  expect(results.faultKinds).toEqual([
    {
      kind: 'partition',
      begun: 1,
      bitten: 1,
      gapMs: 2,
      recoveryMedianMs: 1.5,
      recoveryWorstMs: 1.5,
      unrecovered: 0,
    },
  ]);
  expect(first).toMatchObject({ startMs: 1, stopMs: 2, bitten: true, counters: { packets: 3 } });
  expect(first).not.toHaveProperty('error');
  expect(first?.text).toContain('partition');
  expect(second).toMatchObject({ startMs: null, stopMs: null, error: 'refused' });
});

test('counts errors by message, ignoring numbers', () => {
  const { errors, operations } = makeResults(buildParts({ valid: true, ...CHECKED }));
  expect(errors).toHaveLength(1);
  expect(errors[0]?.count).toBe(1);
  expect(operations['cas']).toMatchObject({ mismatch: 1 });
});
