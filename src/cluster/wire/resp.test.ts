import { latin1Text } from '../../base/encodings.ts';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { Writer } from '../../base/bytes.ts';
import type { Result, StringCommand } from '../../base/operation.ts';
import { toRespArgs, parseResult } from '../../kv/resp/resp-command.ts';
import { encodeRequest, MAX_BULK_BYTES, type Reply, ReplyParser, RespError } from './resp.ts';
import { toReply, writeReply } from '../../kv/resp/resp-write.ts';

const leaf: fc.Arbitrary<Reply> = fc.oneof(
  fc.record({ type: fc.constant('simple' as const), text: fc.string({ unit: 'grapheme-ascii' }) }),
  fc.record({
    type: fc.constant('error' as const),
    code: fc.constantFrom('ERR', 'NOTSERVING'),
    message: fc.constantFrom('no', 'a longer text'),
  }),
  fc.record({
    type: fc.constant('integer' as const),
    value: fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
  }),
  fc.record({
    type: fc.constant('bulk' as const),
    value: fc.uint8Array().map((b) => Buffer.from(b)),
  }),
  fc.constant({ type: 'null' as const }),
  fc.record({ type: fc.constant('boolean' as const), value: fc.boolean() }),
  fc.record({
    type: fc.constant('double' as const),
    value: fc.double({ noNaN: true }).filter((x) => !Object.is(x, -0)),
  }),
);

const replies = fc.letrec<{ reply: Reply }>((tie) => ({
  reply: fc.oneof(
    { maxDepth: 3 },
    leaf,
    fc.record({
      type: fc.constantFrom('array' as const, 'set' as const, 'push' as const),
      items: fc.array(tie('reply'), { maxLength: 4 }),
    }),
    fc.record({
      type: fc.constant('map' as const),
      entries: fc.array(fc.tuple(tie('reply'), tie('reply')), { maxLength: 3 }),
    }),
  ),
})).reply;

function write(list: readonly Reply[], version: 2 | 3): Buffer {
  const w = new Writer(1);
  for (const reply of list) writeReply(w, reply, version);
  return Buffer.from(w.view());
}

function read(chunks: readonly Buffer[]): Reply[] {
  const parser = new ReplyParser();
  const got: Reply[] = [];
  for (const piece of chunks) {
    parser.push(piece);
    for (let reply = parser.next(); reply !== undefined; reply = parser.next()) got.push(reply);
  }
  return got;
}

describe('replies', () => {
  test('round-trip in RESP3 for any chunking', async () => {
    await fc.assert(
      fc.property(fc.array(replies, { maxLength: 4 }), fc.array(fc.nat(100)), (list, cuts) => {
        const bytes = write(list, 3);
        const at = [...new Set(cuts.map((c) => c % (bytes.length + 1)))].toSorted((a, b) => a - b);
        const chunks = [0, ...at].map((from, i) => bytes.subarray(from, at[i] ?? bytes.length));
        expect(read(chunks)).toEqual(list);
      }),
      { numRuns: 1000 },
    );
  });

  test('do not wait for extra bytes when a string is split after its length', () => {
    const list: Reply[] = [
      { type: 'array', items: [] },
      { type: 'bulk', value: Buffer.from('ab') },
    ];
    const bytes = write(list, 3);
    expect(read([bytes.subarray(0, 8), bytes.subarray(8)])).toEqual(list);
  });

  test('are parsed the same one byte at a time', () => {
    const list = [toReply({ a: ['x', 1, null], b: 'long'.repeat(30) }), toReply('end')];
    const chunks = Array.from(write(list, 3), (byte) => Buffer.from([byte]));
    expect(read(chunks)).toEqual(list);
  });

  test('map types that RESP2 lacks to the closest RESP2 type', () => {
    const list: Reply[] = [
      { type: 'null' },
      { type: 'boolean', value: true },
      { type: 'double', value: 1.5 },
      toReply({ a: 1 }),
      { type: 'set', items: [toReply(1)] },
    ];
    expect(write(list, 2).toString()).toBe(
      '$-1\r\n:1\r\n$3\r\n1.5\r\n*2\r\n$1\r\na\r\n:1\r\n*1\r\n:1\r\n',
    );
    expect(write(list.slice(0, 1), 3).toString()).toBe('_\r\n');
  });

  test('may use verbatim strings, blob errors, attributes and big numbers', () => {
    const bytes = Buffer.from(
      '|1\r\n+k\r\n+v\r\n=6\r\ntxt:hi\r\n!5\r\nERR x\r\n(123456789012345678901\r\n',
    );
    expect(read([bytes])).toEqual([
      { type: 'bulk', value: Buffer.from('hi') },
      { type: 'error', code: 'ERR', message: 'x' },
      { type: 'integer', value: 123456789012345678901n },
    ]);
  });

  test.each([
    ['no type', 'hello\r\n'],
    ['a line without CR', '+OK\n'],
    ['an invalid length', '$abc\r\n'],
    ['a length beyond the limit', `$${MAX_BULK_BYTES * 2 + 1}\r\n`],
    ['too many items', '*9999999\r\n'],
    ['a string longer than its length', '$1\r\nabc\r\n'],
    ['excessive nesting', '*1\r\n'.repeat(40)],
    ['an invalid integer', ':1x\r\n'],
  ])('rejects malformed input: %s', (_what, text) => {
    expect(() => read([Buffer.from(text)])).toThrow(RespError);
  });

  test('throws only RespError on random input', async () => {
    await fc.assert(
      fc.property(fc.array(fc.uint8Array()), (chunks) => {
        try {
          read(chunks.map((p) => Buffer.from(p)));
        } catch (error) {
          expect(error).toBeInstanceOf(RespError);
        }
      }),
    );
  });
});

const bytes = (text: string): Buffer => Buffer.from(text);
const key = 'k\u00ff';

describe('client commands', () => {
  const spoken: [StringCommand, string][] = [
    [{ f: 'get', key }, 'GET K'],
    [{ f: 'set', key, value: bytes('v') }, 'SET K v'],
    [{ f: 'cas', key, expected: bytes('o'), value: bytes('v') }, 'SET K v IFEQ o GET'],
    [{ f: 'cas', key, expected: null, value: bytes('v') }, 'SET K v NX GET'],
    [{ f: 'setxx', key, value: bytes('v') }, 'SET K v XX GET'],
    [{ f: 'getset', key, value: bytes('v') }, 'SET K v GET'],
    [{ f: 'add', key, delta: -3n }, 'INCRBY K -3'],
    [{ f: 'append', key, value: bytes('e') }, 'APPEND K e'],
    [{ f: 'delete', key }, 'DEL K'],
  ];

  test.each(spoken)('%o is %s', (command, words) => {
    const output = toRespArgs(command).map((arg) => Buffer.from(arg).toString('latin1'));
    expect(output.join(' ').replace(key, 'K')).toBe(words);
  });

  test('encodes requests as arrays of strings and keeps keys byte for byte', () => {
    expect(latin1Text(encodeRequest(toRespArgs({ f: 'get', key })))).toBe(
      '*2\r\n$3\r\nGET\r\n$2\r\nk\u00ff\r\n',
    );
  });

  const cas: StringCommand = { f: 'cas', key, expected: bytes('o'), value: bytes('v') };
  const fresh: StringCommand = { f: 'cas', key, expected: null, value: bytes('v') };
  const received: [StringCommand, Reply, Result][] = [
    [{ f: 'get', key }, { type: 'null' }, { type: 'value', value: null }],
    [{ f: 'get', key }, toReply('x'), { type: 'value', value: bytes('x') }],
    [{ f: 'set', key, value: bytes('v') }, { type: 'simple', text: 'OK' }, { type: 'done' }],
    [cas, toReply('o'), { type: 'value', value: bytes('o') }],
    [cas, toReply('p'), { type: 'mismatch', observed: bytes('p') }],
    [cas, { type: 'null' }, { type: 'mismatch', observed: null }],
    [fresh, { type: 'null' }, { type: 'value', value: null }],
    [fresh, toReply('p'), { type: 'mismatch', observed: bytes('p') }],
    [
      { f: 'setxx', key, value: bytes('v') },
      { type: 'null' },
      { type: 'mismatch', observed: null },
    ],
    [{ f: 'getset', key, value: bytes('v') }, toReply('o'), { type: 'value', value: bytes('o') }],
    [{ f: 'add', key, delta: 1n }, toReply(7), { type: 'integer', value: 7n }],
    [
      cas,
      { type: 'error', code: 'TRYLATER', message: 'x' },
      { type: 'error', code: 'TRYLATER' as never, message: 'x' },
    ],
  ];

  test.each(received)('maps %o with the reply %o to %o', (command, reply, result) => {
    expect(parseResult(command, reply)).toEqual(result);
  });

  test('rejects a reply of the wrong type instead of guessing', () => {
    expect(() => parseResult({ f: 'set', key, value: bytes('v') }, toReply(1))).toThrow(RespError);
    expect(() => parseResult({ f: 'get', key }, toReply(1))).toThrow(RespError);
    expect(() => parseResult({ f: 'delete', key }, toReply('x'))).toThrow(RespError);
  });
});
