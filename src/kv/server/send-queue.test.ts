import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Reader, Writer } from '../../base/bytes.ts';
import { FrameReader } from '../../cluster/wire/frames.ts';
import { FRAGMENT_BYTES, Reassembler, writeFragment } from './fragments.ts';
import { SendQueue } from './send-queue.ts';

const TICK_US = 100_000;

function createQueue(...sizes: number[]): SendQueue {
  const queue = new SendQueue();
  for (const size of sizes) queue.push(new Uint8Array(size));
  return queue;
}

test.each([
  [20, 1],
  [100, 1],
  [1000, 1],
  [20, 100],
  [40, 200],
])(
  'a large message fills a link of %i Mbit/s and %i ms without delaying heartbeats',
  (mbit, roundTripMs) => {
    const queue = createQueue(7e6);
    // A connection starts with a PING, which measures the empty link.
    queue.onPing(-1);
    const pings = [{ sentUs: -1, dueUs: 1000 * roundTripMs }];
    const w = new Writer();
    let freeUs = 0;
    let totalBytes = 0;
    for (let nowUs = 0; nowUs < 4e6; nowUs += 250) {
      if (nowUs % TICK_US === 0) queue.tick(TICK_US);
      while ((pings[0]?.dueUs ?? Infinity) <= nowUs) queue.onPong(pings.shift()!.sentUs, nowUs);
      w.reset();
      queue.drain(w);
      if (w.length > 0) {
        totalBytes += w.length;
        freeUs = Math.max(freeUs, nowUs) + (8 * w.length) / mbit;
        expect(freeUs - nowUs).toBeLessThan(2.5 * TICK_US);
      }
      if (!queue.needsPing) continue;
      queue.onPing(nowUs);
      pings.push({ sentUs: nowUs, dueUs: freeUs + 1000 * roundTripMs });
    }
    expect(totalBytes).toBeGreaterThan(7e6);
    // The window needs some round trips to grow.
    expect(freeUs).toBeLessThan((1.1 * 8 * 7e6) / mbit + 4000 * (roundTripMs - 1));
  },
);

test('the queue drops a retransmission and a second very large message, but not a small one', () => {
  const queue = createQueue(20e6, 1e6);
  expect([1e6, 7e6, 10].map((size) => queue.push(new Uint8Array(size)))).toEqual([
    false,
    false,
    true,
  ]);
});

test.each([
  [1, false],
  [2, true],
])('after %i ticks, that a small message overtakes a large one is %s', (ticks, overtakes) => {
  const queue = createQueue(1e6);
  queue.push(Buffer.from('beat'));
  for (let i = 0; i < ticks; i++) queue.tick(TICK_US);
  const w = new Writer();
  queue.drain(w);
  expect(Buffer.from(w.view()).includes('beat')).toBe(overtakes);
});

test('exactly the messages that lose no fragment are reassembled', () => {
  const messages = [0, 1].map((id) => Buffer.alloc(2 * FRAGMENT_BYTES + 1, `abcdef${id}`));
  for (let lost = 0; lost < 64; lost++) {
    const w = new Writer();
    for (const [id, message] of messages.entries())
      for (let i = 0; i < 3; i++)
        if ((lost & (1 << (3 * id + i))) === 0) writeFragment(w, id, message, i * FRAGMENT_BYTES);
    const reassembler = new Reassembler();
    const received: number[] = [];
    new FrameReader((_, bytes, start, end) => {
      const result = reassembler.add(new Reader(bytes, start, end));
      if (typeof result !== 'string') received.push(messages.findIndex((m) => m.equals(result)));
    }).push(w.view());
    expect(received).toEqual([0, 1].filter((id) => (lost & (7 << (3 * id))) === 0));
  }
});

test('arbitrary fragments yield only bytes that were sent', async () => {
  const header = fc.tuple(fc.nat(1), fc.nat(4), fc.nat(3), fc.nat(3));
  await fc.assert(
    fc.property(fc.array(fc.tuple(header, fc.nat(3)), { minLength: 50 }), (fragments) => {
      const reassembler = new Reassembler();
      for (const [fields, length] of fragments) {
        const result = reassembler.add(
          new Reader(Uint8Array.of(...fields, ...Buffer.alloc(length, 7))),
        );
        if (typeof result !== 'string') expect(result.every((byte) => byte === 7)).toBe(true);
      }
    }),
  );
});
