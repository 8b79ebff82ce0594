/** Members that come, go, and take over (RF-18 to RF-21). */
import type { NodeId } from '../../../base/operation.ts';
import { ChangesOf, granted } from '../rsm/changes.ts';
import { lastIndex } from '../rsm/log.ts';
import { type Members, allOf, ascending, isMember, isVoter } from '../rsm/members.ts';
import { addPeer, newPeer } from '../rsm/replication.ts';
import { beatTo, propose } from './leading.ts';
import { follow } from './role.ts';
import type { RaftState } from './state.ts';

export const CHANGES = new ChangesOf<RaftState>({
  // RF-20: the members before are certain, and so is what was committed under them.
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

/** It wanted to lead, and does; all that was committed before is certain. */
export function grantLead(s: RaftState): void {
  const { wish: own, role, commit, begin, incarnation: life } = s;
  if (own === null) return;
  if (own.command.f === 'lead' && role === 'leader' && commit >= begin)
    granted(s, { life, number: own.number, index: 0 });
}

/** As leader: a change is committed, or a new leader finds one that is. */
export function settleChange(s: RaftState): void {
  if (s.role !== 'leader' || s.changed > s.commit || s.changed === s.settled) return;
  const { members, config, peers, out, term } = s;
  const { next: voters, epoch } = members;
  s.settled = s.changed;
  if (voters !== null) return change(s, { ...members, voters, next: null, epoch: epoch + 1 });
  for (const [id, peer] of peers) {
    if (isMember(members, id)) continue;
    // The last that it hears: it is out.
    beatTo(s, id, peer);
    peers.delete(id);
  }
  if (isVoter(members, config.self)) return;
  // RF-21: it has removed itself.
  const [best] = [...peers].toSorted(([, a], [, b]) => b.match - a.match);
  if (best !== undefined) out.send(best[0], { kind: 'NOW', term }, 0);
  follow(s, null);
}

/** RF-18: no updates and no lease from here on, until that node has everything. */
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
