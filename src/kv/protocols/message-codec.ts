/** Builds codecs for messages and records from one binary format per kind. */
import { Reader, Writer } from '../../base/bytes.ts';
import { readCommand, readResult, writeCommand, writeResult } from '../codec/command-codec.ts';
import { readWhole } from '../codec/compound.ts';
import { type Codec, struct } from '../codec/codecs.ts';
import type { Bytes, Command, Result } from '../../base/operation.ts';
import type { MessageCodec, RecordCodec } from './protocol.ts';

type Tagged = { readonly kind: string };
type OfKind<M extends Tagged, K> = M extends unknown ? (K extends M['kind'] ? M : never) : never;

/** The format of one kind of message: its fields in order, or a hand-written codec if it is on the hot path. */
type Content<M> = Codec<M> | { readonly [F in Exclude<keyof M, 'kind'>]: Codec<M[F]> };

/** The format of each kind of message. Kinds are numbered in declaration order, which must never change. */
export type CodecsByKind<M extends Tagged> = { readonly [K in M['kind']]: Content<OfKind<M, K>> };

/** The first frame type for protocol messages. Lower numbers are reserved for the link layer. */
export const FIRST_FRAME = 16;

/**
 * Builds a message codec from the format of each kind of message. Frame types are numbered consecutively from `first`,
 * apart from those that are `retired`, in ascending order.
 */
export function messageCodec<M extends Tagged>(
  codecs: CodecsByKind<M>,
  first = FIRST_FRAME,
  retired: readonly number[] = [],
): MessageCodec<M> {
  const { kinds, write, read } = byKind<M>(codecs);
  const names = [...kinds];
  for (const frame of retired) names.splice(frame - first, 0, 'unused');
  const offsets = kinds.map((kind) => names.indexOf(kind));
  return {
    kinds: names,
    encode: (m, w) => first + (offsets[write(w, m)] as number),
    decode: (frame, r) => readWhole(r, () => read(r, offsets.indexOf(frame - first))),
  };
}

/** Builds a codec for log records, like `messageCodec` does for messages. */
export function recordCodec<R extends Tagged>(codecs: CodecsByKind<R>): RecordCodec<R> {
  const { kinds, write, read } = byKind<R>(codecs);
  return {
    encode(record, w) {
      w.u8(kinds.indexOf(record.kind));
      write(w, record);
    },
    decode: (r) => readWhole(r, () => read(r, r.u8())),
  };
}

/** Embeds a message in a larger structure, as its frame kind and its payload. */
export function framedCodec<M>(messages: MessageCodec<M>): Codec<M> {
  return {
    write(w, message) {
      const payload = new Writer(256);
      w.u8(messages.encode(message, payload));
      w.bytes(payload.view());
    },
    read(r) {
      const frame = r.u8();
      const payload = r.bytes();
      const message = messages.decode(frame, new Reader(payload));
      if (message === undefined) r.failed = true;
      return message as M;
    },
  };
}

export function byKind<M extends Tagged>(contents: CodecsByKind<M>) {
  const kinds = Object.keys(contents);
  const codecs = kinds.map((kind) => toCodec<M>(kind, contents[kind as M['kind']]));
  return {
    kinds,
    /** Writes the message's fields and returns the index of its kind. */
    write(w: Writer, m: M): number {
      const number = kinds.indexOf(m.kind);
      codecs[number]!.write(w, m);
      return number;
    },
    /** Reads a message of the kind with the given index, or returns undefined if there is no such kind. */
    read: (r: Reader, number: number): M | undefined => codecs[number]?.read(r),
  };
}

function toCodec<M extends Tagged>(kind: string, content: object): Codec<M> {
  if ('read' in content) return content as Codec<M>;
  return struct({
    kind: { write() {}, read: () => kind },
    ...content,
  }) as Codec<Tagged> as Codec<M>;
}

export const BYTES: Codec<Bytes> = { write: (w, x) => w.bytes(x), read: (r) => r.copiedBytes() };
/** Encodes the value of a key, where null means that the key is absent. */
export const VALUE: Codec<Bytes | null> = {
  write: (w, x) => w.maybeBytes(x),
  read: (r) => r.maybeCopiedBytes(),
};

export const COMMAND: Codec<Command> = { write: writeCommand, read: readCommand };
export const RESULT: Codec<Result> = { write: writeResult, read: readResult };

/**
 * The highest valid version number. Higher ones are rejected because incrementing them could exceed the safe integer
 * range.
 */
const MAX_VERSION = 2 ** 52;

/** Encodes a version number, which increases with every update of a key. */
export const VERSION: Codec<number> = {
  write: (w, x) => w.uint(x),
  read(r) {
    const version = r.uint();
    if (version > MAX_VERSION) r.failed = true;
    return version;
  },
};
