/** What replicas of ABD say to each other, in words and in bytes. */
import { type Form, LATIN1 } from '../../codec/forms.ts';
import type { Bytes, Key } from '../../../base/operation.ts';
import { VALUE, messagesOf, recordsOf } from '../message-codec.ts';
import { showValue } from '../script/operation-words.ts';
import { type Ts, TS, printTs } from './timestamp.ts';

/** A value, and the timestamp of whoever wrote it. */
export interface Held {
  readonly ts: Ts;
  readonly value: Bytes | null;
}

/** Whom an answer is for: request `id` of the life `life` of whoever asked. */
interface Asked {
  readonly life: number;
  readonly id: number;
}

/** What do you hold of this key? `brief`: its timestamp will do. */
export type Get = Asked & { readonly kind: 'GET'; readonly key: Key; readonly brief: boolean };
export type Has = Asked & Held & { readonly kind: 'HAS' };
/** Hold this, unless you hold something newer. */
export type Set = Asked & Held & { readonly kind: 'SET'; readonly key: Key };
export type Ok = Asked & { readonly kind: 'OK' };
export type AbdMessage = Get | Has | Set | Ok;

/** `born`: the first record of a log, so that a node that lost its disk knows. */
export type AbdRecord =
  | { readonly kind: 'born' }
  | (Held & { readonly kind: 'held'; readonly key: Key });

export function showAbdMessage(m: AbdMessage): string {
  switch (m.kind) {
    case 'GET':
      return `GET ${m.key}`;
    case 'HAS':
      return `HAS ${printTs(m.ts)}`;
    case 'SET':
      return `SET ${m.key} ${printTs(m.ts)} =${showValue(m.value)}`;
    case 'OK':
      return 'OK';
  }
}

const GET: Form<Get> = {
  write(w, { life, id, key, brief }) {
    w.uint(life);
    w.uint(id);
    w.latin1(key);
    w.bool(brief);
  },
  read: (r) => ({ kind: 'GET', life: r.uint(), id: r.uint(), key: r.latin1(), brief: r.bool() }),
};

const HAS: Form<Has> = {
  write(w, { life, id, ts, value }) {
    w.uint(life);
    w.uint(id);
    TS.write(w, ts);
    w.maybeBytes(value);
  },
  read(r) {
    const [life, id, ts] = [r.uint(), r.uint(), TS.read(r)];
    return { kind: 'HAS', life, id, ts, value: r.maybeKept() };
  },
};

const SET: Form<Set> = {
  write(w, { life, id, key, ts, value }) {
    w.uint(life);
    w.uint(id);
    w.latin1(key);
    TS.write(w, ts);
    w.maybeBytes(value);
  },
  read(r) {
    const [life, id, key, ts] = [r.uint(), r.uint(), r.latin1(), TS.read(r)];
    return { kind: 'SET', life, id, key, ts, value: r.maybeKept() };
  },
};

const OK: Form<Ok> = {
  write(w, { life, id }) {
    w.uint(life);
    w.uint(id);
  },
  read: (r) => ({ kind: 'OK', life: r.uint(), id: r.uint() }),
};

export const abdMessages = messagesOf<AbdMessage>({ GET, HAS, SET, OK });

export const abdRecords = recordsOf<AbdRecord>({
  born: {},
  held: { key: LATIN1, ts: TS, value: VALUE },
});
