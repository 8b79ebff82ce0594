/**
 * Handles the admin commands JOIN, LEAVE and MEND. JOIN and LEAVE complete once they have taken effect. If that takes
 * too long, they return an error that says what they are waiting for, but remain in force.
 */
import { nodeName } from '../../../base/node-name.ts';
import type { NodeId } from '../../../base/operation.ts';
import { LOST_TEXT, has, isMember } from '../membership.ts';
import { newAcceptor } from '../paxos/acceptor.ts';
import { DONE, failure } from '../results.ts';
import { persist } from './agreement.ts';
import { isAlive } from './detector.ts';
import { beat } from './heartbeat.ts';
import { holdUs } from './lease.ts';
import type { MembershipCommand, Order, MembershipStep } from './state.ts';

/** The timeout of an admin command, as a multiple of the suspicion timeout. */
const PATIENCE = 60;

export function takeOrder(step: MembershipStep, id: number, { f }: MembershipCommand): void {
  const { s, nowUs, out } = step;
  if (f === 'mend') return mend(step, id);
  const fault = f === 'leave' ? leaveFault(step) : undefined;
  if (fault !== undefined) return out.reply(id, failure('ERR', fault), 0);
  for (const older of s.orders.filter((order) => order.f !== f))
    answer(step, older, `HERMES ${f.toUpperCase()} came after it`);
  if (f === 'leave') leave(step);
  else rejoin(step);
  const untilUs = nowUs + PATIENCE * s.config.timing.suspectUs;
  s.orders = [...s.orders, { id, f, untilUs }];
}

/** Runs after every step to complete the commands that have taken effect or timed out. */
export function settleOrders(step: MembershipStep): void {
  const { s, out, nowUs } = step;
  for (const order of s.orders) {
    if (isDone(step, order)) {
      drop(step, order);
      out.reply(order.id, DONE, s.recordLsn);
    } else if (order.f === 'join' && s.lost) answer(step, order, LOST_TEXT);
    else if (nowUs >= order.untilUs) answer(step, order, whatIsMissing(step, order));
  }
}

function isDone({ s, nowUs }: MembershipStep, { f }: Order): boolean {
  if (f === 'leave') return !isMember(s.chosen, s.self);
  return has(s.chosen.full, s.self) && nowUs < s.lease.untilUs;
}

function answer(step: MembershipStep, order: Order, message: string): void {
  drop(step, order);
  step.out.reply(order.id, failure(message === LOST_TEXT ? 'LOST' : 'ERR', message), 0);
}

function drop({ s }: MembershipStep, order: Order): void {
  s.orders = s.orders.filter((other) => other !== order);
}

function whatIsMissing(step: MembershipStep, { f }: Order): string {
  const after =
    f === 'join'
      ? 'it goes on trying'
      : 'it serves until then and goes on asking; HERMES JOIN takes that back';
  return `${missing(step, f)}; ${after}`;
}

function missing({ s, nowUs }: MembershipStep, f: Order['f']): string {
  const { suspectUs } = s.config.timing;
  const alive = (id: NodeId): boolean =>
    id === s.self.id ? s.acceptor !== null : isAlive(s.detector, id, nowUs, suspectUs);
  const reached = s.acceptors.filter(alive);
  if (reached.length < s.quorum)
    return `a majority of ${names(s.acceptors)} has to agree, and of them ${names(reached)} can be reached`;
  if (f === 'leave') return 'no view without it has been agreed on yet';
  if (has(s.chosen.shadow, s.self))
    return 'it is still copying the data (HERMES STATUS says how far it is)';
  return isMember(s.chosen, s.self)
    ? 'it has no lease yet'
    : 'the members have not let it in yet: each of them has to hear it, and it them';
}

function names(ids: readonly NodeId[]): string {
  return ids.length === 0 ? 'nobody' : ids.map(nodeName).join(' ');
}

/**
 * Lets an acceptor that lost its disk vote again, starting with the next view.
 *
 * This is safe only while the current view includes this incarnation. The previous incarnation's promises and
 * acceptances concerned views up to the first one that was undecided when the disk was lost. A view that includes this
 * incarnation was proposed after the loss, so it is that view or a later one, and the previous incarnation took no part
 * in any slot that is still open. It may have granted leases, so this incarnation waits for them to expire before it
 * accepts a view that revokes one.
 */
function mend(step: MembershipStep, id: number): void {
  const { s, nowUs, out } = step;
  const fault = mendFault(step);
  if (fault !== undefined) return out.reply(id, failure('ERR', fault), 0);
  if (s.acceptor === null) {
    s.acceptor = newAcceptor(s.chosen.epoch + 1);
    s.grants.coldUntilUs = Math.max(s.grants.coldUntilUs, nowUs + holdUs(s.config.timing.leaseUs));
    persist(step);
  }
  out.reply(id, DONE, s.recordLsn);
}

function mendFault({ s }: MembershipStep): string | undefined {
  if (!s.acceptors.includes(s.self.id))
    return `it never decided on views: that is for ${names(s.acceptors)}`;
  if (s.acceptor !== null || isMember(s.chosen, s.self)) return undefined;
  return 'the others have to take it in first: a view without it does not show that what it promised before is over';
}

/** Returns the reason why this node may not leave, if there is one. */
function leaveFault({ s }: MembershipStep): string | undefined {
  if (s.chosen.epoch === 0) return 'there is no view yet that it could leave';
  const last = s.chosen.full.length === 1 && has(s.chosen.full, s.self);
  return last
    ? 'the last full member cannot leave: nobody else holds the data. Let another node join first'
    : undefined;
}

/**
 * Asks to be removed from the next view and not to rejoin. The node keeps serving until a view without it is proposed,
 * at which point other nodes are known to hold the data.
 */
function leave(step: MembershipStep): void {
  const { s } = step;
  if (s.intent === 'left') return;
  s.intent = 'left';
  persist(step);
  beat(step);
}

/**
 * Cancels `leave`. An incarnation that has stopped serving cannot resume (L-7): if it is still a member, it rejoins
 * after its removal; otherwise it starts a new incarnation immediately.
 */
function rejoin(step: MembershipStep): void {
  const { s } = step;
  if (s.intent === 'member') return;
  s.intent = 'member';
  persist(step);
  if (s.lease.stopped && !isMember(s.chosen, s.self)) step.out.reborn();
  else beat(step);
}
