/** The log entries and records that log-based protocols share, with their text and binary formats. */
import { type Form, UINT } from '../../codec/forms.ts';
import { BYTES } from '../message-codec.ts';
import { showCommand } from './client-messages.ts';
import type { EntryRecord, LogEntry, Place } from './log.ts';
import { MEMBERS, showMembers } from './members.ts';
import { PLACE, type StateRecord, showPlace } from './snapshots.ts';
import { WRITE } from './store.ts';

export type LogRecord = EntryRecord | StateRecord;

/** @param empty The label for a no-op entry. */
export function showEntry({ write, members }: LogEntry, empty = 'nothing'): string {
  if (write !== undefined) return showCommand(write.command);
  return members === undefined ? empty : showMembers(members);
}

/** Formats entries, for example `after 4.2: 5.3 set k "a", 6.3 nothing`. */
export function showEntries(before: Place, entries: readonly LogEntry[], empty?: string): string {
  const placed = entries.map((entry, i) => {
    const place = { index: before.index + 1 + i, term: entry.term };
    return `${showPlace(place)} ${showEntry(entry, empty)}`;
  });
  return `after ${showPlace(before)}: ${placed.join(', ')}`;
}

const CONTENTS = ['nothing', 'write', 'members'] as const;

/** Encodes a log entry. Reading may throw on invalid bytes. */
export const ENTRY: Form<LogEntry> = {
  write(w, { term, write, members }) {
    w.uint(term);
    w.u8(CONTENTS.indexOf(write ? 'write' : members ? 'members' : 'nothing'));
    if (write !== undefined) WRITE.write(w, write);
    else if (members !== undefined) MEMBERS.write(w, members);
  },
  read(r) {
    const term = r.uint();
    const content = CONTENTS[r.u8()];
    if (content === undefined) throw new RangeError('Unknown log entry type');
    if (content === 'write') return { term, write: WRITE.read(r) };
    return content === 'members' ? { term, members: MEMBERS.read(r) } : { term };
  },
};

export const RECORD_FORMS = {
  entry: { index: UINT, entry: ENTRY },
  base: { place: PLACE, bytes: BYTES },
};
