/** The log entries and records that log-based protocols share, with their text and binary formats. */
import { type Codec, UINT } from '../../codec/codecs.ts';
import { LAZY_BYTES } from '../../codec/lazy-bytes.ts';
import { formatCommand } from './client-messages.ts';
import type { EntryRecord, LogEntry, LogPosition } from './log.ts';
import { MEMBERS, formatMembers } from './members.ts';
import { POSITION, type SnapshotRecord, formatPosition } from './snapshots.ts';
import { WRITE } from './store.ts';

export type LogRecord = EntryRecord | SnapshotRecord;

/** Formats a log entry as its command or configuration, or as the label `empty` if it is a no-op. */
export function formatEntry({ write, members }: LogEntry, empty = 'nothing'): string {
  if (write !== undefined) return formatCommand(write.command);
  return members === undefined ? empty : formatMembers(members);
}

/** Formats entries, for example `after 4.2: 5.3 set k "a", 6.3 nothing`. */
export function formatEntries(
  before: LogPosition,
  entries: readonly LogEntry[],
  empty?: string,
): string {
  const parts = entries.map((entry, i) => {
    const position = { index: before.index + 1 + i, term: entry.term };
    return `${formatPosition(position)} ${formatEntry(entry, empty)}`;
  });
  return `after ${formatPosition(before)}: ${parts.join(', ')}`;
}

const CONTENTS = ['nothing', 'write', 'members'] as const;

/** Encodes a log entry. Reading may throw on invalid bytes. */
export const ENTRY: Codec<LogEntry> = {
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

export const RECORD_CODECS = {
  entry: { index: UINT, entry: ENTRY },
  base: { place: POSITION, bytes: LAZY_BYTES },
};
