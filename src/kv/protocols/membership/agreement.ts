/**
 * The acceptor and proposer handlers that agree on the next view, built on `paxos/`. Slot e decides view e, and slot e
 * + 1 opens when view e is known.
 */
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import { type View, includesRef, isMember } from '../membership.ts';
import { type Acceptor, accept, openSlot, promise } from '../paxos/acceptor.ts';
import { type Ballot, NO_BALLOT, compareBallots } from '../paxos/ballot.ts';
import { newProposal, onAccepted, onPromise, pendingAcceptors } from '../paxos/proposer.ts';
import type { AcceptorRecord } from './codec.ts';
import { shouldDeferPromise } from './dead-views.ts';
import { forgetGrants, refKey, stopLease } from './lease.ts';
import type { Accept, Hold, MembershipMessage, Nack, Prepare } from './messages.ts';
import { validateView } from './validate-view.ts';
import { type MembershipState, type MembershipStep, hasBug } from './state.ts';
import { desiredView } from './desired-view.ts';

export const HOLD_TIMER = 'membership hold';

/** Sends a message to any node. A message to this node waits in `mail` until its log position is durable. */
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

/** Learns a chosen view: discards the state of its slot and notifies the data path. */
export function learnView(step: MembershipStep, view: View): void {
  const { s, nowUs, out, port } = step;
  if (view.epoch <= s.chosen.epoch) return;
  s.chosen = view;
  if (s.acceptor !== null) openSlot(s.acceptor, view.epoch + 1);
  s.waiting = null;
  s.proposal = null;
  s.wantSinceUs = null;
  s.round = 0;
  s.quietUntilUs = 0;
  s.defeats = 0;
  forgetGrants(s.grants, view, nowUs);
  out.cancelTimer(HOLD_TIMER);
  persist(step);
  if (out.quiet !== true) out.event({ type: 'chosen', detail: view });
  const isRemoved = !isMember(view, s.self) && (view.maxInc[s.self.id] ?? 0) >= s.self.inc;
  if (isRemoved) retire(step);
  port.view(view);
  // The data path may never have installed a view with this node in it, and would then not reincarnate by itself.
  if (isRemoved) out.reborn();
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
  const a = s.acceptor;
  if (a === null || !isOpen(step, from, m)) return;
  s.round = Math.max(s.round, m.ballot.round);
  const outranks = compareBallots(m.ballot, a.promised) > 0;
  if (!promiseAndPersist(step, a, m.ballot)) return sendNack(step, from, m, 'ballot');
  if (outranks) s.waiting = null;
  if (from !== s.self.id) backOff(step);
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
  const before = a.promised;
  if (!promise(a, ballot)) return false;
  if (compareBallots(ballot, before) > 0) persist(step);
  return true;
}

export function onAccept(step: MembershipStep, from: NodeId, m: Accept): void {
  const { s } = step;
  const a = s.acceptor;
  if (a === null || !isOpen(step, from, m)) return;
  if (!promiseAndPersist(step, a, m.ballot)) return sendNack(step, from, m, 'ballot');
  if (validateView(s.chosen, m.view) !== undefined) return sendNack(step, from, m, 'invalid');
  s.waiting = { from, ballot: m.ballot, view: m.view };
  const isDropped = includesRef(s.chosen.full, s.self) && !includesRef(m.view.full, s.self);
  if (isDropped && s.intent === 'left' && !s.lease.stopped) relinquish(step);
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

/** Accepts the held proposal once every lease that it revokes has expired. */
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
  // A duplicate request gets the same response, which waits for the same log position.
  if (a.accepted === null || compareBallots(a.accepted.ballot, w.ballot) !== 0) {
    accept(a, w.ballot, w.view);
    persist(step);
  }
  // Other acceptors may hold the proposal for up to one more lease, so do not treat it as abandoned before then.
  const { leaseUs } = s.config.timing;
  if (w.from !== s.self.id) s.quietUntilUs = Math.max(s.quietUntilUs, nowUs + leaseUs);
  sendTo(step, w.from, { kind: 'ACCEPTED', slot: a.slot, ballot: w.ballot }, s.recordLsn);
}

/** Returns the local time at which the last lease that `view` revokes expires. */
function blockedUntil({ s }: MembershipStep, view: View): number {
  let until = 0;
  for (const [key, end] of s.grants.holds)
    if (end > until && !view.full.some((ref) => refKey(ref) === key)) until = end;
  const drops = s.chosen.full.some((ref) => !includesRef(view.full, ref));
  return drops && !hasBug(s, 'no-cold-wait') ? Math.max(until, s.grants.coldUntilUs) : until;
}

/** Reports whether the message is for the open slot. If it is not, the sender receives a DECIDE or a NACK. */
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

/** Starts a proposal for the open slot with a new ballot. */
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
  const p = step.s.proposal;
  if (p === null) return;
  const { slot, ballot } = p;
  const message: MembershipMessage =
    p.phase === 'prepare'
      ? { kind: 'PREPARE', slot, ballot }
      : { kind: 'ACCEPT', slot, ballot, view: p.value as View };
  const { held } = step.s;
  for (const id of pendingAcceptors(p, step.s.acceptors))
    if (p.phase === 'prepare' || (held.get(id) ?? 0) <= step.nowUs) sendTo(step, id, message);
}

/** Returns the proposal that a response refers to, or undefined if it is no longer active. */
function findProposal(
  { s }: MembershipStep,
  m: { slot: number; ballot: Ballot },
): NonNullable<typeof s.proposal> | undefined {
  const p = s.proposal;
  return p !== null && p.slot === m.slot && compareBallots(p.ballot, m.ballot) === 0
    ? p
    : undefined;
}

export function onPromised(
  step: MembershipStep,
  from: NodeId,
  m: Extract<MembershipMessage, { kind: 'PROMISE' }>,
): void {
  const p = findProposal(step, m);
  if (p === undefined || shouldDeferPromise(step, m.accepted?.value)) return;
  for (const [id, accepted] of p.promises)
    if (shouldDeferPromise(step, accepted?.value)) p.promises.delete(id);
  const phase = onPromise(p, from, m.accepted, step.s.quorum, () => desiredView(step));
  if (phase === 'begun') sendProposal(step);
  else if (phase === 'idle') step.s.proposal = null;
}

export function onAcceptedBy(
  step: MembershipStep,
  from: NodeId,
  m: Extract<MembershipMessage, { kind: 'ACCEPTED' }>,
): void {
  const p = findProposal(step, m);
  if (p === undefined || !onAccepted(p, from, step.s.quorum)) return;
  const view = p.value as View;
  for (const id of knownIds(step))
    if (id !== step.s.self.id) sendTo(step, id, { kind: 'DECIDE', view });
  learnView(step, view);
}

/** The acceptor responds without another request once the lease has expired. */
export function onHold(step: MembershipStep, from: NodeId, m: Hold): void {
  if (findProposal(step, m) !== undefined) step.s.held.set(from, step.nowUs + m.leftUs);
}

/**
 * Sends the latest view to an acceptor that is behind. Otherwise the ballot or the view is outdated, so the proposer
 * backs off.
 */
export function onNack(step: MembershipStep, from: NodeId, m: Nack): void {
  const { s } = step;
  if (findProposal(step, m) === undefined) return;
  if (m.why === 'behind') return sendTo(step, from, { kind: 'DECIDE', view: s.chosen });
  s.round = Math.max(s.round, m.promised.round);
  s.proposal = null;
  s.defeats++;
  backOff(step);
}

/** Yields to another proposer, with randomized exponential backoff. */
export function backOff({ s, nowUs }: MembershipStep): void {
  const longest = s.config.timing.stepUs * Math.min(2 ** s.defeats, 64);
  const wait = s.random === undefined ? longest : Math.ceil(longest / 2) + s.random.below(longest);
  s.quietUntilUs = Math.max(s.quietUntilUs, nowUs + wait);
}

/** Returns every node that may need to learn of a view: acceptors, members and nodes that have sent heartbeats. */
export function knownIds({ s }: MembershipStep): Set<NodeId> {
  const refs: readonly NodeRef[] = [...s.chosen.full, ...s.chosen.shadow];
  return new Set([...s.acceptors, ...refs.map((ref) => ref.id), ...s.detector.peers.keys()]);
}
