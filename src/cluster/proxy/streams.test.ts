/**
 * Streams data through the link proxy while overlapping faults of every kind start and stop at arbitrary bytes. Every
 * frame that arrives must have been sent, and every frame must be accounted for.
 */
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { random, type Random } from '../../base/random.ts';
import type { Injection, Link } from '../../nemesis/fault.ts';
import { FRAME_FORMAT, PROTOCOL_KIND } from '../wire/frames.ts';
import { LinkProxy } from './link-proxy.ts';

const PING = 3;
const HEAD_BYTES = 5;
const THERE: Link = ['n2', 'n1'];
const BACK: Link = ['n1', 'n2'];

/** Sends numbered frames whose payload is derived from the number, so that corruption is detectable. */
class Sender {
  readonly kinds: number[] = [];
  readonly bytes: Buffer[] = [];
  readonly #rng: Random;
  #rest: Buffer[] = [];

  constructor(random: Random) {
    this.#rng = random;
  }

  /** Writes a few more frames. Sometimes the last one is completed by a later call. */
  write(socket: Socket): void {
    const frames = Array.from({ length: this.#rng.between(1, 5) }, () => this.#frame());
    const all = Buffer.concat([...this.#rest, ...frames]);
    this.bytes.push(...frames);
    const cut = this.#rng.chance(1, 2) ? all.length : this.#rng.below(all.length + 1);
    this.#rest = [all.subarray(cut)];
    for (let at = 0; at < cut;) {
      const to = Math.min(cut, at + this.#rng.between(1, 400));
      socket.write(all.subarray(at, to));
      at = to;
    }
  }

  end(socket: Socket): void {
    for (const bytes of this.#rest) socket.write(bytes);
    this.#rest = [];
  }

  #frame(): Buffer {
    const kind = this.#rng.chance(1, 4) ? PING : PROTOCOL_KIND;
    const number = this.kinds.push(kind) - 1;
    return frame(kind, number, this.#rng.below(300));
  }
}

function frame(kind: number, number: number, filler: number): Buffer {
  const bytes = Buffer.alloc(HEAD_BYTES + 4 + filler, (number * 31) & 0xff);
  bytes.writeUInt32LE(bytes.length - 4, 0);
  bytes[4] = kind;
  bytes.writeUInt32LE(number, HEAD_BYTES);
  return bytes;
}

/** Parses the frames that arrive on one connection. */
class Receiver {
  readonly arrived: { readonly kind: number; readonly number: number }[] = [];
  readonly chunks: Buffer[] = [];
  #rest = Buffer.alloc(0);

  push(chunk: Buffer): void {
    this.chunks.push(chunk);
    this.#rest = Buffer.concat([this.#rest, chunk]);
  }

  /** Parses the received bytes. Throws on a frame that was never sent. */
  read(sender: Sender): void {
    while (this.#rest.length >= HEAD_BYTES) {
      const length = this.#rest.readUInt32LE(0) + 4;
      expect(length).toBeLessThan(400);
      if (this.#rest.length < length) return;
      const got = this.#rest.subarray(0, length);
      const number = got.readUInt32LE(HEAD_BYTES);
      expect(got.equals(sender.bytes[number] ?? Buffer.alloc(0)), `frame ${number}`).toBe(true);
      this.arrived.push({ kind: got[4] as number, number });
      this.#rest = this.#rest.subarray(length);
    }
  }

  /** Whether no partial frame remains. */
  get whole(): boolean {
    return this.#rest.length === 0;
  }
}

/** Returns a random fault that the proxy supports, in one direction or both. */
function anyFault(random: Random, id: number, kinds: readonly string[]): Injection {
  const [kind, shape] = random.pick(kinds).split(':') as [Injection['kind'], string];
  const links = random.pick<readonly Link[]>([[THERE], [BACK], [THERE, BACK]]);
  const params = {
    percent: random.between(5, 100),
    delayMs: random.between(1, 15),
    jitterMs: random.below(10),
    distribution: random.below(3),
    kbit: random.between(400, 4000),
    seed: random.next(),
  };
  return { id, kind, shape, atNs: 0, forNs: 0, nodes: [], links, params };
}

const LINK = ['link:delay', 'link:rate'];
const MESSAGES = ['lose', 'repeat', 'delay', 'reorder'].map((shape) => `messages:${shape}`);
const ALL = [...LINK, ...MESSAGES, 'partition:links'];

const wait = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));
async function until(condition: () => boolean, reason: () => string): Promise<void> {
  for (let i = 0; i < 1_000 && !condition(); i++) await wait(5);
  expect(condition(), reason()).toBe(true);
}

describe('streams through the proxy', () => {
  let server: Server;
  let accepted: Socket[];
  let dialled: Socket[];
  let proxy: LinkProxy;

  beforeEach(async () => {
    accepted = [];
    dialled = [];
    server = createServer({ noDelay: true }, (socket) => {
      socket.on('error', () => {});
      accepted.push(socket);
    });
    await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
  });
  afterEach(() => {
    proxy.close();
    for (const socket of [...accepted, ...dialled]) socket.destroy();
    server.close();
  });

  async function open(format: typeof FRAME_FORMAT | undefined): Promise<() => Promise<Socket>> {
    proxy = new LinkProxy(format);
    const address = server.address() as AddressInfo;
    const route = { host: '127.0.0.1', port: address.port, source: undefined };
    const port = await proxy.listen('n2', 'n1', '127.0.0.1', route);
    return async () => {
      const before = accepted.length;
      const socket = connect({ host: '127.0.0.1', port, noDelay: true });
      socket.on('error', () => {});
      dialled.push(socket);
      await until(
        () => accepted.length > before || socket.destroyed,
        () => 'a connection is neither made nor refused',
      );
      return socket;
    };
  }

  /** Injects and heals faults while both ends write. Returns the sum of their counters. */
  async function disturb(
    random: Random,
    kinds: readonly string[],
    steps: number,
    act: () => void,
  ): Promise<Record<string, number>> {
    const active = new Set<number>();
    const counted: Record<string, number> = {};
    const undo = (id: number): void => {
      active.delete(id);
      for (const [name, count] of Object.entries(proxy.undo(id)))
        counted[name] = (counted[name] ?? 0) + count;
    };
    for (let id = 1; id <= steps; id++) {
      if (active.size < 4 && random.chance(3, 5)) {
        expect(proxy.apply(anyFault(random, id, kinds))).toBe(true);
        active.add(id);
      } else if (active.size > 0) undo(random.pick([...active]));
      act();
      if (random.chance(1, 2)) await wait(random.below(8));
      else await new Promise((resolve) => setImmediate(resolve));
    }
    for (const id of active) undo(id);
    return counted;
  }

  test.each([1, 2, 3, 4, 5, 6])(
    'keeps frames intact, and delivers, drops or duplicates each one as counted (%i)',
    async (seed) => {
      const rng = random(`streams ${seed}`);
      const dial = await open(FRAME_FORMAT);
      const client = await dial();
      const upstream = accepted[0] as Socket;
      const ends = [
        {
          from: client,
          to: upstream,
          sender: new Sender(rng.split('near')),
          got: new Receiver(),
        },
        {
          from: upstream,
          to: client,
          sender: new Sender(rng.split('far')),
          got: new Receiver(),
        },
      ];
      for (const { to, got } of ends) to.on('data', (chunk: Buffer) => got.push(chunk));
      const counted = await disturb(rng, ALL, 120, () => {
        for (const { from, sender } of ends) sender.write(from);
      });
      for (const { from, sender } of ends) sender.end(from);

      const sent = ends.reduce((sum, { sender }) => sum + sender.kinds.length, 0);
      // A frame held past the end of its fault can still be dropped by a later cut. By now all faults are healed.
      const count = (name: string): number => counted[name] ?? 0;
      const expected = (): number =>
        sent - count('framesLost') - count('messagesLost') + count('messagesRepeated');
      const arrived = (): number => {
        for (const { got, sender } of ends) got.read(sender);
        return ends.reduce((sum, { got }) => sum + got.arrived.length, 0);
      };
      await until(
        () => arrived() >= expected(),
        () => `${arrived()} arrived, ${expected()} expected`,
      );
      await wait(40);
      expect(arrived()).toBe(expected());
      for (const { got } of ends) {
        expect(got.whole).toBe(true);
        const control = got.arrived.filter(({ kind }) => kind === PING).map((each) => each.number);
        expect(control).toEqual(control.toSorted((a, b) => a - b));
        expect(new Set(control).size).toBe(control.length);
      }
      // Guard against a run in which the faults had no effect.
      expect(count('framesLost')).toBeGreaterThan(0);
      expect(count('messagesRepeated')).toBeGreaterThan(0);
    },
  );

  test.each([1, 2, 3])('delivers all frames in order if no fault drops any (%i)', async (seed) => {
    const rng = random(`slow streams ${seed}`);
    const dial = await open(FRAME_FORMAT);
    const client = await dial();
    const sender = new Sender(rng.split('near'));
    const got = new Receiver();
    accepted[0]?.on('data', (chunk: Buffer) => got.push(chunk));
    await disturb(rng, LINK, 80, () => sender.write(client));
    sender.end(client);
    const arrived = (): number => {
      got.read(sender);
      return got.arrived.length;
    };
    await until(
      () => arrived() === sender.kinds.length,
      () => `${arrived()} of ${sender.kinds.length} arrived`,
    );
    expect(got.arrived.map(({ number }) => number)).toEqual(sender.kinds.map((_, i) => i));
  });

  test.each([1, 2, 3])('delivers unframed bytes unchanged (%i)', async (seed) => {
    const rng = random(`bytes ${seed}`);
    const dial = await open(undefined);
    const client = await dial();
    const upstream = accepted[0] as Socket;
    const sides = [
      { from: client, to: upstream, sent: [] as Buffer[], got: [] as Buffer[] },
      { from: upstream, to: client, sent: [] as Buffer[], got: [] as Buffer[] },
    ];
    for (const { to, got } of sides) to.on('data', (chunk: Buffer) => got.push(chunk));
    await disturb(rng, [...LINK, 'partition:links'], 80, () => {
      for (const { from, sent } of sides) {
        const bytes = Buffer.alloc(rng.between(1, 600), rng.below(256));
        sent.push(bytes);
        from.write(bytes);
      }
    });
    for (const { sent, got } of sides) {
      const all = Buffer.concat(sent);
      const size = (): number => got.reduce((sum, bytes) => sum + bytes.length, 0);
      await until(
        () => size() >= all.length,
        () => `${size()} of ${all.length} bytes arrived`,
      );
      expect(Buffer.concat(got).equals(all)).toBe(true);
    }
  });

  test.each([1, 2, 3, 4])(
    'starts each new connection clean, with no data from earlier ones (%i)',
    async (seed) => {
      const rng = random(`reconnects ${seed}`);
      const dial = await open(FRAME_FORMAT);
      for (let round = 0; round < 8; round++) {
        const known = accepted.length;
        const client = await dial();
        expect(client.destroyed).toBe(false);
        const upstream = accepted[known] as Socket;
        const sender = new Sender(rng.split(`round ${round}`));
        const got = new Receiver();
        upstream.on('data', (chunk: Buffer) => got.push(chunk));
        const last = rng.chance(1, 2) ? 10 : 1_000;
        let step = 0;
        await disturb(rng, ALL, 25, () => {
          if (!client.destroyed) sender.write(client);
          if (++step === last) proxy.disconnect([THERE]);
        });
        got.read(sender);
        if (!client.destroyed) {
          sender.end(client);
          await until(
            () => {
              got.read(sender);
              return got.whole;
            },
            () => 'a part of a frame is left',
          );
          client.destroy();
        }
        // Held frames are discarded with their connection, so nothing from this round may arrive in the next.
        await wait(rng.below(20));
        expect(accepted.length).toBe(known + 1);
      }
    },
  );
});
