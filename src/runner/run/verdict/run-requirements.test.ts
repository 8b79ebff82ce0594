import { expect, test } from 'vitest';
import type { Valid } from '../../../checkers/verdict.ts';
import type { Fault } from '../../../nemesis/fault.ts';
import { ON_SCHEDULE } from '../../../nemesis/timing.ts';
import type { FaultRecord } from '../faults/fault-record.ts';
import { decideRunVerdict } from './run-verdict.ts';

const VALID: Valid = { valid: true, checker: 'zones', operations: 2000, keys: 10 };
const BUSY = { responded: 1000, succeeded: 900, contended: 100 };

function qualifyPass(
  verdict: Valid,
  run: { faults: FaultRecord[]; updates: typeof BUSY },
  criteria: object,
) {
  const quiet = { crashes: [], notRecovered: [], notServed: [], interrupted: false };
  return decideRunVerdict(
    verdict,
    { ...quiet, ...run },
    { allowMissingFaults: false, ...criteria },
  );
}

function fault(kind: Fault['kind'], ms: number, nodes: Fault['nodes'] = ['n1']): FaultRecord {
  return {
    fault: { ...ON_SCHEDULE, kind, nodes, params: {} },
    bitten: true,
    counters: {},
    startNs: 0,
    endNs: ms * 1e6,
  } as FaultRecord;
}

test('a run with contention, long faults and a failover is an unqualified pass', () => {
  const run = { updates: BUSY, faults: [fault('pause', 4000)], leaderChanges: 1 };
  const criteria = { outlastMs: 3000, canFailOver: true, needsContention: true };
  expect(qualifyPass(VALID, run, criteria)).toBe(VALID);
});

test.each([
  [{ succeeded: 0, contended: 0 }, false, /^No operation changed any data/],
  [{ contended: 0 }, true, /no race was possible\. Raise --concurrency/],
])('%j is unknown', (counts, needsContention, why) => {
  const run = { updates: { ...BUSY, ...counts }, faults: [] };
  expect(qualifyPass(VALID, run, { needsContention })).toMatchObject({
    valid: 'unknown',
    reason: 'nothing-to-check',
    why: expect.stringMatching(why),
  });
});

test.each([
  [{ updates: { ...BUSY, succeeded: 30 } }, /only 30 of 1,000 updates .*--ops-per-key/],
  [{ updates: { responded: 9, succeeded: 9, contended: 9 } }, /only 9 updates .*--ops /],
  [{ updates: { ...BUSY, contended: 1 } }, /only 1 update overlapped .*--races/],
  [{ faults: [fault('pause', 900), fault('kill', 9000)] }, /longer than 900 ms.*--failover/],
  [{ faults: [fault('kill', 100)], leaderChanges: 0 }, /never changed.*partition:leader/],
  [{ faults: [fault('partition', 4000, 'leader')], leaderChanges: 0 }, /never changed.*--failover/],
])('case %# is a weak pass that names a flag', (run, reason) => {
  const criteria = { outlastMs: 3000, canFailOver: true, needsContention: true };
  expect(qualifyPass(VALID, { updates: BUSY, faults: [], ...run }, criteria)).toEqual({
    ...VALID,
    weak: true,
    weakReason: expect.stringMatching(reason),
  });
});

test('a system without failover may keep its leader', () => {
  const run = { updates: BUSY, faults: [fault('kill', 100)], leaderChanges: 0 };
  expect(qualifyPass(VALID, run, { canFailOver: false })).toBe(VALID);
});

test.each([
  [19, true, 'unknown'],
  [19, false, true],
  [20, true, true],
])('with %i updates and standsAlone %s, a run is %s', (succeeded, standsAlone, valid) => {
  const run = { updates: { responded: 30, succeeded, contended: 9 }, faults: [] };
  const verdict = qualifyPass(VALID, run, { standsAlone, allowMissingFaults: true });
  expect(verdict.valid).toBe(valid);
});

test.each([
  ['disconnect', false, 'unknown'],
  ['disconnect', true, true],
  ['pause', false, true],
] as const)(
  'if only %s of the default faults took effect, and allowMissingFaults is %s, a run is %s',
  (kind, allowMissingFaults, valid) => {
    const owedFaults = ['partition', 'kill', kind].map((each) => ({
      kind: each,
      origin: 'default',
    }));
    const run = { updates: BUSY, faults: [fault(kind, 100)] };
    expect(qualifyPass(VALID, run, { owedFaults, allowMissingFaults }).valid).toBe(valid);
  },
);
