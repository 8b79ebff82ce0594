import { expect, test } from 'vitest';
import type { HistoryEvent } from '../../../history/event.ts';
import { createClassifier } from '../../clients/updates.ts';
import { type FaultState, trackUpdates } from '../faults/fault-state.ts';
import { excuseFailedSyncs, ignoresFailedSyncs } from './failed-syncs.ts';
import type { RunFacts } from './run-facts.ts';

test.each<[string, object, string | undefined]>([
  ['after the loss of failed pages', {}, 'beyond-promise'],
  ['before it', { violation: { timeNs: 4 } }, undefined],
  ['after an ordinary power loss', { faults: [{ counters: { bytesDropped: 1 } }] }, undefined],
  ['of a system that must survive it', { trustsCache: false }, undefined],
])('the excuse of an anomaly %s', (_, changes, reason) => {
  const facts = {
    verdict: { valid: false, anomalies: [{ type: 'nonlinearizable', why: 'No order.' }] },
    faults: [{ startNs: 5, counters: { failedPages: 1 } }],
    crashes: [],
    trustsCache: true,
    ...changes,
  };
  expect(excuseFailedSyncs(facts as unknown as RunFacts)?.reason).toBe(reason);
});

test.each([
  ['write', 'on', 'on', ['n1'], true],
  ['read', 'on', 'on', ['n1'], false],
  ['write', 'starting', 'on', ['n1'], false],
  ['write', 'on', 'stopping', ['n1'], false],
  ['write', 'on', 'on', ['n1', 'n2'], false],
] as const)(
  'a %s from %s to %s on %j proves an ignored error: %s',
  (f, from, to, nodes, proves) => {
    const record = { fault: { kind: 'disk' }, nodes: ['n1'], counters: { syncsFailed: 1 } };
    const entry = record as unknown as FaultState;
    const observe = (type: string, state: FaultState['state']): void => {
      const event = { type, process: 0, f } as HistoryEvent;
      entry.state = state;
      trackUpdates(entry, event, createClassifier({})(event));
    };
    observe('invoke', from);
    observe('ok', to);
    expect(ignoresFailedSyncs([entry], nodes)).toBe(proves);
  },
);
