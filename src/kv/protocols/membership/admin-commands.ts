/**
 * Handles the admin commands JOIN, LEAVE and MEND, and the handover before a stop. JOIN and LEAVE complete once they have taken effect. If that takes
 * too long, they return an error that says what they are waiting for, but remain in force. A LEAVE is cancelled if its
 * client disconnects before that.
 */
import { nodeName } from '../../../base/node-name.ts';
import type { NodeId } from '../../../base/operation.ts';
import { DATA_LOST_MESSAGE, includesRef, isMember } from '../membership.ts';
import { CANCELLED, DONE, failure } from '../results.ts';
import { persist } from './agreement.ts';
import { createObserver } from './choose-view.ts';
import { isAlive } from './detector.ts';
import { mayStop } from './eviction.ts';
import { sendHeartbeats } from './heartbeat.ts';
import {
  type MembershipCommand,
  type MembershipStep,
  type PendingCommand,
  findVoter,
} from './state.ts';
import { onHealthyDisk } from './sweep.ts';

/** The timeout of an admin command, as a multiple of the suspicion timeout. */
const TIMEOUT_FACTOR = 60;

export function onAdminCommand(step: MembershipStep, id: number, command: MembershipCommand): void {
  const { s, nowUs, out } = step;
  if (command.f === 'cancel') {
    cancelLeave(step, command.id);
    return out.reply(id, DONE, 0);
  }
  const { f } = command;
  if (f === 'mend') {
    const error = checkVote(step);
    return out.reply(id, error === undefined ? DONE : failure('ERR', error), s.recordLsn);
  }
  if (f === 'stop') return handOver(step, id);
  if (f === 'disk-is-healthy') {
    onHealthyDisk(step);
    return out.reply(id, DONE, 0);
  }
  const error =
    s.intent === 'stopping' ? 'it is stopping' : f === 'leave' ? checkCanLeave(step) : undefined;
  if (error !== undefined) return out.reply(id, failure('ERR', error), 0);
  for (const earlierCommand of s.orders.filter((order) => order.f !== f))
    failCommand(step, earlierCommand, `HERMES ${f.toUpperCase()} came after it`);
  if (f === 'leave') leave(step);
  else rejoin(step);
  const untilUs = nowUs + TIMEOUT_FACTOR * s.config.timing.suspectUs;
  s.orders = [...s.orders, { id, f, untilUs }];
}

/** A node stops serving when its removal is proposed. A JOIN is never cancelled, because every node tries to join. */
function cancelLeave(step: MembershipStep, id: number): void {
  const { s, out } = step;
  const command = s.orders.find((order) => order.id === id);
  if (command?.f !== 'leave' || s.lease.stopped) return;
  removeCommand(step, command);
  if (s.orders.length === 0) rejoin(step);
  out.reply(id, CANCELLED, s.recordLsn);
}

/** Runs after every step to complete the commands that have taken effect or timed out. */
export function settleAdminCommands(step: MembershipStep): void {
  const { s, out, nowUs } = step;
  for (const command of s.orders) {
    if (isDone(step, command)) {
      removeCommand(step, command);
      out.reply(command.id, DONE, s.recordLsn);
    } else if (command.f === 'join' && s.lost) failCommand(step, command, DATA_LOST_MESSAGE);
    else if (nowUs >= command.untilUs) failCommand(step, command, describeTimeout(step, command));
  }
}

function isDone(step: MembershipStep, { f }: PendingCommand): boolean {
  const { s, nowUs } = step;
  if (f === 'stop') return !isMember(s.chosen, s.self) || !mayStop(createObserver(step), s.self);
  if (f === 'leave') return !isMember(s.chosen, s.self);
  return includesRef(s.chosen.full, s.self) && nowUs < s.lease.untilUs;
}

function failCommand(step: MembershipStep, command: PendingCommand, message: string): void {
  removeCommand(step, command);
  step.out.reply(command.id, failure(message === DATA_LOST_MESSAGE ? 'LOST' : 'ERR', message), 0);
}

function removeCommand({ s }: MembershipStep, command: PendingCommand): void {
  s.orders = s.orders.filter((other) => other !== command);
}

function describeTimeout(step: MembershipStep, { f }: PendingCommand): string {
  const outcome =
    f === 'join'
      ? 'it goes on trying'
      : 'it serves until then and goes on asking; HERMES JOIN takes that back';
  return `${describeBlocker(step, f)}; ${outcome}`;
}

function describeBlocker({ s, nowUs }: MembershipStep, f: PendingCommand['f']): string {
  const { suspectUs } = s.config.timing;
  const isReachable = (id: NodeId): boolean =>
    id === s.self.id ? s.acceptor !== null : isAlive(s.detector, id, nowUs, suspectUs);
  const liveIds = s.acceptors.filter(isReachable);
  if (liveIds.length < s.quorum)
    return `a majority of ${formatNodes(s.acceptors)} has to agree, and of them ${formatNodes(liveIds)} can be reached`;
  if (f === 'leave')
    return 'no view without it has been agreed on yet, which needs copies on a majority of the other replicas';
  if (includesRef(s.chosen.shadow, s.self))
    return 'it is still copying the data (HERMES STATUS says how far it is)';
  return isMember(s.chosen, s.self)
    ? 'it has no lease yet'
    : 'the members have not let it in yet: each of them has to hear it, and it them';
}

function formatNodes(ids: readonly NodeId[]): string {
  return ids.length === 0 ? 'nobody' : ids.map(nodeName).join(' ');
}

/** Returns the reason why this node does not vote. An acceptor resumes that by itself, when a view includes it. */
function checkVote(step: MembershipStep): string | undefined {
  const { s } = step;
  if (!s.acceptors.includes(s.self.id))
    return `it never decided on views: that is for ${formatNodes(s.acceptors)}`;
  if (findVoter(step) !== null) return undefined;
  return 'it votes again when it has rejoined, which needs a majority of the other acceptors; its log says what it is waiting for';
}

/** V-7: asks to be removed, so that the others need not wait until they suspect this node and its lease has expired. */
function handOver(step: MembershipStep, id: number): void {
  const { s, nowUs } = step;
  s.orders = [...s.orders, { id, f: 'stop', untilUs: nowUs + s.config.timing.stableUs }];
  if (s.intent !== 'member') return;
  s.intent = 'stopping';
  sendHeartbeats(step);
}

/** Returns the reason why this node may not leave, if there is one. */
function checkCanLeave({ s }: MembershipStep): string | undefined {
  if (s.chosen.epoch === 0) return 'there is no view yet that it could leave';
  const isLastFullMember = s.chosen.full.length === 1 && includesRef(s.chosen.full, s.self);
  return isLastFullMember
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
  sendHeartbeats(step);
}

/**
 * Cancels an earlier LEAVE command. An incarnation that has stopped serving cannot resume (L-7): if it is still a
 * member, it rejoins after its removal; otherwise the node starts a new incarnation immediately.
 */
function rejoin(step: MembershipStep): void {
  const { s } = step;
  if (s.intent === 'member') return;
  s.intent = 'member';
  persist(step);
  if (s.lease.stopped && !isMember(s.chosen, s.self)) step.out.reborn();
  else sendHeartbeats(step);
}
