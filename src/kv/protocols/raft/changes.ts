/** Membership changes and leadership transfer (RF-18 to RF-21). */
import type { NodeId } from '../../../base/operation.ts';
import { ChangesOf, granted } from '../rsm/changes.ts';
import { lastIndex } from '../rsm/log.ts';
import { type Members, allOf, ascending, isMember, isVoter } from '../rsm/members.ts';
import { addPeer, newPeer } from '../rsm/replication.ts';
import { beatTo, propose } from './leading.ts';
import { follow } from './role.ts';
import type { RaftState } from './state.ts';

export const CHANGES = new ChangesOf<RaftState>({
  // RF-20: the previous configuration and an entry of the current term must be committed first.
  isSettled: ({ commit, begin, changed, members, config }) =>
    changed <= commit &&
    members.next === null &&
    (commit >= begin || config.bugs.has('members-without-barrier')),
  teach(s, ids) {
    const { members } = s;
    const learners = ascending([...members.learners, ...ids]);
    change(s, { ...members, learners, epoch: members.epoch + 1 });
  },
  change,
  handOver,
});

function change(s: RaftState, members: Members): void {
  const next = lastIndex(s) + 1;
  for (const id of allOf(members))
    if (id !== s.config.self && !s.peers.has(id)) addPeer(s, id, newPeer(next, s.nowUs));
  propose(s, [{ term: s.term, members }]);
}

/** Completes a LEAD command once this node is the leader and has committed an entry of its term. */
export function grantLead(s: RaftState): void {
  const { wish: own, role, commit, begin, incarnation: life } = s;
  if (own === null) return;
  if (own.command.f === 'lead' && role === 'leader' && commit >= begin)
    granted(s, { life, number: own.number, index: 0 });
}

/** Continues a membership change once the leader knows that its entry is committed. */
export function settleChange(s: RaftState): void {
  if (s.role !== 'leader' || s.changed > s.commit || s.changed === s.settled) return;
  const { members, config, peers, out, term } = s;
  const { next: voters, epoch } = members;
  s.settled = s.changed;
  if (voters !== null) return change(s, { ...members, voters, next: null, epoch: epoch + 1 });
  for (const [id, peer] of peers) {
    if (isMember(members, id)) continue;
    // A final heartbeat tells the node that its removal is committed.
    beatTo(s, id, peer);
    peers.delete(id);
  }
  if (isVoter(members, config.self)) return;
  // RF-21: the leader has removed itself, so it transfers leadership and steps down.
  const [best] = [...peers].toSorted(([, a], [, b]) => b.match - a.match);
  if (best !== undefined) out.send(best[0], { kind: 'NOW', term }, 0);
  follow(s, null);
}

/**
 * RF-18: starts a leadership transfer. The leader gives up its lease and accepts no updates while the target catches
 * up.
 */
function handOver(s: RaftState, to: NodeId): void {
  if (s.handing !== null || to === s.config.self || !isVoter(s.members, to)) return;
  s.handing = { to, untilUs: s.nowUs + s.config.timing.electionUs, told: false };
  s.leaseUntilUs = 0;
  tellHeir(s);
}

export function tellHeir(s: RaftState): void {
  const { handing, peers, term } = s;
  if (handing === null || handing.told || peers.get(handing.to)?.match !== lastIndex(s)) return;
  handing.told = true;
  s.out.send(handing.to, { kind: 'NOW', term }, 0);
}
