/** Applies and compacts the Raft log (RF-13, RF-17). */
import { Reader, Writer } from '../../../base/bytes.ts';
import { readWhole } from '../../codec/compound.ts';
import { keep } from '../../../base/memory.ts';
import { type Place, type State, carryOutTo, placeAt, takeState } from '../rsm/log.ts';
import { compact, findMembers, membersAt } from '../rsm/member-log.ts';
import { MEMBERS } from '../rsm/members.ts';
import { type Snapshot, writeDown } from '../rsm/snapshots.ts';
import { readStore, writeStore } from '../rsm/store.ts';
import type { RaftRecord } from './messages.ts';
import type { RaftState } from './state.ts';

/** RF-13: commits and applies all entries up to `index`. */
export function commitTo(s: RaftState, index: number): void {
  if (index <= s.commit) return;
  carryOutTo(s, index, s.term);
  if (compact(s)) writeAll(s);
}

function writeAll(s: RaftState): void {
  const { term, vote } = s;
  writeDown<RaftRecord>(s, snapshotOf(s), { kind: 'vote', term, vote });
}

/** Builds a snapshot of the committed configuration and the current state. */
export function snapshotOf(s: RaftState): Snapshot {
  const w = new Writer();
  MEMBERS.write(w, membersAt(s, s.commit));
  writeStore(w, s.store, s.config.machine);
  return { place: placeAt(s, s.commit), bytes: keep(w.view()) };
}

/** Decodes a snapshot. Returns undefined if the bytes are invalid. */
export function stateOf(bytes: Uint8Array): State | undefined {
  return readWhole(new Reader(bytes), (r) => {
    const baseMembers = MEMBERS.read(r);
    return { store: readStore(r), more: { baseMembers } };
  });
}

/** Replaces the local state with a snapshot. Returns false if the bytes are invalid. */
export function install(s: RaftState, place: Place, bytes: Uint8Array): boolean {
  const state = stateOf(bytes);
  if (state === undefined) return false;
  takeState(s, place, state);
  findMembers(s);
  writeAll(s);
  return true;
}
