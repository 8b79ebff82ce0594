import { expect, test } from 'vitest';
import { Reader, Writer } from '../../../base/bytes.ts';
import { HERMES_BUGS } from './bugs.ts';
import { MEMBERSHIP_BUGS } from './membership-bugs.ts';
import { testConformance } from '../protocol.case.ts';
import { hermes } from './hermes.ts';

const { messages, records } = hermes;

test('encodes data path and membership messages with one codec', () => {
  const inv = { kind: 'VAL', key: 'k', epoch: 3, ts: { v: 1, c: 2, g: 3 } } as const;
  const request = { kind: 'VIEW_REQ', epoch: 7 } as const;
  for (const message of [inv, request]) {
    const w = new Writer();
    const kind = messages.encode(message, w);
    expect(messages.kinds[kind - 16]).toBe(message.kind);
    expect(messages.decode(kind, new Reader(w.view()))).toEqual(message);
    expect(hermes.show(message)).toContain(message.kind);
  }
  expect(messages.decode(31, new Reader(new Uint8Array(9)))).toBeUndefined();
  expect(messages.decode(200, new Reader(new Uint8Array(9)))).toBeUndefined();
});

test('round-trips log records', () => {
  const record = {
    votes: true,
    acceptors: [0, 1, 2],
    chosen: { epoch: 0, full: [], shadow: [], gen: {}, maxInc: {} },
    promised: { round: 1, id: 2, inc: 3 },
    accepted: null,
    left: false,
  };
  const w = new Writer();
  records.encode(record, w);
  expect(records.decode(new Reader(w.view()))).toEqual(record);
});

test('supports the admin commands JOIN and LEAVE', () => {
  expect(hermes.admin?.(['JOIN'])).toEqual({ f: 'join' });
  expect(hermes.admin?.(['LEAVE'])).toEqual({ f: 'leave' });
  expect(hermes.admin?.(['leave'])).toEqual({ f: 'leave' });
  expect(hermes.admin?.(['LEAVE', 'now'])).toBeUndefined();
  expect(hermes.admin?.(['DANCE'])).toBeUndefined();
  expect(hermes.admin?.([])).toBeUndefined();
});

test('lists each data path bug and membership bug once', () => {
  const names = hermes.bugs.map(({ name }) => name);
  expect(names.length).toBe(HERMES_BUGS.length + MEMBERSHIP_BUGS.length);
  expect(new Set(names).size).toBe(names.length);
  expect(new Set(hermes.bugs.map(({ id }) => id)).size).toBe(names.length);
});

// Views, leases and state transfer have their own simulation tests, which also cover the injectable bugs.
testConformance(hermes, { seeds: 100, bugs: false });
