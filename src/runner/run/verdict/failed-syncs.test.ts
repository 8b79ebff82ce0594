import { expect, test } from 'vitest';
import type { HistoryEvent } from '../../../history/event.ts';
import type { FaultRecord } from '../faults/fault-record.ts';
import { excuseFailedSyncs, ignoresFailedSyncs } from './failed-syncs.ts';
import type { RunFacts } from './run-facts.ts';

test.each<[string, object, string | undefined]>([
  ['after the loss of failed pages', {}, 'beyond-promise'],
  ['before it', { violation: { timeNs: 4 } }, undefined],
  ['after an ordinary power loss', { faults: [{ counters: { bytesDropped: 1 } }] }, undefined],
  ['of a system that must survive it', { mayTrustCache: () => false }, undefined],
])('the excuse of an anomaly %s', (_, changes, reason) => {
  const facts = {
    verdict: { valid: false, anomalies: [{ type: 'nonlinearizable', why: 'No order.' }] },
    faults: [{ startNs: 5, counters: { failedPages: 1 } }],
    crashes: [],
    mayTrustCache: () => true,
    ...changes,
  };
  expect(excuseFailedSyncs(facts as unknown as RunFacts)?.reason).toBe(reason);
});

test.each([
  ['write', 11, 19, ['n1'], true],
  ['read', 11, 19, ['n1'], false],
  ['write', 9, 19, ['n1'], false],
  ['write', 11, 21, ['n1'], false],
  ['write', 11, 19, ['n1', 'n2'], false],
])('a %s from %i to %i on %j proves an ignored error: %s', (f, from, to, nodes, expected) => {
  const fault = { injectedNs: 10, endNs: 20, nodes: ['n1'], counters: { syncsFailed: 1 } };
  const events = [
    { type: 'invoke', process: 0, f, time: from },
    { type: 'ok', process: 0, f, time: to },
  ] as HistoryEvent[];
  expect(ignoresFailedSyncs([fault as unknown as FaultRecord], nodes, events, {})).toBe(expected);
});
