/** The persistent log of accepted values, and the application of chosen ones (PX-5, PX-7, PX-10, PX-11). */
import { UINT, struct } from '../../codec/codecs.ts';
import {
  type LogEntry,
  type EntryIdentifier,
  type LogPosition,
  type SnapshotState,
  applyUpTo,
  compactionIndex,
  discardUpTo,
  lastIndex,
  pushEntry,
  adoptSnapshot,
  termAt,
} from '../rsm/log.ts';
import { MEMBERS } from '../rsm/members.ts';
import { hasLaggingFollower } from '../rsm/replication.ts';
import {
  type CheckpointCause,
  type Snapshot,
  type SnapshotFormat,
  encodeSnapshot,
  persistSnapshot,
} from '../rsm/snapshots.ts';
import { getWindow, lastOldConfigSlot } from './members.ts';
import type { PaxosRecord } from './messages.ts';
import type { PaxosState } from './state.ts';

/** Identifies an entry by its update rather than its ballot, because an update may be proposed in several ballots. */
export const identifyByUpdate: EntryIdentifier = ({ write, members }) => {
  if (write !== undefined) return `${write.origin.id}.${write.origin.inc}/${write.id}`;
  return members === undefined ? 'nothing' : `members ${members.epoch}`;
};

/** PX-5: accepts a value, replacing any from an earlier ballot. Later slots are kept. */
export function accept(s: PaxosState, slot: number, entry: LogEntry): void {
  if (slot <= s.base.index || termAt(s, slot) === entry.term) return;
  const lsn = s.out.append({ kind: 'entry', index: slot, entry });
  if (entry.members !== undefined) s.changing = Math.max(s.changing, slot);
  if (slot > lastIndex(s)) return pushEntry(s, entry, lsn);
  s.entries[slot - s.base.index - 1] = entry;
  s.written = Math.min(s.written, slot - 1);
  const pendingWrites = s.writing.map(([at, index]) => [at, Math.min(index, slot - 1)] as const);
  s.writing = [...pendingWrites, [lsn, slot]];
}

export function commitTo(s: PaxosState, slot: number): void {
  if (slot <= s.commit) return;
  const previousCommit = s.commit;
  applyUpTo(s, slot, s.promised, identifyByUpdate);
  if (s.changing > previousCommit) applyConfigChanges(s, previousCommit);
  const compactedTo = compactionIndex(s, hasLaggingFollower);
  if (compactedTo !== undefined) discardUpTo(s, compactedTo);
  // PX-10: after a restart, the node must not consult the old configuration about slots that it does not govern.
  const lastOldSlot = lastOldConfigSlot(s);
  if (compactedTo !== undefined || (previousCommit < lastOldSlot && slot >= lastOldSlot))
    writeCheckpoint(s, 'compaction');
}

/**
 * PX-10: recovers a configuration change whose snapshot had not reached the disk. A value is accepted only after all
 * earlier slots match the leader's log, and is proposed only after the slot one window before it was chosen. This log
 * therefore holds the chosen values of all slots but the last window. Only those that the change needs are committed,
 * because the window may have been larger when the later ones were accepted.
 */
export function recoverConfiguration(s: PaxosState): void {
  const window = getWindow(s);
  const lastSettledChange = lastIndex(s) - 2 * window + 1;
  const position = s.entries.findLastIndex(
    ({ members }, i) => members !== undefined && s.base.index + i < lastSettledChange,
  );
  const changed = position < 0 ? s.changed : s.base.index + position + 1;
  if (changed > 0 && changed <= lastSettledChange) commitTo(s, changed + window - 1);
}

/** PX-10: applies the configuration changes among the slots that were committed after `after`. */
function applyConfigChanges(s: PaxosState, after: number): void {
  for (let slot = after + 1; slot <= s.commit; slot++) {
    const { members } = s.entries[slot - s.base.index - 1] as LogEntry;
    if (members === undefined) continue;
    Object.assign(s, { before: s.members, members, changed: slot });
    // PQ-4: a read that queried the old configuration must query the new one.
    s.highestAccepted = new Map();
    if (s.config.mode === 'quorum' && s.clients.batch !== null) s.clients.batch.index = null;
  }
}

function writeCheckpoint(s: PaxosState, cause: CheckpointCause): void {
  const promised = { kind: 'promised', ballot: s.promised } as const;
  s.promiseLsn = persistSnapshot<PaxosRecord>(s, buildSnapshot(s), cause, promised);
}

/** Encodes the latest configuration change. */
const CHANGE = struct<Pick<PaxosState, 'before' | 'members' | 'changed'>>({
  before: MEMBERS,
  members: MEMBERS,
  changed: UINT,
});

/** Builds a snapshot of the current state, including the latest configuration change if there is one. */
export function buildSnapshot(s: PaxosState): Snapshot {
  return encodeSnapshot(s, s.changed > 0 ? { writeTail: (w) => CHANGE.write(w, s) } : {});
}

export const SNAPSHOT_FORMAT: SnapshotFormat = { readTail: CHANGE.read };

/** Replaces the local state with a snapshot. */
export function installSnapshot(s: PaxosState, position: LogPosition, state: SnapshotState): void {
  // Entries accepted after the snapshot are kept because they may have been chosen.
  adoptSnapshot(s, position, state, true);
  writeCheckpoint(s, 'installation');
}
