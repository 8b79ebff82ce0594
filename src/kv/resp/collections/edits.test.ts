import { expect, test } from 'vitest';
import { Writer } from '../../../base/bytes.ts';
import { utf8Bytes, utf8Text } from '../../../base/encodings.ts';
import { concatBytes } from '../../../base/memory.ts';
import type { Bytes } from '../../../base/operation.ts';
import { random } from '../../../base/random.ts';
import { MAX_FRAME_BYTES } from '../../../cluster/wire/frames.ts';
import { interpret } from '../resp-interpret.ts';
import { FastPathReader, ReusableCommand } from '../resp-fast-path.ts';
import { encodeRequest, MAX_BULK_BYTES } from '../../../cluster/wire/resp.ts';
import { applyEdits, packEdit, splitReplies } from './edits.ts';

const MAX = 8 * 1024 * 1024;

function edit(line: string, nowMs = 5, random = 0): Bytes {
  const [name = '', ...args] = line.split(' ');
  return packEdit(name, args.map(utf8Bytes), { version: 2, nowMs, seed: random });
}

function after(edits: readonly Bytes[], value: Bytes | null = null, maxBytes = MAX) {
  const { next, replies } = applyEdits(concatBytes(edits), value, maxBytes);
  return { next, said: splitReplies(replies).map((reply) => utf8Text(reply).trim()) };
}

const members = (count: number): string => Array.from({ length: count }, (_, i) => i).join(' ');

test('a batch of edits has the same effect as applying them one by one, for any types', () => {
  const lines = 'lpush a,rpush b c,lpop,rpop 5,sadd a,srem a,spop,hset a b,hdel a,zadd 1 a,zpopmin';
  for (let seed = 0; seed < 300; seed++) {
    const draw = random(seed);
    const edits = Array.from({ length: 16 }, () => edit(draw.pick(lines.split(','))));
    const start = after(edits.splice(0, 2)).next ?? null;
    let value = start;
    const replies = edits.flatMap((one) => {
      const result = after([one], value);
      if (result.next !== undefined) value = result.next;
      return result.said;
    });
    const row = after(edits, start);
    expect([row.next === undefined ? start : row.next, row.said]).toEqual([value, replies]);
  }
});

test('edits that change nothing write nothing', () => {
  const { next } = after([edit('sadd a')]);
  expect(after([edit('sadd a'), edit('srem b'), edit('lpop')], next)).toEqual({
    next: undefined,
    said: [':0', ':0', expect.stringMatching(/^-WRONGTYPE /)],
  });
});

test('stream IDs follow the clock and keep increasing when it goes back', () => {
  const { said: replies } = after([7, 7, 3, 9].map((nowMs) => edit('xadd * f v', nowMs)));
  expect(replies.map((reply) => reply.slice(4))).toEqual(['7-0', '7-1', '7-2', '9-0']);
});

test.each(['spop', 'spop 2'])('%s removes an arbitrary member and keeps the others', (line) => {
  const { next } = after([edit('sadd a b c d')]);
  const first = new Set<string | undefined>();
  for (let random = 0; random < 40; random++) {
    const popped = after([edit(line, 0, random), edit('spop 9')], next).said.join();
    expect(popped.match(/[a-d]/g)?.toSorted()).toEqual(['a', 'b', 'c', 'd']);
    first.add(/[a-d]/.exec(popped)?.[0]);
  }
  expect(first.size).toBe(4);
});

test('a collection cannot grow beyond its limit but can still shrink', () => {
  const { next, said: replies } = after(Array<Bytes>(50).fill(edit('rpush abcdefgh')), null, 200);
  expect(next?.length).toBeLessThanOrEqual(200);
  expect(replies.at(-1)).toBe('-ERR a collection holds at most 200 bytes here');
  expect(after([edit('lpop')], next, 200).said).toEqual(['$8\r\nabcdefgh']);
});

test('rejects an expensive edit or defers it to the next batch', () => {
  expect(after([edit(`sadd ${members(5000)}`)]).said[0]).toMatch(/^-ERR .* smaller parts$/);
  const large = edit(`sadd ${members(4000)}`);
  expect(after([large, edit('sadd a'), edit('sadd b')]).said).toEqual([':4000', ':1', ':1']);
  expect(after([large, edit(`srem ${members(2000)}`), edit('sadd a')]).said).toHaveLength(2);
});

test('a value and the replies to its edits fit into one frame', () => {
  const pushes = [1, 2].map(() => edit(`rpush${` ${'x'.repeat(78)}`.repeat(50_000)}`));
  const { next, said: replies } = after([
    edit('lpop 100001'),
    ...pushes,
    edit('lpop 100000'),
    edit('lpop'),
  ]);
  expect(replies[0]).toBe('-ERR at most 100000 are popped at once here');
  expect(replies).toHaveLength(4);
  expect(replies.join().length + (next?.length ?? 0)).toBeLessThan(MAX_FRAME_BYTES);
  const half = new Uint8Array(MAX_BULK_BYTES / 2 + 1);
  expect(interpret([utf8Bytes('rpush'), utf8Bytes('k'), half, half]).kind).toBe('error');
});

test('never mistakes a string for a collection', () => {
  const list = after([edit('rpush a')]).next as Bytes;
  const send = (...args: (string | Bytes)[]) =>
    interpret(args.map((arg) => (typeof arg === 'string' ? utf8Bytes(arg) : arg)));
  const rejected = {
    kind: 'error',
    message: expect.stringMatching(/mark a collection$/) as string,
  };
  for (const name of ['set', 'setnx', 'getset', 'mset'])
    expect(send(name, 'k', list)).toEqual(rejected);
  expect(
    new FastPathReader().read(encodeRequest(['SET', 'k', list]), 0, new ReusableCommand()),
  ).toBe(-1);
  const get = send('get', 'k');
  const w = new Writer();
  if (get.kind === 'one') get.write(w, { type: 'value', value: list.subarray(0, 15) }, 2);
  expect(utf8Text(w.view())).toMatch(/^\$15\r\n/);
});
