/** The messages of a state transfer, with their text and binary formats. */
import type { Key } from '../../../base/operation.ts';
import { BOOL, type Codec, LATIN1, UINT, list, nullable, struct } from '../../codec/codecs.ts';
import type { CodecsByKind } from '../message-codec.ts';
import { MAX_RANGE_BITS } from './range-digests.ts';
import { POSITIONS } from './row-hash.ts';

/** The state of one key. */
export interface Item {
  readonly key: Key;
}

/** A request for the keys from the position `start` on, apart from the ranges that the sender already has. */
export interface ChunkRequest {
  readonly kind: 'CHUNK_REQ';
  readonly epoch: number;
  readonly start: number;
  /** The sender has two to the power of this many ranges. */
  readonly bits: number;
  /** The digests of its ranges, beginning with the one that contains `start`. It is empty until they have been computed. */
  readonly digests: readonly number[];
  /** The last key received from a replica of the previous release. */
  readonly lastKey: Key | null;
  /** Whether the sender runs the previous release. */
  readonly isPrevious: boolean;
}

export interface PositionRange {
  readonly start: number;
  readonly end: number;
}

/** The keys from `start` up to `end`. It covers no position while either side is computing its digests. */
export interface Chunk<I = Item, G = unknown> extends PositionRange {
  readonly kind: 'CHUNK';
  readonly epoch: number;
  /** The latest epoch in which the sender's data was complete. It is lower than `epoch` if the sender is still recovering. */
  readonly dataEpoch: number;
  /** The ranges that are omitted because their digests are equal. */
  readonly matches: readonly PositionRange[];
  readonly items: readonly I[];
  /** The updates of several keys that must be adopted as a whole. */
  readonly groups: readonly G[];
  /** The number of keys at the sender, for progress reports. */
  readonly of: number;
  /** Set by a replica of the previous release, which sends the keys after `after` in byte order, up to `last`. */
  readonly keyRange: { readonly after: Key | null; readonly last: Key | null } | null;
}

export type TransferMessage<I = Item, G = unknown> = ChunkRequest | Chunk<I, G>;

export const TRANSFER_KINDS: readonly string[] = ['CHUNK_REQ', 'CHUNK'];

export function isTransferMessage(m: { readonly kind: string }): m is TransferMessage {
  return m.kind === 'CHUNK_REQ' || m.kind === 'CHUNK';
}

export function formatTransferMessage<I>(
  m: TransferMessage<I, unknown>,
  formatItem: (item: I) => string,
): string {
  const head =
    m.start === 0 ? m.kind : `${m.kind} from ${Math.floor((100 * m.start) / POSITIONS)}%`;
  if (m.kind === 'CHUNK_REQ') return head;
  const items = m.items.length > 8 ? `${m.items.length} keys` : m.items.map(formatItem).join(', ');
  const recovering = m.dataEpoch < m.epoch && `log of epoch ${m.dataEpoch}`;
  return [head, items, m.end === POSITIONS && 'done', recovering].filter(Boolean).join(' ');
}

function atMost(max: number): Codec<number> {
  return {
    write: UINT.write,
    read(r) {
      const x = r.uint();
      if (x > max) r.failed = true;
      return x;
    },
  };
}

export const KEY_OR_NULL = nullable(LATIN1);
const RANGE = { start: atMost(POSITIONS), end: atMost(POSITIONS) };

export function createTransferCodecs<I, G>(
  item: Codec<I>,
  group: Codec<G>,
): CodecsByKind<TransferMessage<I, G>> {
  return {
    CHUNK_REQ: {
      epoch: UINT,
      start: RANGE.start,
      bits: atMost(MAX_RANGE_BITS),
      digests: list(UINT),
      lastKey: KEY_OR_NULL,
      isPrevious: BOOL,
    },
    CHUNK: {
      epoch: UINT,
      ...RANGE,
      dataEpoch: UINT,
      matches: list(struct<PositionRange>(RANGE)),
      items: list(item),
      groups: list(group),
      of: UINT,
      keyRange: nullable(struct({ after: KEY_OR_NULL, last: KEY_OR_NULL })),
    },
  };
}
