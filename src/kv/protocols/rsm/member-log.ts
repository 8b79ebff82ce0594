/** A log whose entries say who the members are. One that does counts from the moment at which it stands there (RF-19). */
import type { NodeId } from '../../../base/operation.ts';
import {
  type EntryRecord,
  type LogEntry,
  type Logged,
  between,
  compactTo,
  cutAt,
  entriesOf,
  forgetTo,
  lastIndex,
  put,
  termAt,
} from './log.ts';
import { type Members, isMajority } from './members.ts';
import type { Batch } from './replication.ts';
import type { Write } from './store.ts';

export interface MemberLog extends Logged {
  /** Who the members were at `base`. */
  baseMembers: Members;
  /** Those of the last entry that says so, committed or not, and where that stands. */
  members: Members;
  changed: number;
}

/** Who the members were when an entry was the last one. */
export function membersAt(s: MemberLog, index: number): Members {
  const { base, entries, baseMembers, members: latest, changed } = s;
  if (index >= changed) return latest;
  for (let at = index - base.index - 1; at >= 0; at--) {
    const members = entries[at]?.members;
    if (members !== undefined) return members;
  }
  return baseMembers;
}

/** Is it enough that these have an entry? It may be committed by the members of its time, or by later ones. */
export function holdsMajority(s: MemberLog, has: (id: NodeId) => boolean, index: number): boolean {
  return isMajority(s.members, has) || isMajority(membersAt(s, index), has);
}

/** The latest members, anew: entries have gone, or others have come. */
export function findMembers(s: MemberLog): void {
  const at = s.entries.findLastIndex(({ members }) => members !== undefined);
  s.members = s.entries[at]?.members ?? s.baseMembers;
  s.changed = s.base.index + at + 1;
}

/** Entries that nobody needs any more go, once they are many. True: the state has to be written down instead. */
export function compact(s: MemberLog): boolean {
  const index = compactTo(s);
  if (index === undefined) return false;
  s.baseMembers = membersAt(s, index);
  forgetTo(s, index);
  return true;
}

/** At boot: what stood at this index, and behind it, is gone. */
export function recallEntry(s: MemberLog, { index, entry }: EntryRecord): void {
  s.entries.length = Math.min(s.entries.length, index - s.base.index - 1);
  s.entries.push(entry);
}

/** Puts an entry at its place; what stands there, and behind it, is gone. */
export function keep(s: MemberLog, index: number, entry: LogEntry): void {
  if (index <= lastIndex(s)) cut(s, index);
  put(s, entry, s.out.append({ kind: 'entry', index, entry } satisfies EntryRecord));
  if (entry.members !== undefined) Object.assign(s, { members: entry.members, changed: index });
}

/** Whoever was made a member by an entry that is gone is none. */
export function cut(s: MemberLog, index: number): void {
  cutAt(s, index);
  findMembers(s);
}

/** Entries that may wait for a majority. */
const MOST_OPEN = 100_000;

/** As leader: updates of clients go into the log; `again`: some may be there. False: it takes none now. */
export function takeWrites<S extends MemberLog>(
  s: S,
  writes: readonly Write[],
  again: boolean,
  term: number,
  propose: (s: S, entries: readonly LogEntry[]) => void,
): boolean {
  const last = lastIndex(s);
  if (last - s.commit >= MOST_OPEN) return false;
  const entries = entriesOf(s, writes, term, again ? between(s, s.commit, last) : undefined);
  if (entries.length > 0) propose(s, entries);
  return true;
}

/** As follower: what the leader has behind a place, from where the own log differs. Returns the index of the last. */
export function takeEntries(s: MemberLog, { before, entries }: Batch): number {
  let { index } = before;
  for (const entry of entries)
    if (++index > s.base.index && termAt(s, index) !== entry.term) keep(s, index, entry);
  return index;
}
