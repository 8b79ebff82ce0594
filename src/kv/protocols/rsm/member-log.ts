/** A log with configuration entries, each of which takes effect as soon as it is appended (RF-19). */
import type { NodeId } from '../../../base/operation.ts';
import {
  type EntryRecord,
  type LogEntry,
  type ReplicatedLog,
  entriesBetween,
  compactionIndex,
  truncateFrom,
  toEntries,
  discardUpTo,
  lastIndex,
  pushEntry,
  termAt,
} from './log.ts';
import { type Members, isMajority, isVoter } from './members.ts';
import { type Batch, type LeaderState, hasLaggingFollower } from './replication.ts';
import type { Write } from './store.ts';

export interface MemberLog extends ReplicatedLog {
  /** The configuration in effect just before the first retained log entry. */
  baseMembers: Members;
  /** The latest configuration in the log, whether or not it is committed. */
  members: Members;
  changed: number;
  /** The configuration that the latest one replaced, if it is known without searching the log. */
  previous?: Pick<MemberLog, 'members' | 'changed'> | undefined;
}

/** Returns the configuration that was in effect at `index`. */
export function membersAt(s: MemberLog, index: number): Members {
  const { base, entries, baseMembers, members: latest, changed, previous } = s;
  if (index >= changed) return latest;
  // Every request asks while a change is uncommitted, and the log may have as many entries as the store has keys.
  if (previous !== undefined && index >= previous.changed) return previous.members;
  for (let at = index - base.index - 1; at >= 0; at--) {
    const members = entries[at]?.members;
    if (members !== undefined) return members;
  }
  return baseMembers;
}

/**
 * Returns whether this node takes part in elections. A node removed by an uncommitted entry still does, because it may be
 * the only one that has the entry (RF-21).
 */
export function isActiveVoter(s: MemberLog): boolean {
  const { self } = s.config;
  // A restarted node has forgotten the commit index, but a change is proposed only after the previous one is committed.
  const committed = membersAt(s, Math.max(s.commit, s.changed - 1));
  return isVoter(s.members, self) || isVoter(committed, self);
}

/**
 * Returns whether the nodes that satisfy `has` form a majority in the latest configuration, or in the one in effect at
 * `index`.
 */
export function isMajorityForEntry(
  s: MemberLog,
  has: (id: NodeId) => boolean,
  index: number,
): boolean {
  return isMajority(s.members, has) || isMajority(membersAt(s, index), has);
}

/** Recomputes the latest configuration after the log has been truncated or replaced. */
export function recomputeMembers(s: MemberLog): void {
  const position = s.entries.findLastIndex(({ members }) => members !== undefined);
  s.members = s.entries[position]?.members ?? s.baseMembers;
  s.changed = s.base.index + position + 1;
  if (s.previous !== undefined) s.previous = undefined;
}

/** Discards old entries if a snapshot is due. Returns true if the caller must now persist the snapshot. */
export function compact(s: MemberLog & LeaderState): boolean {
  const index = compactionIndex(s, hasLaggingFollower);
  if (index === undefined) return false;
  s.baseMembers = membersAt(s, index);
  discardUpTo(s, index);
  return true;
}

/** Replays an entry record at boot, replacing the entry at its index and all later ones. */
export function replayEntry(s: MemberLog, { index, entry }: EntryRecord): void {
  s.entries.length = Math.min(s.entries.length, index - s.base.index - 1);
  s.entries.push(entry);
}

/** Stores and persists an entry at `index`, replacing the existing entry there and all later ones. */
export function storeEntry(s: MemberLog, index: number, entry: LogEntry): void {
  if (index <= lastIndex(s)) truncateLog(s, index);
  pushEntry(s, entry, s.out.append({ kind: 'entry', index, entry } satisfies EntryRecord));
  if (entry.members === undefined) return;
  s.previous = { members: s.members, changed: s.changed };
  Object.assign(s, { members: entry.members, changed: index });
}

/** Truncates the log, which also reverts any configuration that the removed entries introduced. */
export function truncateLog(s: MemberLog, index: number): void {
  truncateFrom(s, index);
  recomputeMembers(s);
}

/** The maximum number of uncommitted entries. */
const MAX_UNCOMMITTED = 100_000;

/**
 * Proposes clients' updates on the leader; with `isRetry`, some may be in the log already. Returns false if the log is
 * full.
 */
export function proposeWrites<S extends MemberLog>(
  s: S,
  writes: readonly Write[],
  isRetry: boolean,
  term: number,
  propose: (s: S, entries: readonly LogEntry[]) => void,
): boolean {
  const last = lastIndex(s);
  if (last - s.commit >= MAX_UNCOMMITTED) return false;
  const entries = toEntries(
    s,
    writes,
    term,
    isRetry ? entriesBetween(s, s.commit, last) : undefined,
  );
  if (entries.length > 0) propose(s, entries);
  return true;
}

/** Appends a batch on a follower, from the first entry that differs. Returns the index of the batch's last entry. */
export function appendBatch(s: MemberLog, { before, entries }: Batch): number {
  let { index } = before;
  for (const entry of entries)
    if (++index > s.base.index && termAt(s, index) !== entry.term) storeEntry(s, index, entry);
  return index;
}
