/** Code shared by the data paths of all view-based protocols. */
import type { KeyLike } from '../../base/key-view.ts';
import type { NodeRef, Result } from '../../base/operation.ts';
import type { DataLog } from './data-log.ts';
import type { Config, Effects } from './machine.ts';
import { type MembershipHints, type View, DATA_LOST_MESSAGE } from './membership.ts';
import { failure } from './results.ts';
import type { RangeDigests } from './transfer/range-digests.ts';
import type { Recovery, Transfer } from './transfer/state.ts';

/** The part of a data path that the membership service interacts with. `out` and `nowUs` belong to the current step. */
export interface DataPath {
  readonly config: Config;
  readonly self: NodeRef;
  leaseUntilUs: number;
  /** Whether the membership service has reported that every copy of the data is lost. */
  lost: boolean;
  readonly log: DataLog;
  /** The state transfer that this node receives. */
  transfer: Transfer | undefined;
  /** Set while this node is an heir that reconciles its log, and so has not installed its view. */
  recovery: Recovery | undefined;
  /** The digests of a large table, while a state transfer needs them. They are not part of the saved state. */
  digests: RangeDigests | undefined;
  readonly counters: { dropped: number; chunks: number; chunksReceived: number };
  nowUs: number;
  out: Effects<never, never>;
  hints: MembershipHints;
}

/** The installed view and whether the node is a full member, or undefined if the node is not in a view. */
export type ViewPosition = { readonly view: View; readonly full: boolean } | undefined;

/** No-op callbacks to the membership service, which a data path uses until the real service is attached. */
export const NO_HINTS: MembershipHints = { behind() {}, caughtUp() {} };

export const EXPIRED = failure('EXPIRED', 'the deadline passed before it was served');

/** Returns the error for a request that the node cannot serve. */
export function unavailableErrorFor({ lost, recovery }: DataPath, position: ViewPosition): Result {
  if (lost) return failure('LOST', DATA_LOST_MESSAGE);
  if (recovery !== undefined) return failure('NOTSERVING', 'this node is recovering');
  if (position === undefined) return failure('NOTMEMBER', 'this node is in no view');
  if (!position.full) return failure('NOTSERVING', 'this node is joining');
  return failure('NOTSERVING', 'this node has no lease');
}

/**
 * Drops a message from another epoch or from a non-member. A higher epoch suggests that the sender knows a newer view.
 */
export function dropMessage(
  { counters, out, hints }: DataPath,
  position: ViewPosition,
  from: NodeRef,
  m: { readonly epoch: number; readonly key?: KeyLike },
): void {
  counters.dropped++;
  if (out.quiet !== true)
    out.event({ type: 'drop', ...(m.key !== undefined && { key: String(m.key) }), detail: m });
  if (m.epoch > (position?.view.epoch ?? 0)) hints.behind(m.epoch, from);
}
