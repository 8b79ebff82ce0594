import { expect, test } from 'vitest';
import type { Verdict } from '../../../checkers/verdict.ts';
import {
  beyondPromise,
  excuseDamagedNodes,
  findPanicExcuses,
  findUnpromisedDamage,
} from './damaged-nodes.ts';
import type { RunFacts } from './run-facts.ts';
import type { RunRecord } from '../run-record.ts';

const INVALID: Verdict = {
  valid: false,
  checker: 'zones',
  operations: 10,
  keys: 2,
  anomalies: [{ type: 'nonlinearizable', key: 1, why: 'No order.', operations: [1, 2] }],
};

function record(bitten: boolean, rest: object = {}): RunRecord {
  const faults = [{ fault: { kind: 'corrupt' }, nodes: ['n2'], startNs: 5, bitten }];
  return {
    faults,
    crashes: [],
    notRecovered: [],
    notServed: [],
    notes: [],
    ...rest,
  } as unknown as RunRecord;
}

function excuse(run: RunRecord, verdict: Verdict = INVALID, promises: object = {}) {
  const unpromisedDamage = findUnpromisedDamage(run, { name: 'store', ...promises });
  return beyondPromise({ ...run, verdict, unpromisedDamage } as RunFacts);
}

test.each([
  ['truncate', true, { detectsCorruption: true }, false],
  ['truncate', true, { survivesDiskLoss: true }, true],
  ['wipe', true, { detectsCorruption: true }, true],
  ['wipe', true, { survivesDiskLoss: true }, false],
  ['wipe', false, {}, false],
])('%s with the effect %s exceeds the promise %j: %s', (shape, isEffective, promises, expected) => {
  const run = record(isEffective, {
    faults: [{ fault: { kind: 'corrupt', shape }, bitten: isEffective }],
  });
  expect(findUnpromisedDamage(run, { name: 'store', ...promises }) !== undefined).toBe(expected);
});

test('an anomaly after file damage is beyond the promise of the system', () => {
  expect(excuse(record(true))).toMatchObject({
    reason: 'beyond-promise',
    why: expect.stringMatching(/files of n2 .*\(nonlinearizable\).*No order\.$/),
  });
});

test('the excuse counts the crashes', () => {
  const verdict = { ...INVALID, anomalies: [{ type: 'crash', why: 'A crash.', operations: [] }] };
  expect(excuse(record(true), verdict)?.detail?.['crashes']).toBe(1);
  expect(excuse(record(true))?.detail?.['crashes']).toBe(0);
});

test('an anomaly stays invalid if nothing had been damaged yet', () => {
  expect(excuse(record(false))).toBeUndefined();
  expect(excuse(record(true, { violation: { timeNs: 4 } }))).toBeUndefined();
});

test('an anomaly stays invalid if only promised damage preceded it', () => {
  const faults = ['stale', 'wipe'].map((shape, i) => ({
    fault: { kind: 'corrupt', shape },
    nodes: ['n2'],
    startNs: 10 * i,
    bitten: true,
  }));
  const excuseAt = (timeNs: number) =>
    excuse(record(true, { faults, violation: { timeNs } }), INVALID, { detectsCorruption: true });
  expect([excuseAt(5), excuseAt(15)?.reason]).toEqual([undefined, 'beyond-promise']);
});

test('a programming error or a memory fault after file damage stays invalid', () => {
  const crashes = [{ node: 'n2', code: null, signal: 'SIGSEGV', log: [] }];
  expect(excuse(record(true, { crashes }))).toBeUndefined();
  const panics = [{ excerpt: ['server process (PID 9) was terminated by signal 11'] }];
  expect(excuse(record(true, { panics }))).toBeUndefined();
});

test('a disk error excuses the panic of the exit that it has caused', () => {
  const exit = {
    node: 'n1',
    log: ['panic: no sync'],
    effect: 'note',
    circumstances: { disk: 'x' },
  };
  const { isExcused } = findPanicExcuses(record(false, { excusedExits: [exit] }), 'n1');
  expect(['panic: no sync', 'panic: no leader'].map((line) => isExcused?.(line))).toEqual([
    true,
    false,
  ]);
});

test('only damaged nodes may stop serving', () => {
  const failures = {
    notRecovered: [{ node: 'n2' }],
    notServed: [{ node: 'n2' }, { node: 'n3' }],
    finalWrite: { node: 'n1', failures: { n2: 'timeout', n3: 'timeout' } },
  };
  expect(excuseDamagedNodes(record(true, failures))).toMatchObject({
    notRecovered: [],
    notServed: [{ node: 'n3' }],
    finalWrite: { node: 'n1', failures: expect.not.objectContaining({ n2: 'timeout' }) },
    notes: [expect.stringMatching(/^n2 stopped serving/)],
  });
  const undamaged = record(false, failures);
  expect(excuseDamagedNodes(undamaged)).toBe(undamaged);
});
