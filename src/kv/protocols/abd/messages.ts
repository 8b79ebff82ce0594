/** The messages and log records of ABD, with their text and binary formats. */
import { type Codec, LATIN1 } from '../../codec/codecs.ts';
import type { Bytes, Key } from '../../../base/operation.ts';
import { type CodecsByKind, VALUE, messageCodec, recordCodec } from '../message-codec.ts';
import { formatValue } from '../script/operation-syntax.ts';
import { type Ts, TS, formatTs } from './timestamp.ts';

/** A value and the timestamp of the write that produced it. */
export interface TimestampedValue {
  readonly ts: Ts;
  readonly value: Bytes | null;
}

/** Identifies an operation by its request `id` and its coordinator's incarnation number, which is stored in `life`. */
interface RoundId {
  readonly life: number;
  readonly id: number;
}

/** Queries a replica's version of a key. If `brief` is set, only the timestamp is needed. */
export type Get = RoundId & {
  readonly kind: 'GET';
  readonly key: Key;
  readonly brief: boolean;
  /** In Gryff, the newest version that a reader knows of, which the replica stores before it responds. */
  readonly known?: TimestampedValue;
};
export type Has = RoundId & TimestampedValue & { readonly kind: 'HAS' };
/** A request that a replica store this version unless it already has a newer one. */
export type Set = RoundId & TimestampedValue & { readonly kind: 'SET'; readonly key: Key };
export type Ok = RoundId & { readonly kind: 'OK' };
export type AbdMessage = Get | Has | Set | Ok;

/**
 * A record in an ABD replica's log. Every log starts with an initialization record (`born`), so an empty log reveals a
 * lost disk.
 */
export type AbdRecord =
  | { readonly kind: 'born' }
  | (TimestampedValue & { readonly kind: 'held'; readonly key: Key });

export function formatAbdMessage(m: AbdMessage): string {
  switch (m.kind) {
    case 'GET':
      return `GET ${m.key}${m.known === undefined ? '' : ` ${formatTs(m.known.ts)}`}`;
    case 'HAS':
      return `HAS ${formatTs(m.ts)}`;
    case 'SET':
      return `SET ${m.key} ${formatTs(m.ts)} =${formatValue(m.value)}`;
    case 'OK':
      return 'OK';
  }
}

const GET: Codec<Get> = {
  write(w, { life, id, key, brief }) {
    w.uint(life);
    w.uint(id);
    w.latin1(key);
    w.bool(brief);
  },
  read: (r) => ({ kind: 'GET', life: r.uint(), id: r.uint(), key: r.latin1(), brief: r.bool() }),
};

const hasCodec = (stamp: Codec<Ts>): Codec<Has> => ({
  write(w, { life, id, ts, value }) {
    w.uint(life);
    w.uint(id);
    stamp.write(w, ts);
    w.maybeBytes(value);
  },
  read(r) {
    const life = r.uint();
    const id = r.uint();
    const ts = stamp.read(r);
    return { kind: 'HAS', life, id, ts, value: r.maybeCopiedBytes() };
  },
});

const setCodec = (stamp: Codec<Ts>): Codec<Set> => ({
  write(w, { life, id, key, ts, value }) {
    w.uint(life);
    w.uint(id);
    w.latin1(key);
    stamp.write(w, ts);
    w.maybeBytes(value);
  },
  read(r) {
    const life = r.uint();
    const id = r.uint();
    const key = r.latin1();
    const ts = stamp.read(r);
    return { kind: 'SET', life, id, key, ts, value: r.maybeCopiedBytes() };
  },
});

const OK: Codec<Ok> = {
  write(w, { life, id }) {
    w.uint(life);
    w.uint(id);
  },
  read: (r) => ({ kind: 'OK', life: r.uint(), id: r.uint() }),
};

/** Returns the formats of the messages, given that of a timestamp. */
export function abdMessageCodecs(stamp: Codec<Ts>) {
  return { GET, HAS: hasCodec(stamp), SET: setCodec(stamp), OK } satisfies CodecsByKind<AbdMessage>;
}

/** Returns the formats of the log records, given that of a timestamp. */
export function abdRecordCodecs(stamp: Codec<Ts>): CodecsByKind<AbdRecord> {
  return { born: {}, held: { key: LATIN1, ts: stamp, value: VALUE } };
}

export const abdMessages = messageCodec<AbdMessage>(abdMessageCodecs(TS));
export const abdRecords = recordCodec<AbdRecord>(abdRecordCodecs(TS));
