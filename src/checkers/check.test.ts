import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { FinalSample, History } from '../history/event.ts';
import { checkHistory, joinVerdicts } from './check.ts';
import type { Model } from './checker.ts';
import { parseTestHistory } from './history.case.ts';
import type { CheckProgress } from './linearizable.ts';
import { worst } from './verdict.ts';
import { cases } from '../base/cases.case.ts';

const GOOD = `
  0 invoke write 4
  0 ok write 4
  1 invoke read
  1 ok read 4`;
const STALE = `${GOOD}
  0 invoke write 9
  0 ok write 9
  1 invoke read
  1 ok read 4`;
const ADDS = `
  2 invoke add key=2 1
  2 ok add key=2 1 result=1`;
const REPEATED = `
  3 invoke write key=3 1
  3 ok write key=3 1
  3 invoke write key=3 1
  3 ok write key=3 1
  3 invoke read key=3
  3 ok read key=3 1`;

describe('checking a whole history', () => {
  test('uses the best algorithm for each key and reports the linearization and self-check', () => {
    const verdict = checkHistory(parseTestHistory(`${GOOD}${ADDS}${REPEATED}`));
    expect(verdict).toMatchObject({
      valid: true,
      checker: 'zones 1 key; chain 1 key; frontier 1 key, widest 1',
      operations: 6,
      keys: 3,
      power: { planted: 4, found: 4 },
    });
    expect(verdict.valid === true && [...(verdict.linearization ?? [])]).toEqual([
      [1, [0, 2]],
      [2, [4]],
      [3, [6, 8, 10]],
    ]);
  });

  test('reports an invalid key with its operations and the reason', () => {
    const verdict = checkHistory(parseTestHistory(`${STALE}${ADDS}`));
    expect(verdict).toMatchObject({
      valid: false,
      anomalies: [{ type: 'nonlinearizable', key: 1, operations: [0, 4, 6], optional: [] }],
    });
  });

  test('honors the requested algorithm, and zones decline keys that they cannot check', () => {
    const history = parseTestHistory(REPEATED);
    expect(checkHistory(history, { algorithm: 'wgl' })).toMatchObject({
      valid: true,
      checker: 'wgl 1 key',
    });
    expect(checkHistory(history, { algorithm: 'zones' })).toMatchObject({
      valid: 'unknown',
      reason: 'not-applicable',
      why: 'key 3 cannot be checked with zones: a value is written twice.',
    });
    expect(checkHistory(parseTestHistory(STALE), { algorithm: 'wgl' })).toMatchObject({
      valid: false,
      anomalies: [{ detail: { algorithm: 'wgl', confirmed: true } }],
    });
  });

  test('returns unknown with the position and concurrency when a limit is reached', () => {
    const verdict = checkHistory(parseTestHistory(STALE), {
      algorithm: 'wgl',
      limits: { steps: 2 },
    });
    expect(verdict).toMatchObject({ valid: 'unknown', reason: 'budget', detail: { key: 1 } });
    const memory = checkHistory(parseTestHistory(STALE), {
      algorithm: 'wgl',
      limits: { bytes: 10 },
    });
    expect(memory).toMatchObject({ valid: 'unknown', reason: 'memory' });
    expect(memory.valid === 'unknown' && memory.why).toMatch(/memory limit/);
  });

  test('never returns valid if nothing was observed', () => {
    const nothing = { valid: 'unknown', reason: 'nothing-to-check' };
    expect(checkHistory(parseTestHistory(''))).toMatchObject(nothing);
    expect(checkHistory(parseTestHistory('0 invoke write 1\n0 ok write 1'))).toMatchObject(nothing);
    expect(checkHistory(parseTestHistory('0 invoke read\n0 info read'))).toMatchObject(nothing);
    expect(checkHistory(parseTestHistory(''), { model: COUNTING })).toMatchObject(nothing);
    expect(checkHistory(parseTestHistory(GOOD), { checkers: ['divergent'] })).toMatchObject(
      nothing,
    );
  });

  test('treats reads of empty lists as list reads rather than as unwritten values', () => {
    const reads = `
      0 invoke read
      0 ok read []
      1 invoke read
      1 ok read []`;
    expect(checkHistory(parseTestHistory(reads)).valid).toBe(true);
    const phantom = reads.replaceAll('[]', '["001"]');
    expect(checkHistory(parseTestHistory(phantom)).valid).toBe(false);
  });

  test('marks the verdict as weak if no observation could have been wrong', () => {
    const one = parseTestHistory('0 invoke cas [null,1]\n0 ok cas [null,1]');
    expect(checkHistory(one)).toMatchObject({ valid: true, weak: true });
  });

  test('takes the initial value from the request, then the header, and otherwise treats it as absent', () => {
    const reads = '0 invoke read\n0 ok read 5';
    expect(checkHistory(parseTestHistory(reads)).valid).toBe(false);
    expect(checkHistory(parseTestHistory(reads, { initial: 5 })).valid).toBe(true);
    expect(checkHistory(parseTestHistory(reads, { initial: 4 }), { initial: 5 }).valid).toBe(true);
  });

  test('returns unknown for an inapplicable or unrecognized model', () => {
    expect(checkHistory(parseTestHistory(GOOD, { model: 'append-list' }))).toMatchObject({
      reason: 'not-applicable',
      why: 'The append-list model does not support the operation "write" (event 0); it supports append, read.',
    });
    expect(checkHistory(parseTestHistory(GOOD, { model: 'heap' }))).toMatchObject({
      reason: 'not-applicable',
      why: 'Unknown model "heap".',
    });
    expect(checkHistory(parseTestHistory('0 invoke shove 1\n0 ok shove 1'))).toMatchObject({
      reason: 'not-applicable',
    });
    expect(checkHistory(parseTestHistory('0 invoke cas 4\n0 ok cas 4'))).toMatchObject({
      reason: 'not-applicable',
      why: 'A cas takes [old, new], but event 0 has 4.',
    });
    expect(checkHistory(parseTestHistory('0 invoke add "x"\n0 ok add "x"'))).toMatchObject({
      reason: 'not-applicable',
      why: 'An add to a register takes a number, but event 0 has "x".',
    });
    expect(checkHistory(parseTestHistory(GOOD), { checkers: ['mine'] })).toMatchObject({
      reason: 'not-applicable',
      why: 'Unknown checker "mine".',
    });
  });

  test('confirms small keys by brute force on request', () => {
    expect(checkHistory(parseTestHistory(STALE), { verify: true }).valid).toBe(false);
    expect(checkHistory(parseTestHistory(`${GOOD}${ADDS}`), { verify: true }).valid).toBe(true);
  });

  test('reports progress after each key', () => {
    const reports: CheckProgress[] = [];
    checkHistory(parseTestHistory(`${GOOD}${ADDS}`), { onProgress: (p) => reports.push(p) });
    expect(reports).toEqual([
      { done: 1, of: 2 },
      { done: 2, of: 2 },
    ]);
  });
});

/** A model that counts all operations across keys. `f` must be `tick`. */
const COUNTING: Model<number> = {
  name: 'counting',
  init: 0,
  step: (s, op, result) => {
    if (op.f !== 'tick') throw new Error('only ticks');
    return result.type !== 'ok' || result.result === s + 1 ? s + 1 : undefined;
  },
  key: (s) => s,
};

describe('a custom model', () => {
  const ticks = (second: number) => `
    0 invoke tick key=1
    0 ok tick key=1 result=1
    0 invoke tick key=2
    0 ok tick key=2 result=${second}`;

  test('checks the history as a single object', () => {
    expect(checkHistory(parseTestHistory(ticks(2)), { model: COUNTING }).valid).toBe(true);
    const request = { model: COUNTING, independent: false };
    expect(checkHistory(parseTestHistory(ticks(1)), request)).toMatchObject({
      valid: false,
      anomalies: [{ operations: [0, 2], detail: { confirmed: true } }],
    });
  });

  test('can partition the history into independent parts', () => {
    const parted = { ...COUNTING, partition: (op: { key: number }) => String(op.key) };
    expect(checkHistory(parseTestHistory(ticks(1)), { model: parted }).valid).toBe(true);
    const partly = {
      ...COUNTING,
      partition: (op: { key: number }) => (op.key === 1 ? 'a' : undefined),
    };
    expect(checkHistory(parseTestHistory(ticks(1)), { model: partly }).valid).toBe(false);
  });

  test('yields unknown rather than valid if it throws', () => {
    expect(checkHistory(parseTestHistory(GOOD), { model: COUNTING })).toMatchObject({
      valid: 'unknown',
      reason: 'crashed-check',
      why: 'The checker crashed: only ticks',
    });
  });
});

describe('an inconsistent checker result yields unknown', () => {
  /** Returns a model that accepts the first `yes` steps and rejects the rest. */
  const acceptThenReject = (yes: number): Model<number> => {
    let left = yes;
    return {
      name: 'fickle',
      init: 0,
      step: (s) => (left-- > 0 ? s + 1 : undefined),
      key: (s) => s,
    };
  };
  const broken = { valid: 'unknown', reason: 'crashed-check' };
  const two = '0 invoke tick\n0 ok tick\n0 invoke tick\n0 ok tick';

  test('if the linearization fails verification', () => {
    const verdict = checkHistory(parseTestHistory(two), { model: acceptThenReject(3) });
    expect(verdict).toMatchObject(broken);
    expect(verdict.valid === 'unknown' && verdict.why).toMatch(
      /failed verification: tick \(event 2\)/,
    );
  });

  test('if brute force disagrees', () => {
    const verdict = checkHistory(parseTestHistory(two), {
      model: acceptThenReject(4),
      verify: true,
    });
    expect(verdict).toMatchObject(broken);
    expect(verdict.valid === 'unknown' && verdict.why).toMatch(
      /Brute force disagrees about the history/,
    );
    const no = checkHistory(parseTestHistory(two), { model: acceptThenReject(0), verify: true });
    expect(no.valid).toBe(false);
    const late: Model<number> = { ...acceptThenReject(0), step: rejectThenAccept() };
    expect(
      checkHistory(parseTestHistory(two), { model: late, verify: true, algorithm: 'frontier' }),
    ).toMatchObject(broken);
  });

  /** Returns a step function that rejects its first call and accepts the rest. */
  function rejectThenAccept(): (s: number) => number | undefined {
    let no = 1;
    return (s) => (no-- > 0 ? undefined : s + 1);
  }
});

describe('final replica states', () => {
  const sample = (node: string, more: Partial<FinalSample> = {}): FinalSample => ({
    index: 0,
    process: 'final',
    type: 'ok',
    f: 'peek',
    key: 1,
    node,
    value: 4,
    ts: '2.1',
    time: 0,
    ...more,
  });
  const check = (...final: FinalSample[]) => checkHistory(parseTestHistory(GOOD, {}, final));

  test('leave the verdict unchanged if they agree', () => {
    expect(check(sample('n1'), sample('n2'))).toMatchObject({
      valid: true,
      checker: 'zones 1 key; divergent 1 key',
    });
  });

  test('are reported as an anomaly with each value if they differ', () => {
    expect(check(sample('n1'), sample('n2', { value: 9, ts: '3.2', state: 'V' }))).toMatchObject({
      valid: false,
      anomalies: [
        {
          type: 'divergent',
          key: 1,
          why: 'After all faults were healed, the replicas hold different values: n1 4 (2.1), n2 9 (3.2).',
          detail: {
            nodes: [
              { node: 'n1', value: 4, ts: '2.1' },
              { node: 'n2', state: 'V' },
            ],
          },
        },
      ],
    });
    expect(check(sample('n1'), sample('n2', { ts: '3.2' }))).toMatchObject({
      anomalies: [{ why: expect.stringContaining('the same value with different versions') }],
    });
    expect(check(sample('n1'), sample('n2', { ts: null })).valid).toBe(true);
  });

  test('yield unknown, naming the key and node, if a key was not served', () => {
    const silent = sample('n2', { type: 'fail', value: null, error: 'NOTSERVING' });
    expect(check(sample('n1'), silent)).toMatchObject({
      valid: 'unknown',
      reason: 'not-served',
      why: 'After all faults were healed, n2 did not serve key 1: NOTSERVING',
    });
    expect(check(sample('n1'), sample('n2'), sample('n1', { key: 2 }))).toMatchObject({
      reason: 'not-served',
      detail: { key: 2, node: 'n2' },
    });
    expect(check(silent, sample('n3', { type: 'fail' }))).toMatchObject({
      why: expect.stringContaining('(and 1 more)'),
    });
  });

  test('are compared by their last sample', () => {
    expect(check(sample('n1', { value: 3 }), sample('n2'), sample('n1')).valid).toBe(true);
  });
});

test('combines verdicts by taking the worst', () => {
  const valid = checkHistory(parseTestHistory(GOOD));
  const invalid = checkHistory(parseTestHistory(STALE));
  const unknown = checkHistory(parseTestHistory(''));
  expect(worst([valid, invalid, unknown])).toBe(false);
  expect(worst([valid, unknown])).toBe('unknown');
  expect(worst([valid])).toBe(true);
  expect(worst([])).toBe('unknown');
  expect(joinVerdicts([valid, unknown])).toMatchObject({ valid: 'unknown', operations: 2 });
  expect(joinVerdicts([unknown, invalid, invalid])).toMatchObject({
    valid: false,
    anomalies: [{}, {}],
  });
  expect(joinVerdicts([]).valid).toBe('unknown');
});

test('returns unknown with a reason for a malformed history', () => {
  expect(checkHistory(parseTestHistory('0 ok read 3'))).toMatchObject({
    valid: 'unknown',
    reason: 'not-applicable',
    why: 'The history is malformed: event 0: an "ok" for process 0, which has no open operation.',
  });
  expect(checkHistory(parseTestHistory('0 invoke read\n0 invoke read')).valid).toBe('unknown');
});

test('never throws on garbage and never returns valid without an operation', async () => {
  const value = fc.oneof(
    fc.constantFrom(null, 0, 1, 2, -0, Number.NaN, 2 ** 53, 'a', '', [1], [1, 2], [[], null]),
    fc.jsonValue({ maxDepth: 3 }),
  );
  const event = fc.record(
    {
      process: fc.oneof(fc.nat(2), fc.constantFrom('nemesis', 'x')),
      type: fc.constantFrom('invoke', 'ok', 'fail', 'info'),
      f: fc.constantFrom('read', 'write', 'cas', 'add', 'getset', 'append', 'delete', 'txn', 'x'),
      key: fc.option(fc.constantFrom(1, 'a'), { nil: undefined }),
      value,
      result: value,
      observed: value,
    },
    { requiredKeys: ['process', 'type', 'f', 'value'] },
  );
  await fc.assert(
    fc.property(fc.array(event, { maxLength: 8 }), value, (events, initial) => {
      const history = {
        header: { hermes: 1, initial },
        events: events.map((e, index) => ({ ...e, index, time: index })),
        nemesis: [],
      } as unknown as History;
      const verdict = checkHistory(history);
      expect([true, false, 'unknown']).toContain(verdict.valid);
      if (verdict.valid === true) expect(verdict.operations).toBeGreaterThan(0);
    }),
    { numRuns: cases(5000) },
  );
});

test('a weak pass states why it is weak', () => {
  const write = '0 invoke write 1\n0 ok write 1\n0 invoke write 2\n0 ok write 2';
  const reads = '1 invoke read\n1 ok read 2\n1 invoke read\n1 ok read null';
  expect(checkHistory(parseTestHistory(`${write}\n${reads}`), { nilRead: 'any' })).toMatchObject({
    weak: true,
    weakReason: '1 of 2 reads returned nil and was ignored, which may hide lost writes',
  });
  const strong = checkHistory(parseTestHistory(GOOD));
  const properties = [{ name: 'set', valid: true, demands: '', figures: {} }];
  const weak = {
    valid: true,
    checker: 'set',
    operations: 1,
    keys: 1,
    weak: true,
    properties,
  } as const;
  expect(joinVerdicts([strong, weak])).toMatchObject({
    weak: true,
    weakReason: 'the self-check of set could not inject any violation',
  });
});
