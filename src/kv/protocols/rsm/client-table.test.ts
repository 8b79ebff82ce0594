import { expect, test } from 'vitest';
import { Reader } from '../../../base/bytes.ts';
import { latin1Bytes, latin1Text } from '../../../base/encodings.ts';
import type { Bytes, Result } from '../../../base/operation.ts';
import {
  MAX_UNACKNOWLEDGED,
  type SessionRequest,
  applySessionRequest,
  decodeStoredResult,
  newClientTable,
  toSessionCommand,
} from './client-table.ts';
import { toBytes } from '../../codec/lazy-bytes.ts';
import { newStore, readStore, encodeStore } from './store.ts';

/** Returns a table with one session, whose lease is two seconds, in front of a counter. */
function fixture() {
  const table = newClientTable();
  let count = 0;
  const submit = (request: SessionRequest): Result => {
    const { value } = toSessionCommand(request) as { value: Bytes };
    return applySessionRequest(table, value, () => ({ type: 'integer', value: BigInt(++count) }));
  };
  const open = (): string =>
    latin1Text((submit({ kind: 'open', nonce: 'a', leaseMs: 2_000 }) as { value: Bytes }).value);
  const session = open();
  return {
    table,
    open,
    session,
    count: () => count,
    tick: (from = table.clock) => submit({ kind: 'tick', from }),
    /** Returns the counter's value or the error code. */
    apply(sequence: number, acknowledged = 0): number | string {
      const result = submit({
        kind: 'apply',
        session,
        sequence,
        acknowledged,
        command: latin1Bytes(''),
      });
      if (result.type === 'error') return result.code;
      return Number(
        (decodeStoredResult((result as { value: Bytes }).value) as { value: bigint }).value,
      );
    },
  };
}

test('RS-6: a retry returns the stored result, in any order', () => {
  const { apply } = fixture();
  expect([2, 1, 2, 3, 1].map((sequence) => apply(sequence))).toEqual([1, 2, 1, 3, 2]);
});

test('RS-7: an acknowledged command is rejected, whether or not it was applied', () => {
  const { apply, count } = fixture();
  expect([apply(1), apply(3, 2), apply(1), apply(2), apply(3)]).toEqual([
    1,
    2,
    'UNKNOWN',
    'UNKNOWN',
    2,
  ]);
  expect(count()).toBe(2);
});

test('RS-7: a session stores a bounded number of results', () => {
  const { apply, table, session } = fixture();
  const stored = (): number | undefined => table.sessions.get(session)?.results.size;
  for (let sequence = 1; sequence <= MAX_UNACKNOWLEDGED; sequence++) apply(sequence);
  expect([apply(MAX_UNACKNOWLEDGED + 1), stored()]).toEqual(['ERR', MAX_UNACKNOWLEDGED]);
  expect([apply(1e15, 1e15 - 1), stored()]).toEqual([MAX_UNACKNOWLEDGED + 1, 1]);
});

test('RS-5, RS-8: a command renews the lease, and an expired session never returns', () => {
  const { apply, tick, open, session, count } = fixture();
  for (let round = 0; round < 3; round++) {
    tick();
    tick();
    expect(apply(1)).toBe(1);
  }
  for (let i = 0; i < 3; i++) tick();
  expect(open()).not.toBe(session);
  expect([apply(1), apply(2), count()]).toEqual(['UNKNOWN', 'UNKNOWN', 1]);
});

test('RS-8: ticks that were proposed at the same clock reading count once', () => {
  const { apply, tick } = fixture();
  for (let i = 0; i < 10; i++) tick(0);
  expect(apply(1)).toBe(1);
});

test('an invalid request is rejected', () => {
  const result = applySessionRequest(newClientTable(), Uint8Array.of(9), () =>
    expect.unreachable(),
  );
  expect(result).toMatchObject({ code: 'ERR' });
});

test('a store keeps its table in a snapshot, and its format without one', () => {
  const { apply, tick, table } = fixture();
  tick();
  apply(2, 1);
  const withoutTable = toBytes(encodeStore(newStore()));
  expect([...withoutTable]).toEqual([0, 0, 0]);
  expect(readStore(new Reader(withoutTable))).not.toHaveProperty('clientTable');
  const withTable = toBytes(encodeStore({ ...newStore(), clientTable: table }));
  expect(readStore(new Reader(withTable)).clientTable).toEqual(table);
});
