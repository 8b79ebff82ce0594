import { expect, test } from 'vitest';
import type { Anomaly, Invalid, Unknown } from '../../../checkers/verdict.ts';
import type { HistoryEvent } from '../../../history/event.ts';
import { nameDiskOperations } from './name-disk-operations.ts';
import type { RunRecord } from '../run-record.ts';
import { ON_SCHEDULE } from '../../../nemesis/timing.ts';

const run = {
  faults: [
    { fault: { ...ON_SCHEDULE, kind: 'kill' }, nodes: ['n1'], startNs: 1e9, step: 'sync of log' },
    { fault: { ...ON_SCHEDULE, kind: 'power' }, nodes: ['n2'], startNs: 2e9, step: 'write to log' },
    { fault: { ...ON_SCHEDULE, kind: 'kill' }, nodes: ['n1'], startNs: 3e9 },
    {
      fault: { ...ON_SCHEDULE, kind: 'kill' },
      nodes: ['n1'],
      startNs: 9e9,
      step: 'removal of log',
    },
  ],
  crashes: [{ node: 'n1', timeNs: 4e9 }],
} as unknown as RunRecord;

function explain(anomaly: Partial<Anomaly>): string | undefined {
  const verdict = {
    valid: false,
    anomalies: [{ why: 'It failed', ...anomaly }],
  } as unknown as Invalid;
  return (nameDiskOperations(verdict, run, { events: [] }) as Invalid).anomalies[0]?.why;
}

test('a crash names the earlier operations of its node', () => {
  expect(explain({ operations: [], detail: { node: 'n1' } })).toBe(
    'It failed. This followed a kill of n1 at 1.0 s before the sync of log.',
  );
});

test('a divergence names the operations of all nodes', () => {
  expect(explain({ operations: [] })).toMatch(/n1 .*, then a power loss of n2 .*, then a kill/);
});

test('a failed recovery names the operations with which the outage began', () => {
  const faults = [1, 2, 3, 4, 5].map((n) => ({ ...run.faults[0], step: `step ${n}`, stopNs: n }));
  const record = { faults, notRecovered: [] } as unknown as RunRecord;
  const outage = { valid: 'unknown', reason: 'not-recovered', why: '' } as Unknown;
  const events = [{ type: 'ok', time: 1.5 }] as HistoryEvent[];
  const { why } = nameDiskOperations(outage, record, { events }) as Unknown;
  expect(why.match(/step \d/g)).toEqual(['step 2', 'step 3', 'step 4']);
});

test('an outage that has ended names only the operations before it', () => {
  const detail = { fromNs: 1.5e9 };
  const expected = 'It failed. This followed a kill of n1 at 1.0 s before the sync of log.';
  expect(explain({ type: 'outage', operations: [], detail })).toBe(expected);
  const outage = { valid: 'unknown', reason: 'not-recovered', why: 'It failed' } as Unknown;
  expect(
    nameDiskOperations({ ...outage, detail }, { ...run, notRecovered: [] }, { events: [] }),
  ).toMatchObject({ why: expected });
});

test('a known crash names no operation that followed its restart', () => {
  const anomaly = { type: 'crash', form: 'a', why: '', operations: [], detail: { node: 'n1' } };
  const knownCrashes = [{ node: 'n1', timeNs: 0.5e9, anomaly, logLines: 0 }];
  const verdict = { valid: false, anomalies: [anomaly] } as unknown as Invalid;
  expect(nameDiskOperations(verdict, { ...run, knownCrashes }, { events: [] })).toEqual(verdict);
});
