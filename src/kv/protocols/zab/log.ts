/** Applies a node's history and compacts it into snapshots (ZB-13). */
import { struct } from '../../codec/codecs.ts';
import { type LogPosition, applyUpTo, adoptSnapshot } from '../rsm/log.ts';
import { compact, recomputeMembers, membersAt } from '../rsm/member-log.ts';
import { MEMBERS } from '../rsm/members.ts';
import {
  type Snapshot,
  encodeSnapshot,
  decodeSnapshot,
  persistSnapshot,
} from '../rsm/snapshots.ts';
import type { ZabRecord } from './messages.ts';
import type { ZabState } from './state.ts';

export function commitTo(s: ZabState, index: number): void {
  if (index <= s.commit) return;
  applyUpTo(s, index, s.epoch);
  if (compact(s)) writeCheckpoint(s);
}

/** Builds a snapshot of the current state, including the configuration unless it is the initial one. */
export function buildSnapshot(s: ZabState): Snapshot {
  const members = membersAt(s, s.commit);
  return encodeSnapshot(s, (w) => {
    if (members.epoch > 0) MEMBERS.write(w, members);
  });
}

export const BASE_MEMBERS = struct<Pick<ZabState, 'baseMembers'>>({ baseMembers: MEMBERS });

function writeCheckpoint(s: ZabState): void {
  const { promised, epoch } = s;
  const promiseRecord = { kind: 'promised', epoch: promised } as const;
  persistSnapshot<ZabRecord>(s, buildSnapshot(s), promiseRecord, { kind: 'epoch', epoch });
}

/** Replaces the local state with the leader's snapshot. Returns false if the bytes are invalid. */
export function installSnapshot(s: ZabState, position: LogPosition, bytes: Uint8Array): boolean {
  const state = decodeSnapshot(bytes, BASE_MEMBERS.read);
  if (state === undefined) return false;
  adoptSnapshot(s, position, state);
  recomputeMembers(s);
  writeCheckpoint(s);
  return true;
}
