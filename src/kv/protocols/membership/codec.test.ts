import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { Reader, Writer } from '../../../base/bytes.ts';
import type { View } from '../membership.ts';
import {
  type AcceptorRecord,
  FIRST_MEMBERSHIP_KIND,
  MESSAGE,
  acceptorRecords,
  membershipMessages,
} from './codec.ts';
import { type MembershipMessage, SWEEP_PHASES, formatMembershipMessage } from './messages.ts';

const n = fc.nat(2 ** 31);
const id = fc.nat(63);
const ref = fc.record({ id, inc: n });
const refs = fc.array(ref, { maxLength: 5 });
const table = (values: fc.Arbitrary<number>) =>
  fc.dictionary(id.map(String), values, { maxKeys: 5 }) as fc.Arbitrary<Record<number, number>>;
const view: fc.Arbitrary<View> = fc
  .tuple(
    fc.record(
      { epoch: n, full: refs, shadow: refs, gen: table(n.map((x) => x + 1)), maxInc: table(n) },
      { noNullPrototype: true },
    ),
    fc.subarray([0, 1, 5, 63]),
  )
  .map(([fields, ids]) => {
    const evicted = ids.filter((one) => !(one in fields.gen));
    return evicted.length === 0 ? fields : { ...fields, evicted };
  });
const ballot = fc.record({ round: n, id, inc: n });
const accepted = fc.option(fc.record({ ballot, value: view }));
const slot = n;
const flag = fc.boolean();
const kind = <K extends string>(name: K) => fc.constant(name);
const messages: readonly fc.Arbitrary<MembershipMessage>[] = [
  fc.uniqueArray(id, { minLength: 1, maxLength: 30 }).chain((hears) =>
    fc.record(
      {
        kind: kind('HB'),
        seq: n,
        epoch: n,
        hears: fc.constant(hears),
        // A node that hears only itself has no impaired link.
        impaired: fc.subarray(hears.length > 1 ? hears : []),
        log: fc.constantFrom('durable', 'offered'),
        join: flag,
        caughtUp: flag,
        leaving: flag,
      },
      {
        requiredKeys: ['kind', 'seq', 'epoch', 'hears', 'impaired', 'join', 'caughtUp', 'leaving'],
      },
    ),
  ),
  fc.record({ kind: kind('HB_ACK'), to: ref, seq: n, grant: flag, leaseUs: n }),
  fc.record({ kind: kind('PREPARE'), slot, ballot }),
  fc.record({ kind: kind('PROMISE'), slot, ballot, accepted }),
  fc.record({ kind: kind('ACCEPT'), slot, ballot, view }),
  fc.record({ kind: kind('ACCEPTED'), slot, ballot }),
  fc.record({ kind: kind('HOLD'), slot, ballot, leftUs: n }),
  fc.record({
    kind: kind('NACK'),
    slot,
    ballot,
    why: fc.constantFrom('ballot', 'behind', 'invalid'),
    promised: ballot,
  }),
  fc.record({ kind: kind('DECIDE'), view }),
  fc.record(
    { kind: kind('VIEW_REQ'), epoch: n, sweep: fc.constantFrom(...SWEEP_PHASES) },
    { requiredKeys: ['kind', 'epoch'] },
  ),
  fc.record({ kind: kind('RELINQUISH') }),
];
const message = fc.oneof(...messages);
const { kinds, encode, decode } = membershipMessages;

/** Normalizes prototypes, because fast-check generates some objects without one. */
const plain = <T>(x: T): T => structuredClone(x);

describe('messages', () => {
  test('round-trips every kind, also when embedded in a larger structure', async () => {
    expect(messages.length).toBe(kinds.length);
    await fc.assert(
      fc.property(message, (m) => {
        const w = new Writer();
        const number = encode(m, w);
        expect(kinds[number - FIRST_MEMBERSHIP_KIND]).toBe(m.kind);
        expect(decode(number, new Reader(w.view()))).toEqual(plain(m));
        const inside = new Writer();
        MESSAGE.write(inside, m);
        const r = new Reader(inside.view());
        expect(MESSAGE.read(r)).toEqual(plain(m));
        expect(r.done()).toBe(true);
      }),
      { numRuns: 500 },
    );
  });

  test('rejects a truncated message or one with trailing bytes', async () => {
    await fc.assert(
      fc.property(message, fc.nat(), (m, at) => {
        const w = new Writer();
        const number = encode(m, w);
        const bytes = Uint8Array.from(w.view());
        const longer = Uint8Array.from([...bytes, 0]);
        expect(decode(number, new Reader(longer))).toBeUndefined();
        if (bytes.length === 0) return;
        const shorter = bytes.subarray(0, at % bytes.length);
        expect(decode(number, new Reader(shorter))).toBeUndefined();
      }),
    );
  });

  test('never throws on random bytes', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 32, max: 52 }),
        fc.uint8Array({ maxLength: 60 }),
        (number, bytes) => {
          const decoded = decode(number, new Reader(bytes));
          if (decoded !== undefined) expect(kinds).toContain(decoded.kind);
          MESSAGE.read(new Reader(bytes));
        },
      ),
      { numRuns: 2000 },
    );
  });

  test.each<[string, (w: Writer) => void]>([
    ['an id that is out of range', (w) => [1, 1, 1, 64, 0].forEach((x) => w.uint(x))],
    ['unknown flags', (w) => [1, 1, 0, 8].forEach((x) => w.uint(x))],
    ['too many ids', (w) => [1, 1, 65].forEach((x) => w.uint(x))],
  ])('rejects a heartbeat with %s', (_, write) => {
    const w = new Writer();
    write(w);
    expect(decode(FIRST_MEMBERSHIP_KIND, new Reader(w.view()))).toBeUndefined();
  });

  test('rejects an unknown NACK reason', () => {
    const w = new Writer();
    [1, 1, 1, 1, 7, 1, 1, 1].forEach((x) => w.uint(x));
    const nack = FIRST_MEMBERSHIP_KIND + kinds.indexOf('NACK');
    expect(decode(nack, new Reader(w.view()))).toBeUndefined();
  });

  test('formats every kind of message', async () => {
    await fc.assert(
      fc.property(message, (m) => {
        expect(formatMembershipMessage(m)).toMatch(new RegExp(`^${m.kind}`));
        expect(formatMembershipMessage(m)).not.toMatch(/undefined|\n/);
      }),
    );
  });
});

describe('records', () => {
  const record: fc.Arbitrary<AcceptorRecord> = fc.record({
    votes: flag,
    acceptors: fc.array(fc.nat({ max: 63 }), { maxLength: 7 }),
    chosen: view,
    promised: ballot,
    accepted,
    left: flag,
  });

  test('round-trips records and rejects truncated ones', async () => {
    await fc.assert(
      fc.property(record, fc.nat(), (one, at) => {
        const w = new Writer();
        acceptorRecords.encode(one, w);
        const bytes = Uint8Array.from(w.view());
        expect(acceptorRecords.decode(new Reader(bytes))).toEqual(plain(one));
        expect(
          acceptorRecords.decode(new Reader(bytes.subarray(0, at % bytes.length))),
        ).toBeUndefined();
      }),
    );
  });
});
