import { scaledTiming } from '../protocol.ts';
import { HERMES_TIMING } from './timing.ts';
import { describe, expect, test } from 'vitest';
import type { NodeRef } from '../../../base/operation.ts';
import { type Config, type Effects } from '../machine.ts';
import { type View, firstView } from '../membership.ts';
import { nextView } from '../next-view.ts';
import { newCore, onMessage, onTimer } from './core.ts';
import { install } from './install.ts';
import { RUN_KEYS } from '../listing.ts';
import type { Chunk, ChunkRequest, HermesMessage } from './messages.ts';
import { peekCore } from './common.ts';
import { type Core, type KeyRecord, getOrCreateRecord } from './state.ts';
import { TRANSFER_TIMER } from './transfer.ts';

const one = firstView([0, 1, 2]);
/** In this view, n3 has restarted and copies from n1 or n2. */
const two = nextView(one, one.full.slice(0, 2), [{ id: 2, inc: 2 }]);

/** A data path that records the messages it sends. */
class RecordingNode {
  readonly core: Core;
  sent: { to: number; message: HermesMessage }[] = [];
  caughtUp = 0;

  readonly ref: NodeRef;

  constructor(ref: NodeRef, ...views: View[]) {
    this.ref = ref;
    const config: Config = {
      self: ref.id,
      members: [0, 1, 2],
      timing: scaledTiming({ timing: HERMES_TIMING }),
      options: {},
      bugs: new Set(),
      seed: undefined,
    };
    this.core = newCore(config, ref.inc);
    this.core.out = {
      send: (to: number, message: HermesMessage) => this.sent.push({ to, message }),
      reply() {},
      setTimer() {},
      cancelTimer() {},
      event() {},
      reborn() {},
    } as unknown as Effects<HermesMessage, never>;
    this.core.hints = { behind() {}, caughtUp: () => this.caughtUp++ };
    for (const view of views) install(this.core, view);
  }

  hold(key: string, v: number, change: Partial<KeyRecord> = {}): void {
    const value = Buffer.from(`${key}@${v}`);
    const ts = { v, c: 0, g: 1 };
    Object.assign(getOrCreateRecord(this.core, key), { ts, value, state: 'V', ...change });
  }

  get(from: RecordingNode, message: HermesMessage): { to: number; message: HermesMessage }[] {
    this.sent = [];
    onMessage(this.core, from.ref, message);
    return this.sent;
  }
}

const source = (...views: View[]): RecordingNode => new RecordingNode({ id: 0, inc: 1 }, ...views);
const other = (...views: View[]): RecordingNode => new RecordingNode({ id: 1, inc: 1 }, ...views);
const joiner = (): RecordingNode => new RecordingNode({ id: 2, inc: 2 }, two);
const request = (n: RecordingNode): ChunkRequest => n.sent.at(-1)?.message as ChunkRequest;

/** Exchanges requests and chunks until the transfer is complete, and returns the chunks. */
function copy(from: RecordingNode, to: RecordingNode): Chunk[] {
  const chunks: Chunk[] = [];
  while (to.caughtUp === 0 && chunks.length < 100) {
    const [response] = from.get(to, request(to));
    const chunk = response?.message as Chunk;
    chunks.push(chunk);
    to.get(from, chunk);
  }
  return chunks;
}

describe('state transfer', () => {
  test('copies all keys in byte order, with a limited number per chunk', () => {
    const s = source(one, two);
    const names = Array.from({ length: 1200 }, (_, i) => `k${(i * 7919) % 1200}`);
    for (const name of names) s.hold(name, 2);
    const x = joiner();
    const chunks = copy(s, x);
    expect(chunks.map(({ items }) => items.length)).toEqual([512, 512, 176]);
    expect(chunks.map(({ done, of }) => [done, of])).toEqual([
      [false, 1200],
      [false, 1200],
      [true, 1200],
    ]);
    const keys = chunks.flatMap(({ items }) => items.map(({ key }) => key));
    expect(keys).toEqual(keys.toSorted((a, b) => (a < b ? -1 : 1)));
    expect(x.core.keys.size).toBe(1200);
    expect(x.core.transfer).toMatchObject({ done: true, keys: 1200, of: 1200 });
  });

  test('sorts a large key set incrementally across requests', () => {
    const s = source(one, two);
    const count = 2 * RUN_KEYS + 10;
    for (let i = 0; i < count; i++) s.hold(`k${(i * 7919) % count}`, 2);
    const x = joiner();
    const chunks = copy(s, x);
    const empty = { items: [], cursor: null, next: null, done: false, of: count };
    expect(chunks.slice(0, 2)).toMatchObject([empty, empty]);
    expect(chunks[2]?.items.length).toBe(512);
    expect(x.core.keys.size).toBe(count);
    expect(x.core.transfer).toMatchObject({ done: true, keys: count });
  });

  test('limits the size of a chunk in bytes', () => {
    const s = source(one, two);
    const value = new Uint8Array(100 * 1024);
    for (let i = 0; i < 8; i++) s.hold(`k${i}`, 2, { value });
    expect(copy(s, joiner()).map(({ items }) => items.length)).toEqual([2, 2, 2, 2]);
  });

  test('completes with a single chunk when the source is empty', () => {
    const chunks = copy(source(one, two), joiner());
    expect(chunks).toMatchObject([{ items: [], next: null, done: true }]);
  });

  test('copies tombstones and flags but skips unwritten keys', () => {
    const s = source(one, two);
    s.hold('deleted', 4, { value: null });
    s.hold('rmw', 3, { rmw: true, state: 'I' });
    getOrCreateRecord(s.core, 'asked');
    const x = joiner();
    expect(copy(s, x).flatMap(({ items }) => items.map(({ key }) => key))).toEqual([
      'deleted',
      'rmw',
    ]);
    expect(x.core.keys.get('deleted')).toMatchObject({ value: null, ts: { v: 4 }, state: 'V' });
    expect(x.core.keys.get('rmw')).toMatchObject({ rmw: true, state: 'I' });
    expect(peekCore(x.core, 'asked').state).toBe('I');
  });

  test('keeps a newer concurrent INV, and validates it on a chunk with the same timestamp', () => {
    const s = source(one, two);
    for (const key of ['newer', 'same', 'same-invalid', 'older']) s.hold(key, 4);
    s.hold('same-invalid', 4, { state: 'I' });
    const x = joiner();
    x.hold('newer', 6, { state: 'I' });
    x.hold('same', 4, { state: 'I' });
    x.hold('same-invalid', 4, { state: 'I' });
    x.hold('older', 2, { state: 'I' });
    copy(s, x);
    const states = ['newer', 'same', 'same-invalid', 'older'].map((key) => peekCore(x.core, key));
    expect(states.map(({ ts, state }) => `${state} ${ts}`)).toEqual([
      'I 6.0',
      'V 4.0',
      'I 4.0',
      'V 4.0',
    ]);
  });

  test('resumes from the next source after a timeout', () => {
    const s = source(one, two);
    const t = other(one, two);
    for (let i = 0; i < 600; i++) for (const n of [s, t]) n.hold(`k${1000 + i}`, 2);
    const x = joiner();
    expect(x.sent).toMatchObject([{ to: 0, message: { cursor: null } }]);
    x.get(s, s.get(x, request(x))[0]!.message);
    expect(x.sent).toMatchObject([{ to: 0, message: { cursor: 'k1511' } }]);
    x.sent = [];
    onTimer(x.core, TRANSFER_TIMER);
    expect(x.sent).toMatchObject([{ to: 1, message: { cursor: 'k1511' } }]);
    expect(copy(t, x).map(({ items }) => items.length)).toEqual([88]);
    expect(x.core.keys.size).toBe(600);
  });

  test('ignores late and duplicate chunks and chunks from another epoch', () => {
    const s = source(one, two);
    for (let i = 0; i < 600; i++) s.hold(`k${i}`, 2);
    const x = joiner();
    const first = s.get(x, request(x))[0]!.message as Chunk;
    x.get(s, { ...first, epoch: 1 });
    expect(x.core.keys.size).toBe(0);
    const [message] = x.get(s, first);
    expect(x.get(s, first)).toEqual([]);
    const last = s.get(x, message?.message as ChunkRequest)[0]!.message as Chunk;
    x.get(s, last);
    expect(x.core.keys.size).toBe(600);
    expect(x.get(s, last)).toEqual([]);
    expect(x.caughtUp).toBe(1);
    onTimer(x.core, TRANSFER_TIMER);
    expect(x.sent).toEqual([]);
  });

  test('serves chunks only as a full member in an epoch that includes the joiner (R-7.1)', () => {
    const x = joiner();
    expect(source(one).get(x, request(x))).toEqual([]);
    const three = nextView(two, two.full, [...two.shadow, { id: 3, inc: 1 }]);
    const shadow = new RecordingNode({ id: 3, inc: 1 }, three);
    install(x.core, three);
    expect(shadow.get(x, request(x))).toEqual([]);
  });

  test('keeps its progress across a view change, and stops copying after promotion', () => {
    const s = source(one, two);
    for (let i = 0; i < 600; i++) s.hold(`k${i}`, 2);
    const x = joiner();
    x.get(s, s.get(x, request(x))[0]!.message);
    const three = nextView(two, [{ id: 0, inc: 1 }], two.shadow);
    for (const n of [s, x]) install(n.core, three);
    expect(request(x)).toMatchObject({ epoch: 3, cursor: x.core.transfer?.cursor });
    expect(copy(s, x).length).toBe(1);
    const four = nextView(three, [...three.full, ...three.shadow]);
    for (const n of [s, x]) install(n.core, four);
    expect(x.core.transfer).toBeUndefined();
    x.sent = [];
    onTimer(x.core, TRANSFER_TIMER);
    const late: Chunk = {
      kind: 'CHUNK',
      epoch: 4,
      cursor: null,
      items: [],
      next: null,
      done: true,
      of: 0,
    };
    expect(x.get(s, late)).toEqual([]);
  });
});
