import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Reader, Writer } from '../../../base/bytes.ts';
import { toDataView } from '../../../base/memory.ts';
import { PROTOCOL_KIND } from '../../../cluster/wire/frames.ts';
import { decodeInPlace, hermesCodec } from './codec.ts';
import { type HermesMessage, ReusableMessage, retainMessage } from './messages.ts';

const head = {
  key: fc.string({ unit: fc.nat(255).map((code) => String.fromCharCode(code)) }),
  epoch: fc.maxSafeNat(),
  ts: fc.record({ v: fc.nat({ max: 2 ** 52 }), c: fc.maxSafeNat(), g: fc.maxSafeNat() }),
};
const value = fc.option(fc.uint8Array({ maxLength: 300 }).map((bytes) => Buffer.from(bytes)));
const cursor = fc.option(head.key);
const range = { start: fc.nat(2 ** 30), end: fc.nat(2 ** 30) };
const group = { epoch: head.epoch, ts: head.ts, serial: fc.nat() };
const writes = fc
  .array(fc.tuple(head.key, head.key), { minLength: 1, maxLength: 30 })
  .map((pairs) => {
    const w = new Writer();
    for (const field of pairs.flat()) w.latin1(field);
    return Buffer.from(w.view());
  });
const claims = fc.array(fc.record({ index: fc.nat(29), since: head.ts }));
const message: fc.Arbitrary<HermesMessage> = fc.oneof(
  fc.record({
    kind: fc.constant('INV' as const),
    ...head,
    rmw: fc.boolean(),
    value,
    re: fc.boolean(),
  }),
  fc.record({ kind: fc.constant('ACK' as const), ...head, sup: fc.boolean() }),
  fc.record({ kind: fc.constant('ACK' as const), ...head, sup: fc.boolean(), claim: head.ts }),
  fc.record({ kind: fc.constantFrom('VAL', 'RELEASE', 'POLL'), ...head }),
  fc.record({ kind: fc.constant('GROUP_INV' as const), ...group, writes }),
  fc.record({ kind: fc.constant('GROUP_ACK' as const), ...group, superseded: fc.nat(), claims }),
  fc.record({ kind: fc.constant('GROUP_VAL' as const), ...group, superseded: fc.nat() }),
  fc.record({
    kind: fc.constant('CHUNK_REQ' as const),
    epoch: head.epoch,
    start: range.start,
    bits: fc.nat(24),
    digests: fc.array(fc.maxSafeNat()),
    lastKey: cursor,
    isPrevious: fc.boolean(),
  }),
  fc.record({
    kind: fc.constant('CHUNK' as const),
    epoch: head.epoch,
    ...range,
    dataEpoch: head.epoch,
    matches: fc.array(fc.record(range)),
    items: fc.array(
      fc.record({
        key: head.key,
        ts: head.ts,
        value,
        rmw: fc.boolean(),
        valid: fc.boolean(),
        lastWriter: fc.record({ id: fc.nat(63), inc: fc.maxSafeNat() }),
      }),
      { maxLength: 5 },
    ),
    groups: fc.array(fc.record({ ts: head.ts, serial: fc.nat(), writes }), { maxLength: 2 }),
    keyRange: fc.option(fc.record({ after: cursor, last: cursor })),
    of: fc.maxSafeNat(),
  }),
);

function encode(m: HermesMessage): { kind: number; bytes: Buffer } {
  const w = new Writer(4);
  const kind = hermesCodec.encode(m, w);
  return { kind, bytes: Buffer.from(w.view()) };
}

test('round-trips every message under the frame kind that corresponds to its name', async () => {
  await fc.assert(
    fc.property(message, (m) => {
      const { kind, bytes } = encode(m);
      expect(hermesCodec.kinds[kind - PROTOCOL_KIND]).toBe(m.kind);
      expect(hermesCodec.decode(kind, new Reader(bytes))).toEqual(m);
    }),
  );
});

test('copies values so that the receive buffer can be reused', () => {
  const ts = { v: 2, c: 0, g: 1 };
  const inv = { kind: 'INV', key: 'k', epoch: 1, ts, rmw: false, re: false } as const;
  const { kind, bytes } = encode({ ...inv, value: Buffer.from('abc') });
  const decoded = hermesCodec.decode(kind, new Reader(bytes));
  bytes.fill(0);
  expect(decoded).toMatchObject({ value: Buffer.from('abc') });
});

test('rejects a truncated message or one with trailing bytes', async () => {
  await fc.assert(
    fc.property(message, fc.nat(), (m, cut) => {
      const { kind, bytes } = encode(m);
      const short = bytes.subarray(0, cut % bytes.length);
      expect(hermesCodec.decode(kind, new Reader(short))).toBeUndefined();
      const long = Buffer.concat([bytes, Buffer.from([0])]);
      expect(hermesCodec.decode(kind, new Reader(long))).toBeUndefined();
    }),
  );
});

test('never throws on random bytes, and re-encodes whatever it decodes identically', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 16, max: 25 }), fc.uint8Array(), (kind, bytes) => {
      const m = hermesCodec.decode(kind, new Reader(bytes));
      if (m === undefined) return;
      expect(hermesCodec.decode(kind, new Reader(encode(m).bytes))).toEqual(m);
    }),
    { numRuns: 2000 },
  );
});

test('rejects unknown flags, unknown kinds and versions beyond the safe integer range', () => {
  const ts = { v: 2, c: 0, g: 1 };
  const inv = encode({ kind: 'INV', key: 'k', epoch: 1, ts, rmw: true, re: true, value: null });
  inv.bytes[inv.bytes.length - 2] = 4;
  expect(hermesCodec.decode(inv.kind, new Reader(inv.bytes))).toBeUndefined();
  expect(hermesCodec.decode(15, new Reader(inv.bytes))).toBeUndefined();
  const large = encode({ kind: 'VAL', key: 'k', epoch: 1, ts: { ...ts, v: 2 ** 52 + 2 } });
  expect(hermesCodec.decode(large.kind, new Reader(large.bytes))).toBeUndefined();
});

test('decodes in place exactly what the codec decodes, unless a number has more than 28 bits', async () => {
  const reused = new ReusableMessage();
  const inPlace = (kind: number, bytes: Buffer): HermesMessage | undefined => {
    const data = toDataView(Buffer.concat([Buffer.of(1), bytes]));
    return decodeInPlace(reused, kind, data, 1, data.byteLength)
      ? retainMessage(reused)
      : undefined;
  };
  const small = fc.oneof(fc.nat(200), fc.nat(2 ** 28 - 1));
  const numbers = fc.record({ epoch: small, ts: fc.record({ v: small, c: small, g: small }) });
  const keyMessage = message.filter(
    (m) => ['INV', 'ACK', 'VAL'].includes(m.kind) && !('claim' in m),
  );
  await fc.assert(
    fc.property(keyMessage, numbers, fc.nat(), fc.nat(255), (large, smaller, at, byte) => {
      const { kind, bytes } = encode({ ...large, ...smaller });
      expect(inPlace(kind, bytes)).toEqual(hermesCodec.decode(kind, new Reader(bytes)));
      const others = [
        encode(large).bytes,
        bytes.subarray(0, at % bytes.length),
        Buffer.concat([bytes, Buffer.of(byte)]),
        Buffer.from(bytes.with(at % bytes.length, byte)),
      ];
      for (const other of others)
        expect([undefined, hermesCodec.decode(kind, new Reader(other))]).toContainEqual(
          inPlace(kind, other),
        );
    }),
    { numRuns: 1000 },
  );
});
