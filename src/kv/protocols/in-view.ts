/** What the data paths of all protocols do alike whose members are those of a view. */
import type { NodeRef, Result } from '../../base/operation.ts';
import type { Effects } from './machine.ts';
import { type MembershipHints, type View, LOST_TEXT } from './membership.ts';
import { failure } from './results.ts';

/** A data path, as far as a membership concerns it. `out` and `nowUs` are those of the step that runs. */
export interface DataPath {
  readonly self: NodeRef;
  leaseUntilUs: number;
  /** The membership says that nobody holds the data any more. */
  lost: boolean;
  readonly counters: { dropped: number };
  nowUs: number;
  out: Effects<never, never>;
  hints: MembershipHints;
}

/** The installed view, and whether the node is a full member; undefined: it is in none. */
export type Place = { readonly view: View; readonly full: boolean } | undefined;

/** Until the membership is there. */
export const UNHEARD: MembershipHints = { suspect() {}, behind() {}, caughtUp() {} };

export const EXPIRED = failure('EXPIRED', 'the deadline passed before it was served');

/** What a node that cannot serve answers. */
export function refusalAt(place: Place, lost: boolean): Result {
  if (lost) return failure('LOST', LOST_TEXT);
  if (place === undefined) return failure('NOTMEMBER', 'this node is in no view');
  if (!place.full) return failure('NOTSERVING', 'this node is joining');
  return failure('NOTSERVING', 'this node has no lease');
}

/** A message of another epoch, or of no member. Whoever sent it may know a later view. */
export function drop(
  { counters, out, hints }: DataPath,
  place: Place,
  from: NodeRef,
  m: { readonly epoch: number; readonly key?: string },
): void {
  counters.dropped++;
  if (out.quiet !== true)
    out.event({ type: 'drop', ...(m.key !== undefined && { key: m.key }), detail: m });
  if (m.epoch > (place?.view.epoch ?? 0)) hints.behind(m.epoch, from);
}
