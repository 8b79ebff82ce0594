/**
 * The acceptor and proposer handlers that agree on the next view, built on `paxos/`. Slot e decides view e, and slot e
 * + 1 opens when view e is known.
 */
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import { type View, includesRef, isMember, listMemberIds } from '../membership.ts';
import { type Acceptor, accept, newAcceptor, openSlot, promise } from '../paxos/acceptor.ts';
import { type Ballot, NO_BALLOT, compareBallots } from '../paxos/ballot.ts';
import { newProposal, onAccepted, onPromise, pendingAcceptors } from '../paxos/proposer.ts';
import { trackViewChange } from './admission.ts';
import { chooseView, createObserver, findRecordUpdate } from './choose-view.ts';
import type { AcceptorRecord } from './codec.ts';
import { shouldDeferPromise } from './dead-views.ts';
import { holdUs, pruneGrants, refKey, stopLease } from './lease.ts';
import type { Accept, Hold, MembershipMessage, Nack, Prepare } from './messages.ts';
import { validateView } from './validate-view.ts';
import { type MembershipState, type MembershipStep, findVoter, hasBug } from './state.ts';
import { findSweepEnd, resetSweep } from './sweep.ts';

export const HOLD_TIMER = 'membership hold';

/** A log is compacted after about this many records or views, because only its last record matters. */
export const MAX_RECORDS = 64;

/** Sends a membership message. A message from this node to itself is queued until log position `after` is durable. */
export function sendTo(
  step: MembershipStep,
  to: NodeId,
  message: MembershipMessage,
  after = 0,
): void {
  if (to === step.s.self.id) step.s.mail.push({ lsn: after, message });
  else step.out.send(to, message, after);
}

/** Builds the log record of the current persistent state. */
export function buildRecord(s: MembershipState): AcceptorRecord {
  return {
    votes: s.acceptor !== null,
    acceptors: s.acceptors,
    chosen: s.chosen,
    promised: s.acceptor?.promised ?? NO_BALLOT,
    accepted: s.acceptor?.accepted ?? null,
    left: s.intent === 'left',
  };
}

/** Appends the persistent state to the log, and records the position that dependent responses must wait for. */
export function persist({ s, out }: MembershipStep): void {
  s.recordLsn = out.append(buildRecord(s));
}

/** Learns a chosen view: discards the Paxos state for its epoch and notifies the data path. */
export function learnView(step: MembershipStep, view: View): void {
  const { s, nowUs, out, port } = step;
  if (view.epoch <= s.chosen.epoch) return;
  trackViewChange(createObserver(step), view);
  if (s.sweep !== undefined) resetSweep(step, s.sweep, view);
  s.chosen = view;
  if (s.acceptor !== null) openSlot(s.acceptor, view.epoch + 1);
  else if (s.acceptors.includes(s.self.id) && isMember(view, s.self)) restoreVote(step);
  s.waiting = null;
  s.proposal = null;
  s.wantSinceUs = null;
  s.round = 0;
  s.quietUntilUs = 0;
  s.defeats = 0;
  pruneGrants(s.grants, view, nowUs);
  out.cancelTimer(HOLD_TIMER);
  // Sweeps never stop adding views, so their log cannot wait for the next boot to be compacted.
  const compacts =
    s.sweep !== undefined && port.log === undefined && view.epoch % MAX_RECORDS === 0;
  if (compacts) s.recordLsn = out.checkpoint([buildRecord(s)]);
  else persist(step);
  if (out.quiet !== true) out.event({ type: 'chosen', detail: view });
  const isRemoved = !isMember(view, s.self) && (view.maxInc[s.self.id] ?? 0) >= s.self.inc;
  if (isRemoved) retire(step);
  port.view(view);
  // Start a new incarnation explicitly, because a data path that never installed a view containing this node would not
  // request one.
  if (isRemoved) out.reborn();
}

/**
 * Lets an acceptor that lost its disk vote again, starting with the next view.
 *
 * This is safe only while the current view includes this incarnation. The previous incarnation's promises and
 * acceptances concerned views up to the first one that was undecided when the disk was lost. A view that includes this
 * incarnation was proposed after the loss, so it is that view or a later one, and the previous incarnation took no part
 * in any undecided Paxos instance. It may have granted leases, so this incarnation waits for them to expire before it
 * accepts a view that revokes one.
 */
function restoreVote({ s, nowUs, out }: MembershipStep): void {
  s.acceptor = newAcceptor(s.chosen.epoch + 1);
  s.grants.coldUntilUs = Math.max(s.grants.coldUntilUs, nowUs + holdUs(s.config.timing.leaseUs));
  out.event({ type: 'vote-restored' });
}

/** Permanently stops serving under this incarnation (L-7). */
export function retire({ s, out, port }: MembershipStep): void {
  stopLease(s.lease);
  s.serves = false;
  port.lease(0);
  if (out.quiet !== true) out.event({ type: 'retire', detail: s.self });
}

export function onPrepare(step: MembershipStep, from: NodeId, m: Prepare): void {
  const { s } = step;
  const a = findVoter(step);
  if (a === null || !isOpen(step, from, m)) return;
  // Proposers that cannot hear each other would otherwise keep restarting the wait for the leases.
  if (s.waiting !== null && s.waiting.from !== from) return;
  s.round = Math.max(s.round, m.ballot.round);
  const isHigherBallot = compareBallots(m.ballot, a.promised) > 0;
  if (!promiseAndPersist(step, a, m.ballot)) return sendNack(step, from, m, 'ballot');
  if (isHigherBallot) s.waiting = null;
  // A proposer that cannot receive repeats its request forever, so only the first copy delays this node's proposals.
  if (isHigherBallot && from !== s.self.id) backOff(step);
  const response = {
    kind: 'PROMISE',
    slot: m.slot,
    ballot: m.ballot,
    accepted: a.accepted,
  } as const;
  sendTo(step, from, response, s.recordLsn);
}

/** Promises the ballot and persists the promise. Returns false if a higher ballot was already promised. */
function promiseAndPersist(step: MembershipStep, a: Acceptor<View>, ballot: Ballot): boolean {
  const previousPromise = a.promised;
  if (!promise(a, ballot)) return false;
  if (compareBallots(ballot, previousPromise) > 0) persist(step);
  return true;
}

export function onAccept(step: MembershipStep, from: NodeId, m: Accept): void {
  const { s } = step;
  const a = findVoter(step);
  if (a === null || !isOpen(step, from, m)) return;
  if (!promiseAndPersist(step, a, m.ballot)) return sendNack(step, from, m, 'ballot');
  if (validateView(s.chosen, m.view) !== undefined) return sendNack(step, from, m, 'invalid');
  s.waiting = { from, ballot: m.ballot, view: m.view };
  const isDropped = includesRef(s.chosen.full, s.self) && !includesRef(m.view.full, s.self);
  if (isDropped && s.intent !== 'member' && !s.lease.stopped) relinquish(step);
  tryAccept(step);
}

/** Stops serving when this node's requested removal is proposed, so that acceptors need not wait for its lease. */
function relinquish(step: MembershipStep): void {
  if (!hasBug(step.s, 'serve-after-relinquish')) retire(step);
  for (const id of step.s.acceptors) sendTo(step, id, { kind: 'RELINQUISH' });
}

/** Ends the grants to an incarnation that has stopped serving (L-7). */
export function onRelinquish(step: MembershipStep, from: NodeRef): void {
  const { s, nowUs, out } = step;
  const key = refKey(from);
  if (s.grants.holds.has(key)) s.grants.holds.set(key, nowUs);
  s.grants.relinquished.add(key);
  if (out.quiet !== true) out.event({ type: 'relinquished', detail: { to: from, untilUs: nowUs } });
  tryAccept(step);
}

/** Accepts the delayed view proposal once every lease that it revokes has expired. */
export function tryAccept(step: MembershipStep): void {
  const { s, out, nowUs } = step;
  const { acceptor: a, waiting: w } = s;
  if (a === null || w === null) return;
  const untilUs = hasBug(s, 'no-lease-wait') ? 0 : blockedUntil(step, w.view);
  if (untilUs > nowUs) {
    const leftUs = untilUs - nowUs;
    out.setTimer(HOLD_TIMER, leftUs);
    return sendTo(step, w.from, { kind: 'HOLD', slot: a.slot, ballot: w.ballot, leftUs });
  }
  s.waiting = null;
  // A duplicate ACCEPT is not logged again. Its response waits for the same log position as the original's.
  if (a.accepted === null || compareBallots(a.accepted.ballot, w.ballot) !== 0) {
    accept(a, w.ballot, w.view);
    persist(step);
    // Other acceptors may delay the proposal for up to one more lease, so no competing one starts before then.
    const { leaseUs } = s.config.timing;
    if (w.from !== s.self.id) s.quietUntilUs = Math.max(s.quietUntilUs, nowUs + leaseUs);
  }
  sendTo(step, w.from, { kind: 'ACCEPTED', slot: a.slot, ballot: w.ballot }, s.recordLsn);
}

/** Returns the local time at which the last lease that `view` revokes expires. */
function blockedUntil({ s }: MembershipStep, view: View): number {
  let until = 0;
  for (const [key, end] of s.grants.holds)
    if (end > until && !view.full.some((ref) => refKey(ref) === key)) until = end;
  const removesFullMember = s.chosen.full.some((ref) => !includesRef(view.full, ref));
  return removesFullMember && !hasBug(s, 'no-cold-wait')
    ? Math.max(until, s.grants.coldUntilUs)
    : until;
}

/**
 * Returns whether the message is for the next undecided epoch. If it is not, the sender receives a DECIDE or a NACK.
 */
function isOpen(step: MembershipStep, from: NodeId, m: Prepare | Accept): boolean {
  const { s } = step;
  if (m.slot === s.chosen.epoch + 1) return true;
  if (m.slot <= s.chosen.epoch) sendTo(step, from, { kind: 'DECIDE', view: s.chosen });
  else sendNack(step, from, m, 'behind');
  return false;
}

function sendNack(
  step: MembershipStep,
  from: NodeId,
  m: Prepare | Accept,
  reason: Nack['why'],
): void {
  const promised = step.s.acceptor?.promised ?? NO_BALLOT;
  sendTo(step, from, { kind: 'NACK', slot: m.slot, ballot: m.ballot, why: reason, promised });
}

/** Starts a proposal for the next view with a new ballot. */
export function propose(step: MembershipStep): void {
  const { s } = step;
  s.round++;
  s.held.clear();
  const inc = hasBug(s, 'ballot-reuse') ? 0 : s.self.inc;
  s.proposal = newProposal(s.chosen.epoch + 1, { round: s.round, id: s.self.id, inc });
  sendProposal(step);
}

/** Sends the request of the current phase to all acceptors that have not responded. */
export function sendProposal(step: MembershipStep): void {
  const proposal = step.s.proposal;
  if (proposal === null) return;
  const { slot, ballot } = proposal;
  const message: MembershipMessage =
    proposal.phase === 'prepare'
      ? { kind: 'PREPARE', slot, ballot }
      : { kind: 'ACCEPT', slot, ballot, view: proposal.value as View };
  const { held } = step.s;
  for (const id of pendingAcceptors(proposal, step.s.acceptors))
    if (proposal.phase === 'prepare' || (held.get(id) ?? 0) <= step.nowUs)
      sendTo(step, id, message);
}

/** Returns the proposal that a response refers to, or undefined if it is no longer active. */
function findProposal(
  { s }: MembershipStep,
  m: { slot: number; ballot: Ballot },
): NonNullable<typeof s.proposal> | undefined {
  const proposal = s.proposal;
  return proposal !== null &&
    proposal.slot === m.slot &&
    compareBallots(proposal.ballot, m.ballot) === 0
    ? proposal
    : undefined;
}

export function onPromised(
  step: MembershipStep,
  from: NodeId,
  m: Extract<MembershipMessage, { kind: 'PROMISE' }>,
): void {
  const proposal = findProposal(step, m);
  if (proposal === undefined || shouldDeferPromise(step, m.accepted?.value)) return;
  for (const [id, accepted] of proposal.promises)
    if (shouldDeferPromise(step, accepted?.value)) proposal.promises.delete(id);
  const phase = onPromise(
    proposal,
    from,
    m.accepted,
    step.s.quorum,
    () =>
      chooseView(createObserver(step)) ??
      findSweepEnd(step.s, step.nowUs) ??
      findRecordUpdate(step),
  );
  if (phase === 'begun') sendProposal(step);
  else if (phase === 'idle') step.s.proposal = null;
}

export function onAcceptedBy(
  step: MembershipStep,
  from: NodeId,
  m: Extract<MembershipMessage, { kind: 'ACCEPTED' }>,
): void {
  const proposal = findProposal(step, m);
  if (proposal === undefined || !onAccepted(proposal, from, step.s.quorum)) return;
  const view = proposal.value as View;
  for (const id of knownIds(step))
    if (id !== step.s.self.id) sendTo(step, id, { kind: 'DECIDE', view });
  learnView(step, view);
}

/** Handles HOLD by pausing retransmission to that acceptor, which responds by itself once the leases have expired. */
export function onHold(step: MembershipStep, from: NodeId, m: Hold): void {
  if (findProposal(step, m) !== undefined) step.s.held.set(from, step.nowUs + m.leftUs);
}

/**
 * Handles a NACK. An acceptor that is behind is sent the latest view. Any other NACK means that the ballot or the
 * proposed view is outdated, so the proposer backs off.
 */
export function onNack(step: MembershipStep, from: NodeId, m: Nack): void {
  const { s } = step;
  const proposal = findProposal(step, m);
  if (proposal === undefined) return;
  if (m.why === 'behind') return sendTo(step, from, { kind: 'DECIDE', view: s.chosen });
  s.round = Math.max(s.round, m.promised.round);
  s.proposal = null;
  s.defeats++;
  backOff(step);
}

/** Yields to another proposer, with randomized exponential backoff. */
export function backOff({ s, nowUs }: MembershipStep): void {
  const baseDelayUs = s.config.timing.stepUs * Math.min(2 ** s.defeats, 64);
  const delayUs =
    s.random === undefined ? baseDelayUs : Math.ceil(baseDelayUs / 2) + s.random.below(baseDelayUs);
  s.quietUntilUs = Math.max(s.quietUntilUs, nowUs + delayUs);
}

/** Returns every node that may need to learn of a view: acceptors, members and nodes that have sent heartbeats. */
export function knownIds({ s }: MembershipStep): Set<NodeId> {
  return new Set([...s.acceptors, ...listMemberIds(s.chosen), ...s.detector.peers.keys()]);
}
