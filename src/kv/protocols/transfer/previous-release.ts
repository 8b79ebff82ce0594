/**
 * Lets a replica copy the data from one of the build fb6e737 during a rolling upgrade. That build has no digests, and sends
 * all keys in byte order. It cannot copy from this one.
 */
import type { Reader } from '../../../base/bytes.ts';
import type { Key } from '../../../base/operation.ts';
import { readWhole } from '../../codec/compound.ts';
import type { MessageCodec } from '../protocol.ts';
import { type Chunk, type ChunkRequest, KEY_OR_NULL } from './messages.ts';
import { POSITIONS } from './row-hash.ts';

export interface PreviousChunk<I, G> {
  readonly epoch: number;
  readonly cursor: Key | null;
  readonly next: Key | null;
  readonly done: boolean;
  readonly of: number;
  readonly items: readonly I[];
  readonly groups?: readonly G[];
}

/** Adds the frames of that build to a codec. `chunkReaders` has the format of each kind of frame that carries keys. */
export function withPreviousTransfer<M extends { readonly kind: string }, I, G>(
  codec: MessageCodec<M>,
  requestFrame: number,
  chunkReaders: Readonly<Record<number, (r: Reader) => PreviousChunk<I, G>>>,
): MessageCodec<M> {
  return {
    ...codec,
    decode(frame, r) {
      if (frame === requestFrame) return readWhole(r, readRequest) as M | undefined;
      const read = chunkReaders[frame];
      if (read === undefined) return codec.decode(frame, r);
      return readWhole(r, () => toChunk(read(r))) as M | undefined;
    },
    encodeForPrevious(m, w) {
      if (m.kind === 'CHUNK') return undefined;
      if (m.kind !== 'CHUNK_REQ') return codec.encode(m, w);
      const { epoch, lastKey } = m as M & ChunkRequest;
      w.uint(epoch);
      KEY_OR_NULL.write(w, lastKey);
      return requestFrame;
    },
  };
}

function readRequest(r: Reader): ChunkRequest {
  const epoch = r.uint();
  const lastKey = KEY_OR_NULL.read(r);
  return { kind: 'CHUNK_REQ', epoch, start: 0, bits: 0, digests: [], lastKey, isPrevious: true };
}

function toChunk<I, G>(chunk: PreviousChunk<I, G>): Chunk<I, G> {
  const { epoch, cursor, next, done, of, items, groups = [] } = chunk;
  return {
    kind: 'CHUNK',
    epoch,
    start: 0,
    end: done ? POSITIONS : 0,
    dataEpoch: epoch,
    matches: [],
    items,
    groups,
    of,
    keyRange: { after: cursor, last: next },
  };
}
