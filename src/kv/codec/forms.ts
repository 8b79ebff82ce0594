/**
 * Declarative binary codecs, which describe a format once for both writing and reading. Messages that are written for
 * every operation use faster hand-written codecs instead.
 */
import type { Reader, Writer } from '../../base/bytes.ts';
import { readList, readMaybe, writeList, writeMaybe } from './compound.ts';
import { type Random, resumeRandom } from '../../base/random.ts';

export interface Form<T> {
  write(w: Writer, x: T): void;
  read(r: Reader): T;
}

export const UINT: Form<number> = { write: (w, x) => w.uint(x), read: (r) => r.uint() };
export const INT32: Form<number> = { write: (w, x) => w.u32(x >>> 0), read: (r) => r.u32() | 0 };
export const BOOL: Form<boolean> = { write: (w, x) => w.bool(x), read: (r) => r.bool() };
export const LATIN1: Form<string> = { write: (w, x) => w.latin1(x), read: (r) => r.latin1() };

/** Encodes the state of a PRNG. */
export const RANDOM: Form<Random> = {
  write(w, random) {
    for (const word of random.state()) w.u32(word >>> 0);
  },
  read: (r) => resumeRandom([r.u32(), r.u32(), r.u32(), r.u32()]),
};

/** Encodes one of the given strings as its index. */
export function oneOf<W extends string>(...words: readonly [W, ...W[]]): Form<W> {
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
export function struct<T extends object>(fields: { readonly [K in keyof T]: Form<T[K]> }): Form<T> {
  const names = Object.keys(fields) as (keyof T)[];
  const forms = names.map((name) => fields[name]) as Form<T[keyof T]>[];
  return {
    write(w, x) {
      for (let i = 0; i < names.length; i++) forms[i]!.write(w, x[names[i]!]);
    },
    read(r) {
      const x = {} as T;
      for (let i = 0; i < names.length; i++) x[names[i]!] = forms[i]!.read(r);
      return x;
    },
  };
}

/** Encodes a list. Reading fails if it has more than `maxLength` items. */
export function list<T>(item: Form<T>, most = Infinity): Form<T[]> {
  return {
    write: (w, x) => writeList(w, x, item.write),
    read: (r) => readList(r, item.read, most),
  };
}

export function optional<T>(form: Form<T>): Form<T | undefined> {
  return {
    write: (w, x) => writeMaybe(w, x, form.write),
    read: (r) => readMaybe(r, form.read),
  };
}

/** Uses the same encoding as `optional`, for fields that hold null instead of undefined. */
export function nullable<T>(form: Form<T>): Form<T | null> {
  const { write, read } = optional(form);
  return { write: (w, x) => write(w, x ?? undefined), read: (r) => read(r) ?? null };
}

/** Encodes a map sorted by key, so that equal maps have equal bytes. */
export function map<K extends number | string, V>(key: Form<K>, value: Form<V>): Form<Map<K, V>> {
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
    read: (r) => new Map(entries.read(r)),
  };
}

/** Encodes a set in sorted order, so that equal sets have equal bytes. */
export function set<T extends number | string>(item: Form<T>): Form<Set<T>> {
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
