/**
 * Remembers every group that a node has closed, so that a late GROUP_INV cannot lock its keys again (G-4). A coordinator
 * numbers its groups consecutively, so they form a few ranges.
 */
import { MAX_NODES } from '../../../base/node-name.ts';
import type { GroupId } from './group-messages.ts';
import { type Ts, ownerOf } from './timestamp.ts';

export interface SerialRange {
  first: number;
  last: number;
}

/** The ascending ranges of serial numbers, for each incarnation of a coordinator. */
export type ClosedGroups = Map<number, SerialRange[]>;

export function isClosed(closed: ClosedGroups, { ts, serial }: GroupId): boolean {
  const ranges = closed.get(identifyCoordinator(ts));
  return ranges?.some(({ first, last }) => first <= serial && serial <= last) === true;
}

export function markClosed(closed: ClosedGroups, { ts, serial }: GroupId): void {
  const ranges = closed.getOrInsertComputed(identifyCoordinator(ts), () => []);
  let at = ranges.findLastIndex(({ first }) => first <= serial);
  if (at < 0 || (ranges[at] as SerialRange).last < serial - 1)
    ranges.splice(++at, 0, { first: serial, last: serial });
  const range = ranges[at] as SerialRange;
  range.last = Math.max(range.last, serial);
  const next = ranges.at(at + 1);
  if (next?.first !== serial + 1) return;
  range.last = next.last;
  ranges.splice(at + 1, 1);
}

function identifyCoordinator({ c, g }: Ts): number {
  return g * MAX_NODES + ownerOf(c);
}
