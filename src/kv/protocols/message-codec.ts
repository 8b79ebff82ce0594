/** Codecs of messages and records that are made of one binary form for each kind. */
import type { Reader, Writer } from '../../base/bytes.ts';
import { readCommand, readResult, writeCommand, writeResult } from '../codec/command-codec.ts';
import { readWhole } from '../codec/compound.ts';
import { type Form, struct } from '../codec/forms.ts';
import type { Bytes, Command, Result } from '../../base/operation.ts';
import type { MessageCodec, RecordCodec } from './protocol.ts';

type Kinded = { readonly kind: string };
type OfKind<M extends Kinded, K> = M extends unknown ? (K extends M['kind'] ? M : never) : never;

/**
 * What stands behind a kind: its fields in their order, or a form of the whole message, made by hand where it is written
 * for every operation.
 */
type Content<M> = Form<M> | { readonly [F in Exclude<keyof M, 'kind'>]: Form<M[F]> };

/** Kinds are numbered in this order, which never changes. */
export type Forms<M extends Kinded> = { readonly [K in M['kind']]: Content<OfKind<M, K>> };

/** Kinds of frames below this one are those of the link. */
export const FIRST_FRAME = 16;

/** @param first kind of frame of the first kind */
export function messagesOf<M extends Kinded>(
  forms: Forms<M>,
  first = FIRST_FRAME,
): MessageCodec<M> {
  const { kinds, write, read } = byKind<M>(forms);
  return {
    kinds,
    encode: (m, w) => first + write(w, m),
    decode: (frame, r) => readWhole(r, () => read(r, frame - first)),
  };
}

/** As `messagesOf`, for what stands on disk. */
export function recordsOf<R extends Kinded>(forms: Forms<R>): RecordCodec<R> {
  const { kinds, write, read } = byKind<R>(forms);
  return {
    encode(record, w) {
      w.u8(kinds.indexOf(record.kind));
      write(w, record);
    },
    decode: (r) => readWhole(r, () => read(r, r.u8())),
  };
}

export function byKind<M extends Kinded>(contents: Forms<M>) {
  const kinds = Object.keys(contents);
  const forms = kinds.map((kind) => formOf<M>(kind, contents[kind as M['kind']]));
  return {
    kinds,
    /** Returns the number of the kind. */
    write(w: Writer, m: M): number {
      const number = kinds.indexOf(m.kind);
      forms[number]!.write(w, m);
      return number;
    },
    /** Undefined: there is no such kind. */
    read: (r: Reader, number: number): M | undefined => forms[number]?.read(r),
  };
}

function formOf<M extends Kinded>(kind: string, content: object): Form<M> {
  if ('read' in content) return content as Form<M>;
  return struct({ kind: { write() {}, read: () => kind }, ...content }) as Form<Kinded> as Form<M>;
}

export const BYTES: Form<Bytes> = { write: (w, x) => w.bytes(x), read: (r) => r.kept() };
/** Of a key; null: it is absent. */
export const VALUE: Form<Bytes | null> = {
  write: (w, x) => w.maybeBytes(x),
  read: (r) => r.maybeKept(),
};

export const COMMAND: Form<Command> = { write: writeCommand, read: readCommand };
export const RESULT: Form<Result> = { write: writeResult, read: readResult };

/** Numbers above this are no versions: adding to them would leave the exact integers. */
const MAX_VERSION = 2 ** 52;

/** A number that grows with every update of a key. */
export const VERSION: Form<number> = {
  write: (w, x) => w.uint(x),
  read(r) {
    const version = r.uint();
    if (version > MAX_VERSION) r.failed = true;
    return version;
  },
};
