/** Applies a node's history and compacts it into snapshots (ZB-13). */
import { type LogPosition, type SnapshotState, applyUpTo, adoptSnapshot } from '../rsm/log.ts';
import { compact, recomputeMembers, membersAt } from '../rsm/member-log.ts';
import { MEMBERS } from '../rsm/members.ts';
import {
  type CheckpointCause,
  type Snapshot,
  type SnapshotFormat,
  encodeSnapshot,
  persistSnapshot,
} from '../rsm/snapshots.ts';
import type { ZabRecord } from './messages.ts';
import type { ZabState } from './state.ts';

export function commitTo(s: ZabState, index: number): void {
  if (index <= s.commit) return;
  applyUpTo(s, index, s.epoch);
  if (compact(s)) writeCheckpoint(s, 'compaction');
}

/** Builds a snapshot of the current state, including the configuration unless it is the initial one. */
export function buildSnapshot(s: ZabState): Snapshot {
  const members = membersAt(s, s.commit);
  return encodeSnapshot(
    s,
    members.epoch > 0 ? { writeTail: (w) => MEMBERS.write(w, members) } : {},
  );
}

export const SNAPSHOT_FORMAT: SnapshotFormat = {
  readTail: (r) => ({ baseMembers: MEMBERS.read(r) }),
};

function writeCheckpoint(s: ZabState, cause: CheckpointCause): void {
  const { promised, epoch } = s;
  const promiseRecord = { kind: 'promised', epoch: promised } as const;
  persistSnapshot<ZabRecord>(s, buildSnapshot(s), cause, promiseRecord, { kind: 'epoch', epoch });
}

/** Replaces the local state with the leader's snapshot. */
export function installSnapshot(s: ZabState, position: LogPosition, state: SnapshotState): void {
  adoptSnapshot(s, position, state);
  recomputeMembers(s);
  writeCheckpoint(s, 'installation');
}
