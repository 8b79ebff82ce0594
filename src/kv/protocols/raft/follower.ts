/** The follower's handling of messages from the leader (RF-1, RF-2, RF-10, RF-11, RF-13). */
import type { NodeRef } from '../../../base/operation.ts';
import { lastIndex, durableLsnFor } from '../rsm/log.ts';
import { truncateLog, appendBatch } from '../rsm/member-log.ts';
import { receiveChunk, findConflict } from '../rsm/replication.ts';
import type { SnapshotChunk } from '../rsm/snapshots.ts';
import { commitTo, SNAPSHOT_FORMAT, installSnapshot } from './log.ts';
import type { AppendEntries } from './messages.ts';
import { resetElectionTimer, enterTerm, becomeFollower } from './role.ts';
import type { RaftState } from './state.ts';

/** Acknowledges the sender as leader. Returns false if its term is stale. */
function acceptLeader(s: RaftState, id: number, term: number): boolean {
  if (term > s.term) enterTerm(s, term);
  if (term < s.term) return false;
  if (s.role !== 'follower' || s.leader !== id) becomeFollower(s, id);
  else resetElectionTimer(s);
  s.heardUs = s.nowUs;
  if (s.config.mode === 'lease') s.silentUntilUs = s.nowUs + s.config.timing.electionUs;
  return true;
}

export function onAppendEntries(s: RaftState, from: NodeRef, m: AppendEntries): void {
  const { term, before, entries, commit, round } = m;
  const kind = m.kind === 'APPEND' ? 'APPENDED' : 'HEARD';
  const respond = (ok: boolean, index: number, after: number): void =>
    s.out.send(from.id, { kind, term: s.term, ok, index, round }, after);
  if (!acceptLeader(s, from.id, term)) return respond(false, 0, s.voteLsn);
  // RF-11: the log consistency check.
  const conflictIndex = findConflict(s, before);
  if (conflictIndex !== undefined) return respond(false, conflictIndex, s.voteLsn);
  // The message proves that the log matches the leader's only up to `last`. Later entries may have come from a newer
  // message.
  const last = appendBatch(s, { before, entries });
  const { bugs } = s.config;
  if (bugs.has('truncate-always') && lastIndex(s) > last)
    truncateLog(s, Math.max(last, s.commit) + 1);
  s.agreed = Math.max(s.agreed, last);
  commitTo(s, Math.min(commit, s.agreed));
  s.current ||= s.commit >= commit;
  const isEarly = bugs.has('append-before-disk');
  respond(true, last, isEarly ? 0 : Math.max(s.voteLsn, durableLsnFor(s, last)));
}

export function onSnapshotChunk(s: RaftState, from: NodeRef, m: SnapshotChunk): void {
  if (acceptLeader(s, from.id, m.term))
    receiveChunk(s, from.id, m, SNAPSHOT_FORMAT, installSnapshot);
  else s.out.send(from.id, { kind: 'PIECED', term: s.term, place: m.place, at: 0 }, s.voteLsn);
}
