/** Applies and compacts the Raft log (RF-13, RF-17). */
import { type LogPosition, type SnapshotState, applyUpTo, adoptSnapshot } from '../rsm/log.ts';
import { compact, recomputeMembers, membersAt } from '../rsm/member-log.ts';
import { MEMBERS, initialMembers } from '../rsm/members.ts';
import {
  type CheckpointCause,
  type Snapshot,
  type SnapshotFormat,
  encodeSnapshot,
  persistSnapshot,
} from '../rsm/snapshots.ts';
import type { RaftRecord } from './messages.ts';
import type { RaftState } from './state.ts';

/** RF-13: commits and applies all entries up to `index`. */
export function commitTo(s: RaftState, index: number): void {
  if (index <= s.commit) return;
  applyUpTo(s, index, s.term);
  if (compact(s)) writeCheckpoint(s, 'compaction');
}

function writeCheckpoint(s: RaftState, cause: CheckpointCause): void {
  const { term, vote } = s;
  persistSnapshot<RaftRecord>(s, buildSnapshot(s), cause, { kind: 'vote', term, vote });
}

/** Builds a snapshot of the committed configuration and the current state. */
export function buildSnapshot(s: RaftState): Snapshot {
  const { bugs, members, acceptors = members } = s.config;
  const omitsMembers = bugs.has('snapshot-omits-members');
  const committed = omitsMembers ? initialMembers(acceptors) : membersAt(s, s.commit);
  return encodeSnapshot(s, { writeHead: (w) => MEMBERS.write(w, committed) });
}

export const SNAPSHOT_FORMAT: SnapshotFormat = {
  readHead: (r) => ({ baseMembers: MEMBERS.read(r) }),
};

/** Replaces the local state with a snapshot. */
export function installSnapshot(s: RaftState, position: LogPosition, state: SnapshotState): void {
  adoptSnapshot(s, position, state);
  recomputeMembers(s);
  writeCheckpoint(s, 'installation');
}
