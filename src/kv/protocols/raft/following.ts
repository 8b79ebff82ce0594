/** The follower's handling of messages from the leader (RF-1, RF-2, RF-10, RF-11, RF-13). */
import type { NodeRef } from '../../../base/operation.ts';
import { lastIndex, positionOf } from '../rsm/log.ts';
import { cut, takeEntries } from '../rsm/member-log.ts';
import { onPiece, whereItDiffers } from '../rsm/replication.ts';
import type { Piece } from '../rsm/snapshots.ts';
import { commitTo, install } from './log.ts';
import type { Append } from './messages.ts';
import { awaitLeader, enterTerm, follow } from './role.ts';
import type { RaftState } from './state.ts';

/** Acknowledges the sender as leader. Returns false if its term is stale. */
function hearLeader(s: RaftState, id: number, term: number): boolean {
  if (term > s.term) enterTerm(s, term);
  if (term < s.term) return false;
  if (s.role !== 'follower' || s.leader !== id) follow(s, id);
  else awaitLeader(s);
  s.heardUs = s.nowUs;
  return true;
}

export function onAppend(s: RaftState, from: NodeRef, m: Append): void {
  const { term, before, entries, commit, round } = m;
  const kind = m.kind === 'APPEND' ? 'APPENDED' : 'HEARD';
  const say = (ok: boolean, index: number, after: number): void =>
    s.out.send(from.id, { kind, term: s.term, ok, index, round }, after);
  if (!hearLeader(s, from.id, term)) return say(false, 0, s.voteLsn);
  // RF-11: the log consistency check.
  const differs = whereItDiffers(s, before);
  if (differs !== undefined) return say(false, differs, s.voteLsn);
  // The message vouches for the log only up to `last`. Later entries may have come from a newer message.
  const last = takeEntries(s, { before, entries });
  const { bugs } = s.config;
  if (bugs.has('truncate-always') && lastIndex(s) > last) cut(s, Math.max(last, s.commit) + 1);
  s.agreed = Math.max(s.agreed, last);
  commitTo(s, Math.min(commit, s.agreed));
  s.current ||= s.commit >= commit;
  const isEarly = bugs.has('append-before-disk');
  say(true, last, isEarly ? 0 : Math.max(s.voteLsn, positionOf(s, last)));
}

export function onPieceOf(s: RaftState, from: NodeRef, m: Piece): void {
  if (hearLeader(s, from.id, m.term)) onPiece(s, from.id, m, install);
  else s.out.send(from.id, { kind: 'PIECED', term: s.term, place: m.place, at: 0 }, s.voteLsn);
}
