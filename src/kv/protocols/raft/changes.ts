/** Membership changes and leadership transfer (RF-18 to RF-21). */
import type { NodeId } from '../../../base/operation.ts';
import { Reconfiguration, onChangeCompleted } from '../rsm/reconfiguration.ts';
import { lastIndex } from '../rsm/log.ts';
import { type Members, allMembers, isMember, isVoter } from '../rsm/members.ts';
import { addPeer, newPeer } from '../rsm/replication.ts';
import { sendHeartbeat, propose } from './leader.ts';
import { becomeFollower } from './role.ts';
import type { RaftState } from './state.ts';

export const RECONFIGURATION = new Reconfiguration<RaftState>({
  // RF-20: a membership change may start only after the previous configuration and an entry of the current term are
  // committed.
  isSettled: ({ commit, begin, changed, members, config }) =>
    (changed <= commit || config.bugs.has('overlapping-changes')) &&
    members.next === null &&
    (commit >= begin || config.bugs.has('members-without-barrier')),
  skipsConfirmation: ({ config: { bugs } }) =>
    bugs.has('overlapping-changes') || bugs.has('members-without-barrier'),
  addPeers,
  listsLearners: true,
  change: proposeConfiguration,
  transferLeadership,
});

function addPeers(s: RaftState, ids: readonly NodeId[]): void {
  const next = lastIndex(s) + 1;
  for (const id of ids)
    if (id !== s.config.self && !s.peers.has(id)) addPeer(s, id, newPeer(next, s.nowUs));
}

function proposeConfiguration(s: RaftState, members: Members): void {
  addPeers(s, allMembers(members));
  propose(s, [{ term: s.term, members }]);
}

/** Completes a LEAD command once this node is the leader and has committed an entry of its term. */
export function completeLeadCommand(s: RaftState): void {
  const { pendingChange: pending, role, commit, begin, incarnation: incarnationNumber } = s;
  if (pending === null) return;
  if (pending.command.f === 'lead' && role === 'leader' && commit >= begin)
    onChangeCompleted(s, { life: incarnationNumber, number: pending.number, index: 0 });
}

/** Continues a membership change once the leader knows that its entry is committed. */
export function settleChange(s: RaftState): void {
  if (s.role !== 'leader' || s.changed > s.commit || s.changed === s.settled) return;
  const { members, config, peers, out, term } = s;
  const { next: voters, epoch } = members;
  s.settled = s.changed;
  if (voters !== null)
    return proposeConfiguration(s, { ...members, voters, next: null, epoch: epoch + 1 });
  for (const [id, peer] of peers) {
    if (isMember(members, id)) continue;
    // A final heartbeat informs the removed node that its removal is committed.
    sendHeartbeat(s, id, peer);
    peers.delete(id);
  }
  if (isVoter(members, config.self)) return;
  // RF-21: the leader has removed itself, so it transfers leadership and steps down.
  const [best] = [...peers].toSorted(([, a], [, b]) => b.match - a.match);
  if (best !== undefined) out.send(best[0], { kind: 'NOW', term }, 0);
  becomeFollower(s, null);
}

/**
 * RF-18: starts a leadership transfer. The leader gives up its lease and accepts no updates while the target catches
 * up.
 */
function transferLeadership(s: RaftState, to: NodeId): void {
  if (s.handing !== null || to === s.config.self || !isVoter(s.members, to)) return;
  s.handing = { to, untilUs: s.nowUs + s.config.timing.electionUs, told: false };
  s.leaseUntilUs = 0;
  sendTimeoutNow(s);
}

export function sendTimeoutNow(s: RaftState): void {
  const { handing: transfer, peers, term } = s;
  if (transfer === null || transfer.told || peers.get(transfer.to)?.match !== lastIndex(s)) return;
  transfer.told = true;
  s.transferTerm = term;
  s.out.send(transfer.to, { kind: 'NOW', term }, 0);
}
