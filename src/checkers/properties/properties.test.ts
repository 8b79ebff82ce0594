import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Value } from '../../base/operation.ts';
import type { History, HistoryEvent } from '../../history/event.ts';
import { contradicts } from '../../history/written.ts';
import { checkHistory } from '../check.ts';
import { parseTestHistory } from '../history.case.ts';
import { toCalls, checkProperty } from './check-property.ts';
import { PROPERTIES, findProperty } from './properties.ts';
import type { Property } from './property.ts';

const property = (name: string): Property => findProperty(name) as Property;
const check = (name: string, text: string, header = {}) =>
  checkProperty(parseTestHistory(text, header), property(name));
const metrics = (name: string, text: string) => check(name, text).properties?.[0]?.figures;

/** Returns the type and events of each anomaly. */
function found(name: string, text: string, header = {}): [string, readonly number[]][] {
  const verdict = check(name, text, header);
  return verdict.valid === false ? verdict.anomalies.map((a) => [a.type, a.operations]) : [];
}

const FINAL = { lastReadsFinal: true };

const SET = `
  0 invoke append 1
  0 ok append 1
  0 invoke append 2
  0 info append 2
  1 invoke append 3
  1 fail append 3`;

describe('set', () => {
  test('requires acknowledged elements in the final read and allows indeterminate ones', () => {
    const verdict = check('set', `${SET}\n2 invoke read\n2 ok read [1,2]`);
    expect(verdict).toMatchObject({ valid: true, power: { planted: 2, found: 2 } });
    expect(verdict.properties).toMatchObject([
      { name: 'set', figures: { elements: 2, acknowledged: 1, lost: 0, recovered: 1 } },
    ]);
  });

  test('detects lost, unexpected and duplicate elements', () => {
    expect(found('set', `${SET}\n2 invoke read\n2 ok read [3,2,2]`, FINAL)).toEqual([
      ['lost', [0, 6]],
      ['unexpected', [4, 6]],
      ['duplicate', [2, 6]],
    ]);
  });

  test('ignores a read that began before the add was acknowledged', () => {
    const early = '2 invoke read\n0 invoke add 1\n0 ok add 1\n2 ok read []';
    expect(found('set', early)).toEqual([]);
    expect(check('set', '0 invoke add 1\n0 ok add 1')).toMatchObject({
      valid: 'unknown',
      reason: 'nothing-to-check',
    });
  });

  test('does not apply if elements are removed', () => {
    expect(check('set', '0 invoke remove 1\n0 ok remove 1')).toMatchObject({
      valid: 'unknown',
      reason: 'not-applicable',
    });
  });
});

const FOLLOWED = `
  0 invoke add 1
  0 ok add 1
  1 invoke read
  1 ok read []
  1 invoke read
  1 ok read`;

describe('set-full', () => {
  test('counts a late element as stale, with its delay, and fails only in the linearizable variant', () => {
    const text = `${FOLLOWED} [1]`;
    expect(check('set-full', text).valid).toBe(true);
    expect(metrics('set-full', text)).toMatchObject({ stale: 1, lost: 0, stableMsMax: 0.001 });
    expect(found('set-full-linearizable', text)).toEqual([['stale', [0, 2]]]);
  });

  test('reports an element that never reappears as lost', () => {
    expect(found('set-full', `${FOLLOWED} []`, FINAL)).toEqual([['lost', [0, 4]]]);
    const seen = '0 invoke add 1\n1 invoke read\n1 ok read [1]\n1 invoke read\n1 ok read []';
    expect(found('set-full', seen, FINAL)).toEqual([['lost', [1, 3]]]);
  });

  test('handles elements that are never read', () => {
    expect(check('set-full', '0 invoke add 1\n0 ok add 1').valid).toBe('unknown');
    expect(metrics('set-full', `${FOLLOWED} [1]\n0 invoke add 2\n0 ok add 2`)).toMatchObject({
      neverRead: 1,
    });
  });
});

test.each(['set', 'set-full'])('%s: with finalReads, only a final read proves a loss', (name) => {
  const history = (read: string, final: boolean): History => {
    const text = `0 invoke add 1\n0 ok add 1\n2 invoke read\n2 ok read ${read}`;
    const { events, ...rest } = parseTestHistory(text, { finalReads: true });
    return { ...rest, events: events.map((e) => (final && e.f === 'read' ? { ...e, final } : e)) };
  };
  const verdict = (read: string, final: boolean) =>
    checkProperty(history(read, final), property(name)).valid;
  expect([verdict('[]', true), verdict('[1]', true)]).toEqual([false, true]);
  expect([verdict('[]', false), verdict('[1]', false)]).toEqual(['unknown', 'unknown']);
  expect(verdict('[1,7]', false)).toBe(false);
});

describe('counter', () => {
  const UP_DOWN = `
    0 invoke add 5
    1 invoke add -3
    1 ok add -3`;
  test('enforces bounds with decrements and returned sums', () => {
    for (const value of [-3, 2])
      expect(check('counter', `${UP_DOWN}\n2 invoke read\n2 ok read ${value}`).valid).toBe(true);
    for (const value of [-4, 3, '"x"'])
      expect(found('counter', `${UP_DOWN}\n2 invoke read\n2 ok read ${value}`)).toEqual([
        ['out-of-bounds', [3]],
      ]);
    expect(found('counter', '0 invoke add 2\n0 ok add 2 result=1')).toEqual([
      ['out-of-bounds', [0]],
    ]);
    expect(check('counter', '0 invoke add 2\n0 ok add 2 result=9', { initial: 7 }).valid).toBe(
      true,
    );
  });

  test('excludes a failed add from both bounds', () => {
    const text = '0 invoke add 2\n0 fail add 2\n1 invoke read\n1 ok read 2';
    expect(found('counter', text)).toEqual([['out-of-bounds', [2]]]);
  });
});

describe('total-queue', () => {
  const IN = '0 invoke enqueue 1\n0 ok enqueue 1\n0 invoke enqueue 2\n0 ok enqueue 2';
  test('reports an element as lost only if the queue was drained and no indeterminate dequeue could have taken it', () => {
    const one = `${IN}\n1 invoke dequeue\n1 ok dequeue 1`;
    expect(check('total-queue', one).valid).toBe(true);
    const empty = '1 invoke dequeue\n1 ok dequeue null';
    expect(check('total-queue', `${one}\n${empty}`)).toMatchObject({ reason: 'ambiguous' });
    expect(check('total-queue', `${one}\n${empty}`, { lastReadsFinal: true })).toMatchObject({
      anomalies: [{ type: 'lost', operations: [2, 6] }],
    });
    const maybe = '2 invoke dequeue\n2 info dequeue';
    expect(metrics('total-queue', `${one}\n${maybe}\n${empty}`)).toMatchObject({ maybeTaken: 1 });
    expect(found('total-queue', `${IN}\n1 invoke drain\n1 ok drain [2]`)).toEqual([
      ['lost', [0, 4]],
    ]);
  });

  test('allows a redelivery on request, but not a dequeue before the enqueue', () => {
    const out = '1 invoke dequeue\n1 ok dequeue 1';
    const request = { allowDuplicates: true };
    expect(check('total-queue', `${IN}\n${out}\n${out}`, request).valid).toBe(true);
    expect(check('total-queue', `${out}\n${IN}`, request).valid).toBe(false);
  });

  test('detects unexpected, duplicate and premature dequeues', () => {
    expect(found('total-queue', '1 invoke dequeue\n1 ok dequeue 7')).toEqual([['unexpected', [0]]]);
    const twice = `${IN}\n1 invoke dequeue\n1 ok dequeue 1\n1 invoke dequeue\n1 ok dequeue 1`;
    expect(found('total-queue', twice)).toEqual([['duplicate', [0, 4, 6]]]);
    expect(found('total-queue', `1 invoke dequeue\n1 ok dequeue 1\n${IN}`)).toEqual([
      ['duplicate', [2, 0]],
    ]);
  });
});

test('echo: accepts the request echoed alone or inside a response message', () => {
  const events = (type: string, response: string): string =>
    `0 invoke echo "a"\n0 ${type} echo ${response}`;
  expect(check('echo', events('ok', '"a"'))).toMatchObject({ valid: true, power: { found: 1 } });
  expect(check('echo', events('ok', '[["type","echo_ok"],["echo","a"]]')).valid).toBe(true);
  expect(found('echo', events('ok', '[["type","echo_ok"],["echo","b"]]'))).toEqual([
    ['wrong-echo', [0]],
  ]);
  expect(found('echo', events('info', '"a"'))).toEqual([['no-echo', [0]]]);
  expect(check('echo', '0 invoke echo "a"').valid).toBe('unknown');
});

test('unique-ids: checks the results of generate and add', () => {
  const ids = (a: string, b: string) => `0 invoke ${a}\n0 ok ${a}\n1 invoke ${b}\n1 ok ${b}`;
  expect(check('unique-ids', ids('generate 4', 'generate 5')).valid).toBe(true);
  expect(found('unique-ids', ids('generate 4', 'generate 4'))).toEqual([['duplicate-id', [0, 2]]]);
  const adds = (a: number, b: number) =>
    `0 invoke add 1\n0 ok add 1 result=${a}\n1 invoke add 1\n1 ok add 1 result=${b}`;
  expect(found('unique-ids', adds(1, 1))).toEqual([['duplicate-id', [0, 2]]]);
  expect(check('unique-ids', adds(1, 2))).toMatchObject({ valid: true, power: { found: 1 } });
  expect(check('unique-ids', '0 invoke generate\n0 ok generate 4').valid).toBe('unknown');
  expect(check('unique-ids', '0 invoke add -1\n0 ok add -1 result=4').valid).toBe('unknown');
});

describe('watch', () => {
  const events = (...changes: readonly string[]): string => `
    0 invoke put 1 key=4
    0 ok put 1 key=4 result=11
    0 invoke put 2 key=5
    0 ok put 2 key=5 result=12
    0 invoke put 3 key=4
    0 info put 3 key=4
    1 invoke watch 11
    1 ok watch 11 result=[${changes.join()}]`;
  const one = '[11,4,1]';
  const two = '[12,5,2]';
  const three = '[14,4,3]';

  test('requires every change once and in order, but allows indeterminate ones to be missing', () => {
    expect(check('watch', events(one, two, three))).toMatchObject({
      valid: true,
      power: { planted: 2, found: 2 },
    });
    expect(check('watch', events()).valid).toBe('unknown');
  });

  test.each([
    ['omitted', [one, three], 'lost-event', [6, 2]],
    ['repeated', [one, one, two], 'disordered-event', [6]],
    ['before the requested start revision', ['[9,4,1]', one], 'disordered-event', [6]],
    ['never written', [one, '[12,5,7]'], 'unexpected', [6]],
    ['a different event with the same revision', [one, '[12,4,3]'], 'different-event', [6, 2]],
    ['after a bookmark that covers it', ['[12]', two], 'disordered-event', [6]],
    ['a bookmark before the requested start revision', ['[9]', one], 'disordered-event', [6]],
    ['omitted before a bookmark', [one, '[13]'], 'lost-event', [6, 2]],
  ] as const)('%s', (_, changes, type, operations) => {
    expect(found('watch', events(...changes))).toContainEqual([type, operations]);
  });
});

test('watch: requires the changes of one revision to be delivered together', () => {
  const events = (...changes: readonly string[]): string => `
    0 invoke put [[4,1],[5,2]]
    0 ok put [[4,1],[5,2]] result=11
    1 invoke watch 11
    1 ok watch 11 result=[${changes.join()}]`;
  expect(check('watch', events('[11,4,1]', '[11,5,2]', '[11]')).valid).toBe(true);
  expect(found('watch', events('[11,4,1]'))).toEqual([['lost-event', [2, 0]]]);
});

describe('watch: a change that is repeated within one revision', () => {
  // The put is indeterminate, so only the watches report the changes of its revision.
  const events = (first: readonly string[], second: readonly string[]): string => `
    0 invoke put [[4,1],[5,2]]
    0 info put [[4,1],[5,2]]
    1 invoke watch 11
    1 ok watch 11 result=[${first.join()}]
    2 invoke watch 11
    2 ok watch 11 result=[${second.join()}]`;
  const one = '[11,4,1]';
  const two = '[11,5,2]';

  test.each([
    ['immediately', [one, one, two]],
    ['after another change', [one, two, one]],
  ])('is reported only for the watch that received it again %s', (_, repeated) => {
    expect(found('watch', events(repeated, [one, two]))).toEqual([['disordered-event', [2]]]);
    expect(found('watch', events([one, two], repeated))).toEqual([['disordered-event', [4]]]);
  });

  test('is expected once if a put lists it twice', () => {
    const text = `
      0 invoke put [[4,1],[4,1]]
      0 ok put [[4,1],[4,1]] result=11
      1 invoke watch 11
      1 ok watch 11 result=[${one}]`;
    expect(check('watch', text).valid).toBe(true);
  });
});

describe('bank', () => {
  const moved = (read: string, again: string) => `
    0 invoke read
    0 ok read ${read}
    1 invoke transfer [0,1,5]
    1 ok transfer [0,1,5]
    0 invoke read
    0 ok read ${again}`;
  test('detects wrong totals, negative balances and missing accounts', () => {
    expect(check('bank', moved('[10,0]', '[5,5]'))).toMatchObject({
      valid: true,
      power: { found: 1 },
    });
    expect(found('bank', moved('[[0,10],[1,0]]', '[[0,5],[1,6]]'))).toEqual([
      ['wrong-total', [0, 4]],
    ]);
    expect(found('bank', moved('[10,0]', '[15,-5]'))).toEqual([['negative-balance', [4]]]);
    expect(found('bank', moved('[10,0]', '[10]'))).toEqual([['wrong-accounts', [0, 4]]]);
    expect(found('bank', moved('[10,0]', '[5,5]'), { total: 11 }).map(([type]) => type)).toEqual([
      'wrong-total',
      'wrong-total',
    ]);
    expect(check('bank', moved('[10,0]', '[15,-5]'), { negativeBalances: true }).valid).toBe(true);
  });

  test('is unknown without transfers or with results that are not balances', () => {
    expect(check('bank', '0 invoke read\n0 ok read [10,0]').valid).toBe('unknown');
    expect(check('bank', '0 invoke read\n0 ok read "rich"').valid).toBe('unknown');
  });
});

describe('long-fork', () => {
  const written = `
    0 invoke txn [["w",1,1]]
    0 ok txn [["w",1,1]]
    1 invoke txn [["w",2,1]]
    1 ok txn [["w",2,1]]`;
  const read = (a: string, b: string) => `
    2 invoke txn [["r",1,null],["r",2,null]]
    2 ok txn [["r",1,${a}],["r",2,${b}]]`;
  test('detects two reads that observe opposite orders', () => {
    expect(found('long-fork', written + read('1', 'null') + read('null', '1'))).toEqual([
      ['long-fork', [4, 6]],
    ]);
    expect(check('long-fork', written + read('1', 'null') + read('1', '1'))).toMatchObject({
      valid: true,
      power: { planted: 1, found: 1 },
    });
    expect(found('long-fork', written + read('1', '7'))).toEqual([['unexpected', [4]]]);
  });

  test('is unknown for a single read or a key that is written twice', () => {
    expect(check('long-fork', written + read('1', '1')).valid).toBe('unknown');
    expect(check('long-fork', written + written)).toMatchObject({ reason: 'not-applicable' });
  });
});

test('session guarantees: reports a non-list read of a list to which that value was appended', () => {
  const text = '0 invoke append 5\n1 invoke read\n1 ok read 5';
  expect(found('session-guarantees', text)).toEqual([['unexpected', [1]]]);
});

test.each([
  ['monotonic-writes', 0],
  ['writes-follow-reads', 1],
])('%s: orders a repeated element by its first occurrence', (name, writer) => {
  // The final read begins with 3, because an earlier read that is a prefix of it would not be scanned.
  const events = (list: string): string => `
    3 invoke append 3
    3 ok append 3
    0 invoke append 1
    0 ok append 1
    1 invoke read
    1 ok read [1]
    ${writer} invoke append 2
    ${writer} ok append 2
    2 invoke read
    2 ok read ${list}`;
  expect(check(name, events('[3,1,2,1]')).valid).toBe(true);
  expect(check(name, events('[3,2,1,2]'))).toMatchObject({
    valid: false,
    anomalies: [{ type: name }],
  });
});

test("causal: requires a read of an element to include what the element's writer had observed", () => {
  const through = `
    0 invoke append key=1 1
    0 ok append key=1 1
    1 invoke read key=1
    1 ok read key=1 [1]
    1 invoke append key=2 9
    1 ok append key=2 9
    2 invoke read key=2
    2 ok read key=2 [9]
    2 invoke append key=1 2
    2 ok append key=1 2
    3 invoke read key=1
    3 ok read key=1`;
  expect(check('causal', `${through} [1,2]`).valid).toBe(true);
  expect(found('causal', `${through} [2]`)).toEqual([['causal', [0, 2, 4, 6, 8, 10]]]);
  expect(check('pram', `${through} [2]`).valid).toBe(true);
});

test('stats: is unknown if an operation type never succeeded', () => {
  const good = '0 invoke read\n0 ok read 1';
  expect(check('stats', good).valid).toBe(true);
  expect(check('stats', `${good}\n0 invoke cas [1,2]\n0 fail cas [1,2]`)).toMatchObject({
    valid: 'unknown',
    why: 'stats: none of the 1 cas operations succeeded (1 failed, 0 indeterminate), so they were not tested.',
  });
  expect(check('stats', '').valid).toBe('unknown');
});

test('availability: reports the success rate, longest outage and latencies', () => {
  const text = '0 invoke read\n0 ok read 1\n0 invoke read\n0 info read\n1 invoke read\n1 ok read 1';
  expect(metrics('availability', text)).toEqual({
    okPercent: 66.66,
    longestGapMs: 0.004,
    p50Ms: 0.001,
    p99Ms: 0.001,
    maxMs: 0.001,
    'read p99Ms': 0.001,
  });
  expect(check('availability', '0 invoke read\n0 info read').valid).toBe('unknown');
});

describe('combined with the default checkers', () => {
  const text = `${FOLLOWED} [1]`.replaceAll('add', 'append');
  test('runs exactly the checkers that the header requests', () => {
    const both = checkHistory(
      parseTestHistory(text, { checks: ['linearizable', 'set-full', 'stats'] }),
    );
    expect(both).toMatchObject({
      valid: false,
      properties: [{ name: 'set-full' }, { name: 'stats' }],
    });
    const alone = checkHistory(parseTestHistory(text, { checks: ['set-full'] }));
    expect(alone).toMatchObject({ valid: true, onlyProperties: true, checker: 'set-full 1 key' });
    expect(
      checkHistory(parseTestHistory(text, { checks: ['linearizable'] })).properties,
    ).toBeUndefined();
    expect(
      checkHistory(parseTestHistory(text), { checkers: ['set', 'stats'] }).properties,
    ).toHaveLength(2);
  });

  test('returns unknown for an unrecognized checker instead of skipping it', () => {
    expect(checkHistory(parseTestHistory(text, { checks: ['magic'] }))).toMatchObject({
      valid: 'unknown',
      why: 'Unknown checker "magic".',
    });
  });

  test('returns unknown overall if one checker is inconclusive', () => {
    const verdict = checkHistory(parseTestHistory(text), { checkers: ['set', 'total-queue'] });
    expect(verdict).toMatchObject({ valid: 'unknown', reason: 'not-applicable' });
  });
});

test('returns unknown if the evidence fails verification', () => {
  const liar: Property = {
    ...property('set'),
    check: (calls) => ({
      observed: 1,
      keys: 1,
      figures: {},
      anomalies: [{ type: 'lost', why: '', operations: calls.all.map((c) => c.invoke.index) }],
    }),
  };
  const text = '0 invoke add 1\n0 ok add 1\n1 invoke read\n1 ok read [1]';
  expect(checkProperty(parseTestHistory(text), liar)).toMatchObject({
    valid: 'unknown',
    reason: 'crashed-check',
    why: 'set: the evidence failed verification: lost: the element is present. This is a bug in the checker.',
  });
  const blind: Property = {
    ...property('set'),
    check: () => ({ observed: 1, keys: 1, figures: {}, anomalies: [] }),
  };
  expect(checkProperty(parseTestHistory(text), blind)).toMatchObject({ reason: 'crashed-check' });
});

const value = fc.oneof(
  fc.constantFrom(null, 0, 1, 2, -0, -1, Number.NaN, 2 ** 53, 'a', '', [1], [1, 2], [[], null]),
  fc.constantFrom(
    [['w', 1, 1]],
    [
      ['r', 1, 1],
      ['r', 2, null],
    ],
    [
      ['r', 1, null],
      ['r', 2, 1],
    ],
    [
      [0, 5],
      [1, -5],
    ],
  ),
  fc.jsonValue({ maxDepth: 3 }),
);
const FS = [
  'read',
  'write',
  'cas',
  'add',
  'getset',
  'append',
  'delete',
  'txn',
  'enqueue',
  'dequeue',
  'drain',
  'generate',
  'transfer',
  'inc',
  'poll',
  'send',
  'watch',
  'x',
];

interface GeneratedOp {
  readonly f: string;
  readonly key: number | string | undefined;
  readonly value: Value;
}

/** Generates well-formed histories with arbitrary operations and values. */
const garbage = fc
  .array(
    fc.record({
      process: fc.nat(2),
      type: fc.constantFrom('ok', 'ok', 'ok', 'fail', 'info'),
      f: fc.constantFrom(...FS),
      key: fc.option(fc.constantFrom(1, '1', 'a'), { nil: undefined }),
      value,
      answer: value,
      result: fc.option(value, { nil: undefined }),
      observed: fc.option(value, { nil: undefined }),
    }),
    { maxLength: 14 },
  )
  .map((steps): History => {
    const events: unknown[] = [];
    const open = new Map<number, GeneratedOp>();
    for (const { process, type, f, key, value, answer, result, observed } of steps) {
      const common = { index: events.length, time: events.length, process };
      const own = open.get(process);
      if (own === undefined) {
        open.set(process, { f, key, value: value as Value });
        events.push({ ...common, type: 'invoke', f, key, value });
      } else {
        open.delete(process);
        const { f: did, value: wanted } = own;
        const reported =
          type === 'ok' && contradicts(did, wanted, answer as Value) ? wanted : answer;
        events.push({ ...own, ...common, type, value: reported, result, observed });
      }
    }
    return { header: { hermes: 1 }, events: events as HistoryEvent[], nemesis: [] };
  });

describe.each(PROPERTIES.map((p) => [p.name, p] as const))('%s', (_, p) => {
  test('returns verifiable evidence on arbitrary input, and never passes without observations', async () => {
    await fc.assert(
      fc.property(garbage, (history) => {
        const verdict = checkProperty(history, p);
        if (verdict.valid === 'unknown') expect(verdict.reason).not.toBe('crashed-check');
        if (verdict.valid === true) expect(p.check(toCalls(history)).observed).toBeGreaterThan(0);
      }),
      { numRuns: 2000 },
    );
  });

  test('returns unknown for an empty history', () => {
    expect(checkProperty(parseTestHistory(''), p).valid).toBe('unknown');
  });
});
