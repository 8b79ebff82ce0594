/** Heartbeats signal liveness, request a lease from every acceptor, and trigger the decision to propose a view. */
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import { type View, includesRef, isMember, listMemberIds } from '../membership.ts';
import type { Acceptor } from '../paxos/acceptor.ts';
import { backOff, knownIds, sendTo, propose, sendProposal } from './agreement.ts';
import { trackNonMembers } from './admission.ts';
import { chooseView, createObserver, findRecordUpdate } from './choose-view.ts';
import { hashView } from './conflicts.ts';
import { discountPause, recordHeartbeat, liveIds, isAlive } from './detector.ts';
import { shouldAbandon } from './dead-views.ts';
import { type Assessment, assessMembers, listWithheld, trackEviction } from './eviction.ts';
import { describeLog, mayHaveHeir } from './heirs.ts';
import { chargeLinks, creditLink, listImpaired } from './link-quality.ts';
import { holdUs, newLeaseRequest, onGrant, refKey } from './lease.ts';
import type { Heartbeat, HeartbeatAck } from './messages.ts';
import { checkOutage } from './outage.ts';
import { isRecordOutdated } from './replicas.ts';
import { type MembershipStep, findVoter, hasBug, isRecovering } from './state.ts';
import { driveSweep, findSweepEnd } from './sweep.ts';

export const HEARTBEAT_TIMER = 'membership heartbeat';

/** Runs once per `heartbeatUs` to request leases and to propose a view if one is needed. */
export function sendHeartbeats(step: MembershipStep): void {
  const { s, out, nowUs } = step;
  const { heartbeatUs, suspectUs } = s.config.timing;
  const { log } = step.port;
  // P-5: an incarnation that a view admits must be an owner of the log after any crash.
  if (log !== undefined && log.durableLsn < log.ownerLsn) return;
  out.setTimer(HEARTBEAT_TIMER, heartbeatUs);
  const lateUs = nowUs - s.beatUs - heartbeatUs;
  if (lateUs > 0) discountPause(s.detector, lateUs, nowUs);
  chargeLinks(s.detector, s.config.timing, lateUs, nowUs);
  s.beatUs = nowUs;
  const stopping = s.intent === 'stopping';
  const intendsToStay =
    s.intent === 'member' && !s.lease.stopped && log?.status.condition !== 'conflicting';
  const voter = findVoter(step);
  const live = liveIds(s.detector, nowUs, suspectUs);
  const impaired = isDiskSlow(step)
    ? live.filter((id) => id !== s.self.id)
    : listImpaired(s.detector, nowUs, suspectUs);
  const message: Heartbeat = {
    kind: 'HB',
    seq: newLeaseRequest(s.lease, nowUs),
    epoch: s.chosen.epoch,
    hears: [...new Set(log === undefined ? [...live, s.self.id] : [s.self.id, ...live])],
    impaired: hasBug(s, 'ignore-slow-member') ? [] : impaired,
    join: intendsToStay && !isMember(s.chosen, s.self),
    caughtUp: s.caughtUp,
    leaving: !intendsToStay && !stopping,
    ...(log && { log: describeLog(log, s.self, s.chosen) }),
    viewHash: hashView(s.chosen),
    recovering: (log?.offers.length ?? 0) > 0,
    stopping,
    abstains: voter === null && s.acceptors.includes(s.self.id),
  };
  for (const id of knownIds(step)) if (id !== s.self.id) out.send(id, message, 0);
  onHeartbeat(step, s.self, message);
  checkLeaseExpiry(step);
  checkDataLoss(step);
  if (s.sweep !== undefined) driveSweep(step, s.sweep);
  const observer = createObserver(step);
  const assessment = assessMembers(observer);
  s.outdatedBeats = isRecordOutdated(observer, assessment) ? s.outdatedBeats + 1 : 0;
  checkWithheld(step, assessment);
  checkOutage(step, observer);
  if (voter !== null) considerProposal(step, voter, assessment);
}

/**
 * A slow disk delays every update, although heartbeats continue. A sync is measured in heartbeats, so that a pause of the
 * process does not count.
 */
function isDiskSlow({ s, nowUs, port: { log } }: MembershipStep): boolean {
  if (log === undefined) return false;
  const { heartbeatUs, leaseUs, stableUs } = s.config.timing;
  if (log.lsn > log.durableLsn && ++log.stalledBeats * heartbeatUs > leaseUs)
    log.slowUntilUs = nowUs + stableUs;
  return nowUs < log.slowUntilUs;
}

/** Reports an eviction that V-3 has withheld for `stableUs`, because the writes wait although this node serves reads. */
function checkWithheld({ s, out }: MembershipStep, assessment: Assessment): void {
  const { heartbeatUs, stableUs } = s.config.timing;
  const nodes = s.serves ? listWithheld(assessment).map(({ id }) => id) : [];
  s.withheldBeats = nodes.length === 0 ? 0 : s.withheldBeats + 1;
  if (s.withheldBeats !== Math.ceil(stableUs / heartbeatUs)) return;
  s.counters.withheldEvictions++;
  out.event({ type: 'eviction-withheld', detail: { nodes, replicas: assessment.replicas } });
}

export function onHeartbeat(step: MembershipStep, from: NodeRef, m: Heartbeat): void {
  const { s, nowUs } = step;
  const peer = recordHeartbeat(s.detector, from, m, nowUs, s.config.timing.suspectUs);
  if (peer === undefined) return;
  if (!peer.responds) creditLink(peer, s.config.timing, 0, nowUs);
  if (m.epoch < s.chosen.epoch) sendTo(step, from.id, { kind: 'DECIDE', view: s.chosen });
  if (m.epoch > s.chosen.epoch) sendTo(step, from.id, { kind: 'VIEW_REQ', epoch: s.chosen.epoch });
  const grant = findVoter(step) !== null && mayGrant(step, from);
  const { leaseUs } = s.config.timing;
  if (grant) recordGrant(step, from, nowUs + holdUs(leaseUs));
  sendTo(step, from.id, { kind: 'HB_ACK', to: from, seq: m.seq, grant, leaseUs });
}

/** Records the time until which a lease grant may be in use. It must be recorded before the grant is sent. */
function recordGrant({ s, out }: MembershipStep, to: NodeRef, untilUs: number): void {
  const key = refKey(to);
  s.grants.holds.set(key, Math.max(s.grants.holds.get(key) ?? 0, untilUs));
  if (out.quiet !== true) out.event({ type: 'grant', detail: { to, untilUs } });
}

/** L-2: a lease is granted only to a full member that no proposal at this acceptor would remove. */
function mayGrant({ s }: MembershipStep, to: NodeRef): boolean {
  if (!includesRef(s.chosen.full, to) || s.grants.relinquished.has(refKey(to))) return false;
  if (hasBug(s, 'grant-after-exclusion')) return true;
  const accepted = s.acceptor?.accepted;
  if (accepted !== null && accepted !== undefined && !includesRef(accepted.value.full, to))
    return false;
  return s.waiting === null || includesRef(s.waiting.view.full, to);
}

export function onHeartbeatAck(step: MembershipStep, from: NodeId, m: HeartbeatAck): void {
  const { s, nowUs, out, port } = step;
  if (m.to.id !== s.self.id || m.to.inc !== s.self.inc) return;
  recordResponse(step, from, m.seq);
  if (!m.grant) return;
  const countFrom = hasBug(s, 'lease-from-receipt') ? nowUs : undefined;
  const wasExtended = onGrant(s.lease, from, m.seq, m.leaseUs, s.quorum, countFrom);
  if (out.quiet !== true)
    out.event({
      type: 'lease',
      detail: { self: s.self, from, untilUs: s.lease.ends.get(from) ?? 0 },
    });
  if (!wasExtended || !includesRef(s.chosen.full, s.self)) return;
  port.lease(s.lease.untilUs);
  if (s.serves || s.lease.untilUs <= nowUs || isRecovering(step)) return;
  s.serves = true;
  out.event({ type: 'serves', detail: { self: s.self, epoch: s.chosen.epoch } });
}

function recordResponse({ s, nowUs }: MembershipStep, from: NodeId, seq: number): void {
  const peer = s.detector.peers.get(from);
  if (peer === undefined) return;
  peer.responds = true;
  creditLink(peer, s.config.timing, nowUs - (s.lease.sentAt.get(seq) ?? -Infinity), nowUs);
}

/** Reports that the lease has expired. The data path has already been rejecting requests since then. */
function checkLeaseExpiry({ s, nowUs, out }: MembershipStep): void {
  if (!s.serves || nowUs < s.lease.untilUs) return;
  s.serves = false;
  const agoUs = nowUs - s.lease.untilUs;
  out.event({ type: 'lapse', detail: { self: s.self, agoUs } });
}

/**
 * Reports data loss if every full member of the latest view has restarted without its log. Nothing is reported while a later view may
 * exist, that is, while a peer knows one or this acceptor has accepted or is delaying one.
 */
function checkDataLoss(step: MembershipStep): void {
  const { s, out, port } = step;
  const { chosen, detector } = s;
  const isDataLost =
    chosen.epoch > 0 &&
    chosen.full.every((ref) => (detector.highestInc.get(ref.id) ?? 0) > ref.inc) &&
    !chosen.full.some((ref) => mayHaveHeir(createObserver(step), ref)) &&
    [...detector.peers.values()].every((peer) => peer.last.epoch <= chosen.epoch) &&
    s.waiting === null &&
    (s.acceptor?.accepted ?? null) === null;
  if (isDataLost === s.lost) return;
  s.lost = isDataLost;
  out.event({ type: isDataLost ? 'lost' : 'found', detail: { self: s.self, view: chosen } });
  port.lost(isDataLost);
}

/** Proposes a new view if one is needed and the acceptors with lower ids have had time to propose first. */
export function considerProposal(
  step: MembershipStep,
  acceptor: Acceptor<View>,
  assessment: Assessment = assessMembers(createObserver(step)),
): void {
  const { s, nowUs } = step;
  const observer = createObserver(step);
  trackEviction(observer, assessment);
  trackNonMembers(observer);
  if (s.proposal !== null && shouldAbandon(step, s.proposal)) {
    s.proposal = null;
    s.defeats++;
    backOff(step);
  }
  if (s.proposal !== null) return sendProposal(step);
  // An accepted view may have been chosen without any node learning it, so a proposal must find out.
  const needsProposal =
    acceptor.accepted !== null ||
    chooseView(observer, assessment) !== undefined ||
    findSweepEnd(s, nowUs) !== undefined ||
    findRecordUpdate(step) !== undefined;
  if (!needsProposal) s.wantSinceUs = null;
  else s.wantSinceUs ??= nowUs;
  if (s.wantSinceUs !== null && mayProposeNow(step, s.wantSinceUs)) propose(step);
}

/**
 * Returns whether this node may propose now. Acceptors propose in id order, `stepUs` apart, and none does while it is
 * delaying another node's proposal.
 */
function mayProposeNow({ s, nowUs }: MembershipStep, wantSinceUs: number): boolean {
  const { suspectUs, stepUs } = s.config.timing;
  const isNodeAlive = (id: NodeId): boolean => isAlive(s.detector, id, nowUs, suspectUs);
  // A node that is about to exit might do so before it announces that its proposal was chosen.
  const mayPropose = (id: NodeId): boolean =>
    isNodeAlive(id) && s.detector.peers.get(id)?.last.stopping !== true;
  // A member that has restarted goes last, because only the others know whether to replace it at once (V-5).
  const goesLast = !isMember(s.chosen, s.self) && listMemberIds(s.chosen).includes(s.self.id);
  const earlierProposerCount = goesLast
    ? s.acceptors.length
    : s.acceptors.filter((id) => id < s.self.id && mayPropose(id)).length;
  const isDelayingOtherProposal =
    s.waiting !== null && s.waiting.from !== s.self.id && isNodeAlive(s.waiting.from);
  return (
    s.intent !== 'stopping' &&
    !isDelayingOtherProposal &&
    nowUs >= s.quietUntilUs &&
    nowUs >= wantSinceUs + earlierProposerCount * stepUs
  );
}
