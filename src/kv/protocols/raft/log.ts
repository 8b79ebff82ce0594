/** What of the log of Raft is carried out, and what may be forgotten (RF-13, RF-17). */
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

/** RF-13: everything up to there is committed. */
export function commitTo(s: RaftState, index: number): void {
  if (index <= s.commit) return;
  carryOutTo(s, index, s.term);
  if (compact(s)) writeAll(s);
}

function writeAll(s: RaftState): void {
  const { term, vote } = s;
  writeDown<RaftRecord>(s, snapshotOf(s), { kind: 'vote', term, vote });
}

/** Who the members are, and the state as it is now. */
export function snapshotOf(s: RaftState): Snapshot {
  const w = new Writer();
  MEMBERS.write(w, membersAt(s, s.commit));
  writeStore(w, s.store, s.config.machine);
  return { place: placeAt(s, s.commit), bytes: keep(w.view()) };
}

/** Undefined: these bytes are no state. */
export function stateOf(bytes: Uint8Array): State | undefined {
  return readWhole(new Reader(bytes), (r) => {
    const baseMembers = MEMBERS.read(r);
    return { store: readStore(r), more: { baseMembers } };
  });
}

/** The state of others takes the place of the own one. False: these bytes are none. */
export function install(s: RaftState, place: Place, bytes: Uint8Array): boolean {
  const state = stateOf(bytes);
  if (state === undefined) return false;
  takeState(s, place, state);
  findMembers(s);
  writeAll(s);
  return true;
}
