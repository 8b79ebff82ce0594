/** Tests JSON produced by loggers, tracers, databases and harnesses in other languages. */
import { describe, expect, test } from 'vitest';
import { events, checkText, testFormats, operations, rows } from './external.case.ts';

describe('timestamps', () => {
  const durations = (response: string) => (read: number) =>
    rows(
      operations(read).map(({ start, end: _, ...rest }) => ({
        ...rest,
        start: `2026-03-14T09:00:0${start}Z`,
        duration: response,
      })),
    );
  const named = (begin: string, end: string) => (read: number) =>
    rows(
      operations(read).map(({ start: from, end: to, ...rest }) => ({
        ...rest,
        [begin]: from,
        [end]: to,
      })),
    );
  testFormats({
    'Go durations': durations('1.5ms'),
    'longer Go durations': durations('0h0m0.9s'),
    't0 and t1': named('t0', 't1'),
    'sent and received': named('sent', 'received'),
    'an invocation and its response': named('invocationTime', 'responseTime'),
    'process.hrtime()': (read) =>
      rows(
        operations(read).map((one) => ({ ...one, start: [one.start, 5], end: [one.start, 900] })),
      ),
    'Java seconds and nanoseconds': (read) =>
      rows(
        operations(read).map((one) => ({
          ...one,
          start: { epochSecond: one.start, nano: 5 },
          end: { epochSecond: one.start, nano: 900 },
        })),
      ),
    'separate start and end objects': (read) =>
      rows(
        operations(read).map(({ start, end, ...rest }) => ({
          ...rest,
          invoke: { time: start },
          complete: { time: end },
        })),
      ),
  });
});

describe('nested objects in an event', () => {
  testFormats({
    'fields that a logger nests': (read) =>
      rows(
        events(read).map(([client, message, op, value], i) => ({
          timestamp: `2026-03-14T09:00:0${i}Z`,
          level: 'INFO',
          fields: { message, client, op, value },
        })),
      ),
    'MongoDB extended JSON types': (read) =>
      rows(
        operations(read).map(({ value, start, ...rest }) => ({
          ...rest,
          value: { $numberLong: String(value) },
          start: { $date: `2026-03-14T09:00:0${start}Z` },
          end: { $date: `2026-03-14T09:00:0${start}.5Z` },
        })),
      ),
    'a span with its tags': (read) =>
      JSON.stringify(
        operations(read).map(({ client, op: name, value, start }) => ({
          name,
          timestamp: start * 10,
          duration: 5,
          tags: { client, value },
        })),
      ),
    'a span with a list of attributes': (read) =>
      rows(
        operations(read).map(({ client, op: name, value, start, end }) => ({
          name,
          startTimeUnixNano: start,
          endTimeUnixNano: end,
          attributes: [
            { key: 'client', value: { stringValue: `c${client}` } },
            { key: 'value', value: { intValue: String(value) } },
          ],
        })),
      ),
  });

  test.each([
    ['JSON', '{"a":1,"b":[2]}', '{"b":[2],"a":1}'],
    ['EDN', '{:a 1, :b [2]}', '{:b [2], :a 1}'],
  ])('compares object values regardless of field order: %s', async (form, one, other) => {
    const event = (type: string, f: string, value: string): string =>
      form === 'JSON'
        ? `{"process":0,"type":"${type}","f":"${f}","value":${value}}`
        : `{:process 0, :type :${type}, :f :${f}, :value ${value}}`;
    const request = form === 'JSON' ? 'null' : 'nil';
    const response = (read: string): string =>
      [
        event('invoke', 'write', one),
        event('ok', 'write', one),
        event('invoke', 'read', request),
        event('ok', 'read', read),
      ].join('\n');
    expect(await checkText(response(other))).toMatch(/^true/);
    expect(await checkText(response(other.replace('2', '3')))).toMatch(/^false/);
  });
});

describe('language-specific operation names', () => {
  const calls = (all: readonly (readonly [string, number | null, unknown])[]): string =>
    rows(
      all.map(([method, arg, result], i) => ({
        thread: i,
        method,
        arg,
        result,
        start: 2 * i,
        end: 2 * i + 1,
      })),
    );
  test.each<[string, (seen: number) => string, number, number]>([
    [
      'AtomicInteger',
      (seen) =>
        calls([
          ['incrementAndGet', null, 1],
          ['getAndAdd', 5, seen],
          ['get', null, 6],
        ]),
      1,
      6,
    ],
    [
      'fetch_add',
      (seen) =>
        calls([
          ['fetch_add', 2, 0],
          ['fetch_sub', 1, 2],
          ['load', null, seen],
        ]),
      1,
      2,
    ],
    [
      'getAndSet',
      (seen) =>
        calls([
          ['set', 1, null],
          ['getAndSet', 2, seen],
        ]),
      1,
      2,
    ],
    [
      'ConcurrentLinkedQueue',
      (seen) =>
        calls([
          ['offer', 1, true],
          ['poll', null, seen],
        ]),
      1,
      2,
    ],
    [
      'Python enum members',
      (seen) =>
        calls([
          ['OpType.WRITE', 1, null],
          ['OpType.READ', null, seen],
        ]),
      1,
      2,
    ],
  ])('%s', async (_, response, right, wrong) => {
    expect(await checkText(response(right))).toMatch(/^true/);
    expect(await checkText(response(wrong))).toMatch(/^false/);
  });

  test('recognizes a failed cas that is reported in a separate field', async () => {
    const cas = (swapped: boolean): string =>
      rows([
        { client: 0, op: 'write', value: 1, start: 1, end: 2 },
        { client: 1, op: 'cas', expect: 1, update: 2, swapped: true, start: 3, end: 4 },
        { client: 2, op: 'cas', expect: 1, update: 3, swapped, start: 5, end: 6 },
      ]);
    expect(await checkText(cas(false))).toMatch(/^true/);
    expect(await checkText(cas(true))).toMatch(/^false/);
  });

  test('keeps two locks separate', async () => {
    const locks = (other: string): string =>
      rows([
        { client: 'a', op: 'lock', lock: 'x', start: 1, end: 2 },
        { client: 'b', op: 'lock', lock: other, start: 3, end: 4 },
      ]);
    expect(await checkText(locks('y'))).toMatch(/^true/);
    expect(await checkText(locks('x'))).toMatch(/^false/);
  });
});

test.each([
  '{"valid?":false,"linear":{"valid?":false,"op":{"process":1,"type":"ok","f":"read","value":3}}}',
  '{"valid":true,"anomalies":[],"evidence":[{"process":0,"type":"invoke","f":"read"}]}',
])('rejects a verdict document: %s', async (text) => {
  expect(await checkText(text)).toMatch(/^rejected: .*the output of a checker.*history\.edn/);
});
