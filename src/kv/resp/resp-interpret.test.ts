import { utf8Text } from '../../base/encodings.ts';
import { describe, expect, test } from 'vitest';
import { Writer } from '../../base/bytes.ts';
import type { Command, Result, StringCommand } from '../../base/operation.ts';
import { toRespArgs, parseResult } from './resp-command.ts';
import { interpret, mayWriteValue } from './resp-interpret.ts';
import { ReplyParser } from '../../cluster/wire/resp.ts';

const send = (line: string): ReturnType<typeof interpret> =>
  interpret(line.split(' ').map((word) => Buffer.from(word, 'latin1')));
const bytes = (text: string): Buffer => Buffer.from(text);

/** Returns the bytes that a client receives when the state machine produces these results. */
function replyTo(line: string, results: readonly Result[], version: 2 | 3 = 2): string {
  const interpreted = send(line);
  const w = new Writer();
  if (interpreted.kind === 'one') interpreted.write(w, results[0] as Result, version);
  else if (interpreted.kind === 'many') interpreted.write(w, results, version);
  else throw new Error(`${line} is not for the machine`);
  return utf8Text(w.view());
}

describe('translating requests into commands', () => {
  test.each<[string, Command]>([
    ['GET k', { f: 'get', key: 'k' }],
    ['get k', { f: 'get', key: 'k' }],
    ['StrLen k', { f: 'get', key: 'k' }],
    ['SET k v', { f: 'set', key: 'k', value: bytes('v') }],
    ['SET k v NX', { f: 'cas', key: 'k', expected: null, value: bytes('v') }],
    ['SET k v nx get', { f: 'cas', key: 'k', expected: null, value: bytes('v') }],
    ['SET k v GET XX', { f: 'setxx', key: 'k', value: bytes('v') }],
    ['SET k v IFEQ old', { f: 'cas', key: 'k', expected: bytes('old'), value: bytes('v') }],
    ['SET k v IFEQ GET GET', { f: 'cas', key: 'k', expected: bytes('GET'), value: bytes('v') }],
    ['SET k v KEEPTTL', { f: 'set', key: 'k', value: bytes('v') }],
    ['SET k v keepttl XX KeepTTL', { f: 'setxx', key: 'k', value: bytes('v') }],
    ['SET k v NX NX', { f: 'cas', key: 'k', expected: null, value: bytes('v') }],
    ['SET k v GET KEEPTTL', { f: 'getset', key: 'k', value: bytes('v') }],
    ['SET k v GET', { f: 'getset', key: 'k', value: bytes('v') }],
    ['SETNX k v', { f: 'cas', key: 'k', expected: null, value: bytes('v') }],
    ['GETSET k v', { f: 'getset', key: 'k', value: bytes('v') }],
    ['DEL k', { f: 'delete', key: 'k' }],
    ['DELEX k', { f: 'delete', key: 'k' }],
    ['DELEX k ifeq v', { f: 'delete', key: 'k', value: bytes('v') }],
    ['DELIFEQ k v', { f: 'delete', key: 'k', value: bytes('v') }],
    ['GETDEL k', { f: 'delete', key: 'k', returnsValue: true }],
    ['INCR k', { f: 'add', key: 'k', delta: 1n }],
    ['DECR k', { f: 'add', key: 'k', delta: -1n }],
    ['INCRBY k 9223372036854775807', { f: 'add', key: 'k', delta: 2n ** 63n - 1n }],
    ['DECRBY k 5', { f: 'add', key: 'k', delta: -5n }],
    ['APPEND k v', { f: 'append', key: 'k', value: bytes('v') }],
  ])('%s', (line, command) => {
    expect(send(line)).toMatchObject({ kind: 'one', command });
  });

  test('splits a multi-key request into one command per key', () => {
    expect(send('MSET a 1 b 2')).toMatchObject({
      commands: [
        { f: 'set', key: 'a', value: bytes('1') },
        { f: 'set', key: 'b', value: bytes('2') },
      ],
    });
    expect(send('DEL a b')).toMatchObject({
      commands: [
        { f: 'delete', key: 'a' },
        { f: 'delete', key: 'b' },
      ],
    });
    expect(send('EXISTS a a')).toMatchObject({
      commands: [
        { f: 'get', key: 'a' },
        { f: 'get', key: 'a' },
      ],
    });
  });

  test('copies keys and values out of the receive buffer', () => {
    const args = [bytes('SET'), bytes('k'), bytes('v')];
    const interpreted = interpret(args);
    for (const arg of args) arg.fill(0);
    expect(interpreted).toMatchObject({ command: { key: 'k', value: bytes('v') } });
  });

  test.each([
    ['NOPE a', "ERR unknown command 'NOPE', with args beginning with: 'a' "],
    [
      'LINSERT l BEFORE a b',
      expect.stringMatching(
        /^ERR unknown command 'LINSERT': the supported list commands are LPUSH, RPUSH, /,
      ),
    ],
    ['KEYS *', expect.stringContaining('list the keys with SCAN')],
    ['BGSAVE', expect.stringContaining('examples/export/export.ts')],
    ['FLUSHALL', expect.stringContaining('--bootstrap')],
    ['expire k 10', "ERR unknown command 'expire': key expiry is not supported"],
    ['CLUSTER INFO', 'ERR This instance has cluster support disabled'],
    ['GETRANGE k 0 x', 'ERR value is not an integer or out of range'],
    ['GET', "ERR wrong number of arguments for 'get' command"],
    ['MSET a 1 b', "ERR wrong number of arguments for 'mset' command"],
    ['SET k v NX XX', 'ERR syntax error'],
    ['SET k v NX IFEQ a', 'ERR syntax error'],
    ['SET k v IFEQ', 'ERR syntax error'],
    ['SET k v WHAT', 'ERR syntax error'],
    ['SET k v EX 10', 'ERR key expiry is not supported: EX, PX, EXAT and PXAT cannot be used'],
    ['SET k v PX', 'ERR syntax error'],
    ['SET k v EX 10 KEEPTTL', 'ERR syntax error'],
    ['SET k v KEEPTTL PXAT 10', 'ERR syntax error'],
    ['SET k v EX 1 EX 1', 'ERR syntax error'],
    ['SET k v EX 1 WHAT', 'ERR syntax error'],
    ['SET k v IFNE a', 'ERR IFNE is not supported: use NX, XX or IFEQ'],
    ['DELEX k IFNE a', 'ERR IFNE is not supported: use IFEQ'],
    ['DELEX k WHAT a', 'ERR Invalid condition. Use IFEQ'],
    ['DELEX k IFEQ', "ERR wrong number of arguments for 'delex' command"],
    ['INCRBY k 1.5', 'ERR value is not an integer or out of range'],
    ['INCRBY k 9223372036854775808', 'ERR value is not an integer or out of range'],
    ['INCRBY k 01', 'ERR value is not an integer or out of range'],
    ['DECRBY k -9223372036854775808', 'ERR decrement would overflow'],
  ])('rejects %s', (line, message) => {
    expect(send(line)).toEqual({ kind: 'error', message });
  });

  test('never copies unescaped request bytes into an error line', () => {
    expect(interpret([Buffer.from('A\r\n+OK')])).toMatchObject({
      message: expect.not.stringMatching(/[\r\n]/) as string,
    });
  });
});

const value = (text: string | null): Result => ({
  type: 'value',
  value: text === null ? null : bytes(text),
});
const mismatch = (text: string | null): Result => ({
  type: 'mismatch',
  observed: text === null ? null : bytes(text),
});
const failed = (code: 'NOTSERVING' | 'UNKNOWN'): Result => ({ type: 'error', code, message: 'x' });
const integer = (n: bigint): Result => ({ type: 'integer', value: n });

describe('writing replies', () => {
  test.each<[string, Result[], string]>([
    ['GET k', [value(null)], '$-1\r\n'],
    ['GET k', [value('v')], '$1\r\nv\r\n'],
    ['STRLEN k', [value('abc')], ':3\r\n'],
    ['STRLEN k', [value(null)], ':0\r\n'],
    ['TYPE k', [value('v')], '+string\r\n'],
    ['TYPE k', [value(null)], '+none\r\n'],
    ['TTL k', [value('v')], ':-1\r\n'],
    ['PTTL k', [value(null)], ':-2\r\n'],
    ['UNLINK k', [integer(1n)], ':1\r\n'],
    ['TOUCH a b', [value('v'), value(null)], ':1\r\n'],
    ['GETRANGE k 1 2', [value('abcd')], '$2\r\nbc\r\n'],
    ['GETRANGE k -9223372036854775808 9223372036854775807', [value('ab')], '$2\r\nab\r\n'],
    ['SET k v', [{ type: 'done' }], '+OK\r\n'],
    ['SET k v NX', [value(null)], '+OK\r\n'],
    ['SET k v NX', [mismatch('o')], '$-1\r\n'],
    ['SET k v NX GET', [value(null)], '$-1\r\n'],
    ['SET k v NX GET', [mismatch('o')], '$1\r\no\r\n'],
    ['SET k v XX', [mismatch(null)], '$-1\r\n'],
    ['SET k v XX', [value('o')], '+OK\r\n'],
    ['SET k v IFEQ o GET', [value('o')], '$1\r\no\r\n'],
    ['SET k v IFEQ o GET', [mismatch(null)], '$-1\r\n'],
    ['SETNX k v', [value(null)], ':1\r\n'],
    ['SETNX k v', [mismatch('o')], ':0\r\n'],
    ['INCR k', [integer(-5n)], ':-5\r\n'],
    ['INCR k', [failed('UNKNOWN')], '-UNKNOWN x\r\n'],
    ['MGET a b', [value('1'), value(null)], '*2\r\n$1\r\n1\r\n$-1\r\n'],
    ['MGET a b', [value('1'), failed('NOTSERVING')], '-NOTSERVING x\r\n'],
    ['EXISTS a b c', [value('1'), value(null), value('')], ':2\r\n'],
    ['DEL a b', [integer(1n), integer(0n)], ':1\r\n'],
    ['MSET a 1 b 2', [{ type: 'done' }, { type: 'done' }], '+OK\r\n'],
    ['MSET a 1 b 2', [failed('NOTSERVING'), failed('NOTSERVING')], '-NOTSERVING x\r\n'],
    ['MSET a 1 b 2', [failed('NOTSERVING'), failed('UNKNOWN')], '-UNKNOWN x\r\n'],
    ['GET k', [integer(1n)], '-UNKNOWN unexpected result of type integer\r\n'],
  ])('%s', (line, results, reply) => {
    expect(replyTo(line, results)).toBe(reply);
  });

  test('reports a partially applied multi-key update as unknown, never as failed', () => {
    expect(replyTo('MSET a 1 b 2', [{ type: 'done' }, failed('NOTSERVING')])).toMatch(
      /^-UNKNOWN 1 of 2/,
    );
    expect(replyTo('DEL a b', [integer(1n), failed('NOTSERVING')])).toMatch(/^-UNKNOWN 1 of 2/);
  });

  test('writes null in RESP3', () => {
    expect(replyTo('GET k', [value(null)], 3)).toBe('_\r\n');
  });
});

test('round-trips every command and result between client and server', () => {
  const key = '\u00ffkey';
  const v = bytes('v');
  const pairs: [StringCommand, Result[]][] = [
    [{ f: 'get', key }, [value(null), value('x')]],
    [{ f: 'set', key, value: v }, [{ type: 'done' }]],
    [
      { f: 'cas', key, expected: bytes('o'), value: v },
      [value('o'), mismatch('p'), mismatch(null)],
    ],
    [{ f: 'cas', key, expected: null, value: v }, [value(null), mismatch('p')]],
    [{ f: 'setxx', key, value: v }, [value('o'), mismatch(null)]],
    [{ f: 'getset', key, value: v }, [value(null), value('o')]],
    [{ f: 'add', key, delta: -7n }, [integer(3n), failed('UNKNOWN')]],
    [{ f: 'append', key, value: v }, [integer(4n)]],
    [{ f: 'delete', key }, [integer(1n), integer(0n)]],
  ];
  for (const [command, results] of pairs) {
    const interpreted = interpret(toRespArgs(command).map((arg) => Buffer.from(arg)));
    expect(interpreted).toMatchObject({ kind: 'one', command });
    for (const result of results) {
      for (const version of [2, 3] as const) {
        const w = new Writer();
        if (interpreted.kind === 'one') interpreted.write(w, result, version);
        const parser = new ReplyParser();
        parser.push(Buffer.from(w.view()));
        const reply = parser.next();
        expect(reply && parseResult(command, reply)).toEqual(result);
      }
    }
  }
});

test('GETRANGE clamps indexes as Redis does', () => {
  const whole = ['a', 'b', 'c', 'd'];
  for (let start = -6; start <= 6; start++)
    for (let end = -6; end <= 6; end++) {
      const at = (i: number): number => Math.max(0, i < 0 ? i + 4 : i);
      const isReversed = start < 0 && end < start;
      const due = whole.filter((_, i) => !isReversed && i >= at(start) && i <= at(end)).join('');
      expect(replyTo(`GETRANGE k ${start} ${end}`, [value('abcd')]), `${start} ${end}`).toBe(
        `$${due.length}\r\n${due}\r\n`,
      );
    }
});

test('a removal from a collection writes a value, unlike a read or the deletion of a key', () => {
  const names = ['GET', 'LRANGE', 'DEL', 'UNLINK', 'PING', 'SET', 'LPOP', 'srem', 'HDEL'];
  expect(names.filter((name) => mayWriteValue([bytes(name)]))).toEqual(names.slice(5));
});
