/** Applies and compacts the Raft log (RF-13, RF-17). */
import { Reader, Writer } from '../../../base/bytes.ts';
import { readWhole } from '../../codec/compound.ts';
import { copyBytes } from '../../../base/memory.ts';
import {
  type LogPosition,
  type SnapshotState,
  applyUpTo,
  positionAt,
  adoptSnapshot,
} from '../rsm/log.ts';
import { compact, recomputeMembers, membersAt } from '../rsm/member-log.ts';
import { MEMBERS, initialMembers } from '../rsm/members.ts';
import { type Snapshot, persistSnapshot } from '../rsm/snapshots.ts';
import { readStore, writeStore } from '../rsm/store.ts';
import type { RaftRecord } from './messages.ts';
import type { RaftState } from './state.ts';

/** RF-13: commits and applies all entries up to `index`. */
export function commitTo(s: RaftState, index: number): void {
  if (index <= s.commit) return;
  applyUpTo(s, index, s.term);
  if (compact(s)) writeCheckpoint(s);
}

function writeCheckpoint(s: RaftState): void {
  const { term, vote } = s;
  persistSnapshot<RaftRecord>(s, buildSnapshot(s), { kind: 'vote', term, vote });
}

/** Builds a snapshot of the committed configuration and the current state. */
export function buildSnapshot(s: RaftState): Snapshot {
  const w = new Writer();
  const { bugs, members, acceptors = members } = s.config;
  const omitsMembers = bugs.has('snapshot-omits-members');
  MEMBERS.write(w, omitsMembers ? initialMembers(acceptors) : membersAt(s, s.commit));
  writeStore(w, s.store, s.config.machine);
  return { place: positionAt(s, s.commit), bytes: copyBytes(w.view()) };
}

/** Decodes a snapshot. Returns undefined if the bytes are invalid. */
export function decodeSnapshot(bytes: Uint8Array): SnapshotState | undefined {
  return readWhole(new Reader(bytes), (r) => {
    const baseMembers = MEMBERS.read(r);
    return { store: readStore(r), more: { baseMembers } };
  });
}

/** Replaces the local state with a snapshot. Returns false if the bytes are invalid. */
export function installSnapshot(s: RaftState, position: LogPosition, bytes: Uint8Array): boolean {
  const state = decodeSnapshot(bytes);
  if (state === undefined) return false;
  adoptSnapshot(s, position, state);
  recomputeMembers(s);
  writeCheckpoint(s);
  return true;
}
