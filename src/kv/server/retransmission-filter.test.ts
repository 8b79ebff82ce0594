import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Reader, Writer } from '../../base/bytes.ts';
import { beginFrame, endFrame, FrameReader, LINK_KIND } from '../../cluster/wire/frames.ts';
import { Reassembler } from './fragments.ts';
import { RetransmissionFilter } from './retransmission-filter.ts';
import { SendQueue } from './send-queue.ts';

function readId(bytes: Uint8Array, at: number): number {
  return Buffer.from(bytes.subarray(at, at + 4)).readUInt32LE();
}

/** One side of a connection, which tracks the messages that the peer has not acknowledged. */
class Sender {
  readonly queue = new SendQueue();
  readonly filter = new RetransmissionFilter(this.queue);
  /** The ids of the messages that are queued or unacknowledged. */
  readonly held = new Set<number>();
  readonly #pings: { readonly atUs: number; readonly ids: readonly number[] }[] = [];
  readonly #reassembler = new Reassembler();
  #written: number[] = [];
  #nowUs = 0;

  send(id: number, length: number): void {
    const w = new Writer();
    const start = beginFrame(w);
    const payload = Buffer.alloc(length);
    payload.writeUInt32LE(id);
    w.raw(payload);
    endFrame(w, start, LINK_KIND.ping);
    const frame = Buffer.from(w.view());
    if (this.queue.tryReserve(frame.length)) this.#written.push(id);
    else if (!this.queue.push(frame)) return;
    this.held.add(id);
    this.#flush();
  }

  /** Reports whether the filter lets the message pass. */
  offer(id: number, length: number, isRetransmission = true): boolean {
    let isSent = false;
    this.filter.offer(String(id), isRetransmission, () => {
      isSent = true;
      this.send(id, length);
    });
    return isSent;
  }

  tick(): void {
    this.queue.tick(100_000);
    this.filter.tick();
    this.#ping();
  }

  /** Receives the PONG of the oldest PING. */
  acknowledge(): void {
    const ping = this.#pings.shift();
    if (ping === undefined) return;
    for (const id of ping.ids) this.held.delete(id);
    this.queue.onPong(ping.atUs, (this.#nowUs += 100_000));
    this.#flush();
  }

  #ping(): void {
    this.queue.onPing(++this.#nowUs);
    this.#pings.push({ atUs: this.#nowUs, ids: this.#written });
    this.#written = [];
  }

  #flush(): void {
    for (this.#drain(); this.queue.needsPing; this.#drain()) this.#ping();
  }

  #drain(): void {
    const w = new Writer();
    this.queue.drain(w);
    const bytes = Buffer.from(w.view());
    new FrameReader((kind, frame, start, end) => {
      if (kind !== LINK_KIND.fragment) return void this.#written.push(readId(frame, start));
      const message = this.#reassembler.add(new Reader(frame, start, end));
      if (typeof message !== 'string')
        new FrameReader((_, whole, at) => void this.#written.push(readId(whole, at))).push(message);
    }).push(bytes);
  }
}

test('a retransmission never passes while the connection holds a copy', async () => {
  const step = fc.record({
    kind: fc.constantFrom('send', 'resend', 'resend', 'tick', 'acknowledge'),
    length: fc.constantFrom(16, 16_000, 300_000),
    choice: fc.nat(),
  });
  await fc.assert(
    fc.property(fc.array(step, { minLength: 40, maxLength: 80 }), (steps) => {
      const sender = new Sender();
      let sent = 0;
      // The retransmission timeout is at least one tick.
      let due = 0;
      for (const { kind, length, choice } of steps) {
        if (kind === 'send') sender.send(sent++, length);
        else if (kind === 'acknowledge') sender.acknowledge();
        else if (kind === 'tick') {
          sender.tick();
          due = sent;
        } else if (due > 0) {
          const wasHeld = sender.held.has(choice % due);
          expect(sender.offer(choice % due, length) && wasHeld).toBe(false);
        }
      }
    }),
  );
});

test('the first retransmission passes on a link without a backlog', () => {
  const sender = new Sender();
  sender.send(0, 100);
  sender.tick();
  sender.acknowledge();
  sender.send(1, 100);
  expect([sender.offer(0, 100), sender.offer(0, 100)]).toEqual([true, false]);
});

test('a lost message is retransmitted although the queue never empties', () => {
  const sender = new Sender();
  let id = 0;
  while (id < 100) sender.send(id++, 70_000);
  for (let round = 0; !sender.offer(0, 16); round++) {
    expect(round).toBeLessThan(300);
    sender.send(id++, 70_000);
    if (round % 2 === 0) sender.tick();
    sender.acknowledge();
  }
  expect(sender.held.size).toBeGreaterThan(50);
});

test('a named original passes despite a backlog, but its copy does not', () => {
  const sender = new Sender();
  sender.send(0, 1e6);
  expect([sender.offer(1, 100, false), sender.offer(1, 100, false)]).toEqual([true, false]);
});

test('a name that is no longer used is forgotten', () => {
  const sender = new Sender();
  sender.offer(0, 100, false);
  for (let i = 0; i < 60; i++) sender.tick();
  expect(sender.offer(0, 100, false)).toBe(true);
});
