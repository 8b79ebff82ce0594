/** The columnar check must agree with the general one, on both random histories and malformed files. */
import { describe, expect, test } from 'vitest';
import { cases } from '../base/cases.case.ts';
import { random } from '../base/random.ts';
import type { HistoryEvent } from '../history/event.ts';
import { textToColumns } from '../history/columnar-text.case.ts';
import { parseHistory } from '../history/read.ts';
import { callsByKey } from './pair-calls.ts';
import { checkHistory } from './check.ts';
import { checkColumnar } from './check-columnar.ts';
import { type Columns, isInapplicable, registerColumns } from './columns.ts';
import { splitColumnsByKey } from './split-columns.ts';
import { randomEvents, registerFamily } from './random-history.case.ts';
import { interpretCalls } from './interpretation.ts';

const FAMILIES = [registerFamily(0), registerFamily(3), registerFamily(2, 7)];

/** Generates JSON Lines for three keys that are used sequentially. */
function generateText(seed: string, initial: unknown, family = registerFamily(0)): string {
  const r = random(seed);
  const events: HistoryEvent[] = [];
  for (const [i, key] of [5, 'x', 70_000].entries())
    for (const event of randomEvents(r, family)) {
      const process = (event.process as number) + 100 * i;
      events.push({ ...event, key, process, index: events.length, time: events.length });
    }
  const header = { hermes: 1, initial };
  return [header, ...events].map((line) => `${JSON.stringify(line)}\n`).join('');
}

function plain(columns: Columns): unknown {
  const { n, f, operand, newValue, call, ret, values } = columns;
  const named = (ids: Int32Array, is: (i: number) => boolean): unknown[] =>
    Array.from(ids, (id, i) => (is(i) ? values[id] : 0));
  return {
    n,
    f: [...f],
    a: named(operand, () => true),
    b: named(newValue, (i) => f[i] === 2),
    call: [...call],
    ret: [...ret],
  };
}

describe.each([{}, { nilRead: 'any', failedCas: 'observed' } as const])(
  'with the interpretation %j',
  (reading) => {
    test.each(FAMILIES)('produces the same columns and verdicts for a $name', (family) => {
      const seen = { columns: 0, valid: 0, passed: 0 };
      const count = cases(240, 240);
      for (let i = 0; i < count; i++) {
        const text = generateText(`packed/${family.name}/${i}`, family.initial, family);
        const { history } = parseHistory(text);
        const columnar = textToColumns(text);
        if (columnar === undefined)
          throw new Error(`seed ${i} was declined by the columnar reader`);
        const keys = splitColumnsByKey(columnar, family.initial, reading);
        const calls = callsByKey(history.events).map((k) => interpretCalls(k.calls, reading).calls);
        const columns = calls.map((each) => registerColumns(each, family.initial));
        expect(keys === undefined).toBe(columns.some(isInapplicable));
        if (keys === undefined) continue;
        seen.columns++;
        expect(keys.map((k) => plain(k.columns))).toEqual(columns.map((c) => plain(c as Columns)));
        const fast = checkColumnar(columnar, reading);
        const slow = checkHistory(history, reading);
        if (slow.valid === true) seen.valid++;
        if (fast === undefined) continue;
        expect({ valid: fast.valid, keys: fast.keys, operations: fast.operations }).toEqual({
          valid: slow.valid,
          keys: slow.keys,
          operations: slow.operations,
        });
        if (fast.valid === true) seen.passed++;
      }
      expect(seen.columns).toBeGreaterThan(count / 4);
      expect(seen.passed).toBe(seen.valid);
      expect(seen.passed).toBeGreaterThan(5);
    });
  },
);

test('reports an abandoned search with the same explanation', () => {
  const seen = { unknown: 0, invalid: 0 };
  for (let i = 0; i < 600; i++) {
    const family = registerFamily(3);
    const text = generateText(`gives up/${i}`, null, family);
    const columnar = textToColumns(text);
    const request = { algorithm: 'frontier', limits: { steps: 2 + (i % 9) } } as const;
    const fast = columnar && checkColumnar(columnar, request);
    if (fast === undefined) continue;
    const slow = checkHistory(parseHistory(text).history, request);
    expect(fast.valid).toBe(slow.valid);
    if (fast.valid === false) seen.invalid++;
    if (fast.valid !== 'unknown') continue;
    seen.unknown++;
    expect(fast).toEqual(slow);
  }
  expect(seen.unknown).toBeGreaterThan(5);
  expect(seen.invalid).toBeGreaterThan(0);
});

const HEADER = '{"hermes":1,"initial":0}\n';
const READ = '{"process":0,"type":"invoke","f":"read","key":1,"value":null}\n';
const COMPLETED = '{"process":0,"type":"ok","f":"read","key":1,"value":3}\n';

test.each([
  ['a header that is not first', READ + HEADER],
  ['invalid JSON', `${READ}{"process":0,\n`],
  ['a list', `${READ}[]\n`],
  ['a decreasing index', READ.replace('{', '{"index":4,') + COMPLETED.replace('{', '{"index":4,')],
  ['a decreasing time', READ.replace('{', '{"time":4,') + COMPLETED.replace('{', '{"time":3,')],
  ['two pending operations of one process', READ + READ],
  ['a completion without an invocation', COMPLETED],
  ['a different f', READ + COMPLETED.replace('read', 'write')],
  ['a different key', READ + COMPLETED.replace('"key":1', '"key":2')],
  ['an invalid value', READ + COMPLETED.replace('3', '{"a":1}')],
  ['an unknown type', READ.replace('invoke', 'maybe')],
])('leaves %s to the general reader', (_, text) => {
  expect(textToColumns(text)).toBeUndefined();
});

test.each([
  ['blanks', '{ "process": 0, "type": "invoke", "f": "write", "value": 1.5 }\n'],
  ['escapes', '{"process":0,"type":"invoke","f":"write","value":"a\\"b"}\n'],
  [
    'large, negative and nested values',
    '{"process":0,"type":"invoke","f":"write","value":[[-9007199254740992,"é"],null]}\n',
  ],
  [
    'unknown fields and no line break',
    '{"process":0,"type":"invoke","f":"write","colour":{"a":1},"value":-7}',
  ],
])('reads %s', (_, line) => {
  const text = HEADER + line;
  const columnar = textToColumns(text);
  const [event] = parseHistory(text).history.events;
  const [key] = (columnar && splitColumnsByKey(columnar, 0, {})) ?? [];
  expect(key?.columns.values.at(-1)).toEqual(event?.value);
});

test('checks final replica states, and declines those that it cannot check alone', () => {
  const sample = (node: string, value: number) =>
    `{"process":"final","type":"ok","key":1,"node":"${node}","value":${value}}\n`;
  const write = '{"process":1,"type":"invoke","f":"write","key":1,"value":3}\n';
  const good = textToColumns(HEADER + write + READ + COMPLETED + sample('n1', 3) + sample('n2', 3));
  expect(good && checkColumnar(good, {})).toMatchObject({
    valid: true,
    checker: 'zones 1 key; divergent 1 key',
  });
  const split = textToColumns(
    HEADER + write + READ + COMPLETED + sample('n1', 3) + sample('n2', 0),
  );
  expect(split && checkColumnar(split, {})).toBeUndefined();
  expect(good && checkColumnar(good, { algorithm: 'frontier', verdictOnly: true })).toMatchObject({
    valid: true,
    checker: expect.stringContaining('frontier 1 key'),
  });
  for (const request of [{ algorithm: 'wgl' }, { verify: true }, { model: 'counter' }] as const)
    expect(good && checkColumnar(good, request)).toBeUndefined();
});
