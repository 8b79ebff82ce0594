/**
 * Declarative binary codecs, which describe a format once for both writing and reading. Messages that are written for
 * every operation use faster hand-written codecs instead.
 */
import type { Reader, Writer } from '../../base/bytes.ts';
import { readList, readMaybe, writeList, writeMaybe } from './compound.ts';
import { type Random, resumeRandom } from '../../base/random.ts';

export interface Codec<T> {
  write(w: Writer, x: T): void;
  read(r: Reader): T;
}

export const UINT: Codec<number> = { write: (w, x) => w.uint(x), read: (r) => r.uint() };
export const INT32: Codec<number> = { write: (w, x) => w.u32(x >>> 0), read: (r) => r.u32() | 0 };
export const BOOL: Codec<boolean> = { write: (w, x) => w.bool(x), read: (r) => r.bool() };
export const LATIN1: Codec<string> = { write: (w, x) => w.latin1(x), read: (r) => r.latin1() };

/** Encodes the state of a PRNG. */
export const RANDOM: Codec<Random> = {
  write(w, random) {
    for (const word of random.state()) w.u32(word >>> 0);
  },
  read: (r) => resumeRandom([r.u32(), r.u32(), r.u32(), r.u32()]),
};

/** Encodes one of the given strings as its index. */
export function oneOf<W extends string>(...words: readonly [W, ...W[]]): Codec<W> {
  return {
    write: (w, x) => w.u8(words.indexOf(x)),
    read(r) {
      const word = words[r.u8()];
      if (word === undefined) r.failed = true;
      return word ?? words[0];
    },
  };
}

/** Encodes an object as its fields, in the order given. */
export function struct<T extends object>(fields: {
  readonly [K in keyof T]: Codec<T[K]>;
}): Codec<T> {
  const names = Object.keys(fields) as (keyof T)[];
  const codecs = names.map((name) => fields[name]) as Codec<T[keyof T]>[];
  return {
    write(w, x) {
      for (let i = 0; i < names.length; i++) codecs[i]!.write(w, x[names[i]!]);
    },
    read(r) {
      const x = {} as T;
      for (let i = 0; i < names.length; i++) x[names[i]!] = codecs[i]!.read(r);
      return x;
    },
  };
}

/** Encodes a list. Reading fails if it has more than `maxLength` items. */
export function list<T>(item: Codec<T>, maxLength = Infinity): Codec<T[]> {
  return {
    write: (w, x) => writeList(w, x, item.write),
    read: (r) => readList(r, item.read, maxLength),
  };
}

export function optional<T>(codec: Codec<T>): Codec<T | undefined> {
  return {
    write: (w, x) => writeMaybe(w, x, codec.write),
    read: (r) => readMaybe(r, codec.read),
  };
}

/** Encodes a value that may be null, in the same format as `optional`. */
export function nullable<T>(codec: Codec<T>): Codec<T | null> {
  const { write, read } = optional(codec);
  return { write: (w, x) => write(w, x ?? undefined), read: (r) => read(r) ?? null };
}

/** Encodes a map sorted by key, so that equal maps have equal bytes. */
export function map<K extends number | string, V>(
  key: Codec<K>,
  value: Codec<V>,
): Codec<Map<K, V>> {
  return mapLike(key, value, (entries) => new Map(entries));
}

/** Encodes any collection of entries in the format of `map`. `create` builds it from the decoded entries. */
export function mapLike<K extends number | string, V, M extends Iterable<[K, V]>>(
  key: Codec<K>,
  value: Codec<V>,
  create: (entries: [K, V][]) => M,
): Codec<M> {
  const entries = list<[K, V]>({
    write(w, [k, v]) {
      key.write(w, k);
      value.write(w, v);
    },
    read: (r) => [key.read(r), value.read(r)],
  });
  return {
    write: (w, x) =>
      entries.write(
        w,
        [...x].toSorted(([a], [b]) => (a < b ? -1 : 1)),
      ),
    read: (r) => create(entries.read(r)),
  };
}

/** Encodes a set in sorted order, so that equal sets have equal bytes. */
export function set<T extends number | string>(item: Codec<T>): Codec<Set<T>> {
  const items = list(item);
  return {
    write: (w, x) =>
      items.write(
        w,
        [...x].toSorted((a, b) => (a < b ? -1 : 1)),
      ),
    read: (r) => new Set(items.read(r)),
  };
}
