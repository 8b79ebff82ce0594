/** Tests that an uninterpreted field decides no verdict, and that the advice about it leads to the right one. */
import { describe, expect, test } from 'vitest';
import { checkText, csv, rows } from './external.case.ts';

type Json = Record<string, unknown>;
/** The arguments and the response of a sequential operation. */
type Call = readonly [f: string, input: Json, output?: Json];

/** Adds the fields of the other calls to each call, as a program does that records all calls in one type. */
function fill(calls: readonly Call[], unused: unknown): Call[] {
  const blank = (side: 1 | 2): Json =>
    Object.fromEntries(
      calls.flatMap((call) => Object.keys(call[side] ?? {}).map((name) => [name, unused])),
    );
  return calls.map(([f, input, output]) => [
    f,
    { ...blank(1), ...input },
    { ...blank(2), ...output },
  ]);
}

function objects(calls: readonly Call[]): string {
  return rows(
    calls.map(([op, input, output], i) => ({
      client: i % 3,
      op,
      ...input,
      ...output,
      start: 10 * i + 1,
      end: 10 * i + 5,
    })),
  );
}

function jepsenEvents(calls: readonly Call[]): string {
  return rows(
    calls.flatMap(([f, input, output], i) => [
      { process: i % 3, type: 'invoke', f, ...input },
      {
        process: i % 3,
        type: output?.['status'] ?? 'ok',
        f,
        ...input,
        ...output,
        status: undefined,
      },
    ]),
  );
}

const LAYOUTS: Readonly<Record<string, (calls: readonly Call[]) => string>> = {
  objects,
  'objects with nulls': (calls) => objects(fill(calls, null)),
  'objects with zeros': (calls) =>
    objects(fill(calls, 0)).replaceAll('"status":0', '"status":"ok"'),
  table: (calls) => {
    const records = fill(calls, '').map(([op, input, output]) => ({ op, ...input, ...output }));
    const lines = records.map((record) => Object.values(record).join());
    return csv(Object.keys(records[0] ?? {}).join(), ...lines);
  },
  'Jepsen JSON': jepsenEvents,
  'Jepsen EDN': (calls) =>
    jepsenEvents(calls)
      .replaceAll(/"([^"]+)":/g, ' :$1 ')
      .replaceAll(/(:type|:f) "(\w+)"/g, '$1 :$2'),
};

/** Gives each field that the message names its true role, which must be on offer, and returns the final message. */
async function followAdvice(
  text: string,
  roles: Readonly<Record<string, string>>,
): Promise<string> {
  const flags: string[] = [];
  for (;;) {
    const message = await checkText(text, flags.length > 0 ? { map: flags.join() } : {});
    const [, first, name = '', others = ''] = /--map (\w+)=(\S+) \(or (.*?)\)/.exec(message) ?? [];
    if (first === undefined) return message;
    expect([first, ...others.split(', ')], message).toContain(roles[name]);
    expect(flags, message).not.toContain(`${roles[name]}=${name}`);
    flags.push(`${roles[name]}=${name}`);
  }
}

const write = (value: number): Call => ['write', { value }];
const read = (value: number): Call => ['read', {}, { result: value }];
const observe = (observed: number): Call => ['read', {}, { observed }];
const incr = (by: number, result: number): Call => ['incr', { by }, { result }];
const cas = (from: number, into: number, output?: Json): Call => [
  'cas',
  { from, into },
  output ?? {},
];

describe.each(Object.entries(LAYOUTS))('in %s', (_, layout) => {
  const roles = { observed: 'result', cmp: 'old', into: 'new', by: 'value' };

  // Each history is valid if its last read returns 7, and invalid if it returns 5.
  test.each<[string, (last: number) => Call[]]>([
    [
      'the new values and the results',
      (n) => [write(5), observe(5), cas(5, 6), cas(6, 7), observe(n)],
    ],
    ['the new values', (n) => [write(5), cas(5, 6), read(6), cas(6, 7), read(n)]],
    ['the new value of the only cas', (n) => [write(5), cas(5, 7), read(n)]],
    [
      'the new value of an indeterminate cas',
      (n) => [write(5), cas(5, 7, { status: 'info' }), read(7), read(n)],
    ],
    [
      'the expected values',
      (n) => [write(5), ['cas', { cmp: 5, value: 6 }], ['cas', { cmp: 6, value: 7 }], read(n)],
    ],
    ['the result of the only read', (n) => [write(5), write(7), observe(n)]],
    ['the increments', (n) => [incr(5, 5), read(5), incr(2, 7), read(n)]],
    ['a constant increment', (n) => [incr(7, 7), read(n)]],
    ['the increments of a history without reads', (n) => [incr(3, 3), incr(4, n)]],
  ])('a field that holds %s decides no verdict until it is mapped', async (__, calls) => {
    for (const last of [7, 5]) {
      const text = layout(calls(last));
      expect(await checkText(text)).toMatch(/^unknown\n.*was not interpreted/);
      expect(await followAdvice(text, roles)).toMatch(new RegExp(`^${last === 7}`));
    }
  });

  test.each<[string, Call[], boolean]>([
    ['increments', [incr(1, 1), incr(1, 2)], true],
    ['a lost write', [write(5), read(5), write(7), read(5)], false],
  ])('a measurement beside %s is metadata', async (__, calls, verdict) => {
    const measured = calls.map(([f, { value }, output], i): Call => [
      f,
      { value },
      { ...output, rtt: 140 + i },
    ]);
    expect(await checkText(layout(measured))).toMatch(new RegExp(`^${verdict}`));
  });
});

describe('an uninterpreted field of a write', () => {
  const history = (staleKey: string): string =>
    objects([
      ['write', { key: 'x', value: 'a', how: 'replace' }],
      ['write', { key: 'x', value: 'b', how: 'concat' }],
      ['read', { key: 'x' }, { result: 'ab' }],
      ['put', { key: 'y', value: 'c' }],
      ['put', { key: 'y', value: 'd' }],
      ['read', { key: 'y' }, { result: staleKey === 'y' ? 'c' : 'd' }],
    ]);

  test('may explain any read of its key', async () => {
    expect(await checkText(history('x'))).toMatch(/^unknown\n.*the field how of write/);
    expect(await checkText(history('x'), { map: 'ignore=how' })).toMatch(/^false/);
  });

  test('does not excuse an anomaly on another key', async () => {
    expect(await checkText(history('y'))).toMatch(/^false\n.*returned "?c/);
  });
});

describe('responses with a tag', () => {
  const get = (result: Json): Call => ['get', { value: null }, { result }];
  const set = (value: string): Call => ['set', { value }, { result: { type: 'ok' } }];
  const text = objects([
    set('one'),
    get({ type: 'value', value: 'one' }),
    set('two'),
    get({ type: 'err', error: 'timed out' }),
    get({ type: 'value', value: 'two' }),
    get({ type: 'nil' }),
  ]);

  test('lead to the question of what the tag of a lost value means', async () => {
    expect(await followAdvice(text, { 'result.value': 'result' })).toContain(
      'is invalid with --assume get:nil=absent; valid with --assume get:nil=unknown.',
    );
    const options = { map: 'result=result.value', assumptions: { 'get:nil': 'absent' } };
    expect(await checkText(text, options)).toMatch(/^false/);
  });

  test('need a meaning for each tag that has no value beside it', async () => {
    const tagged = text.replaceAll('"type"', '"tag"');
    const options = { map: 'result=result.value', assumptions: { value: 'ok' } };
    expect(await checkText(tagged, options)).toMatch(/^unknown\n.*--assume nil=unknown/);
  });

  test('name the field with the results before a tag that has an unknown name', async () => {
    expect(await checkText(text.replaceAll('"type"', '"tag"'))).toContain(
      '--map result=result.value',
    );
  });
});
