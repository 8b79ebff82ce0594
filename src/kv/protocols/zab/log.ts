/** Applies a node's history and compacts it into snapshots (ZB-13). */
import { struct } from '../../codec/forms.ts';
import { type Place, carryOutTo, takeState } from '../rsm/log.ts';
import { compact, findMembers, membersAt } from '../rsm/member-log.ts';
import { MEMBERS } from '../rsm/members.ts';
import { type Snapshot, snapshotWith, stateOf, writeDown } from '../rsm/snapshots.ts';
import type { ZabRecord } from './messages.ts';
import type { ZabState } from './state.ts';

export function commitTo(s: ZabState, index: number): void {
  if (index <= s.commit) return;
  carryOutTo(s, index, s.epoch);
  if (compact(s)) writeAll(s);
}

/** Builds a snapshot of the current state, including the configuration unless it is the initial one. */
export function snapshotOf(s: ZabState): Snapshot {
  const members = membersAt(s, s.commit);
  return snapshotWith(s, (w) => {
    if (members.epoch > 0) MEMBERS.write(w, members);
  });
}

export const AT_BASE = struct<Pick<ZabState, 'baseMembers'>>({ baseMembers: MEMBERS });

function writeAll(s: ZabState): void {
  const { promised, epoch } = s;
  const agreed = { kind: 'promised', epoch: promised } as const;
  writeDown<ZabRecord>(s, snapshotOf(s), agreed, { kind: 'epoch', epoch });
}

/** Replaces the local state with the leader's snapshot. Returns false if the bytes are invalid. */
export function install(s: ZabState, place: Place, bytes: Uint8Array): boolean {
  const state = stateOf(bytes, AT_BASE.read);
  if (state === undefined) return false;
  takeState(s, place, state);
  findMembers(s);
  writeAll(s);
  return true;
}
