/** Routes the core's inputs to their handlers, and completes the work that each input enables. */
import type { NodeId } from '../../../../base/operation.ts';
import type { TimerId } from '../../machine.ts';
import { accept, join, learn, preAccept, validate } from './acceptor.ts';
import {
  fetchCommitted,
  install,
  maxInstances,
  onFetch,
  resendCommit,
  sendCollected,
} from './catch-up.ts';
import { onAcceptOk, onPreAcceptOk, proposeNext, retry } from './coordinator.ts';
import { executeReady } from './execution.ts';
import { type InstanceId, contains, isSameId } from './instance.ts';
import { type CoreMessage, type CoreRequest, isRequest } from './messages.ts';
import { onRecoverOk, onValidateOk, recoverKey, resumeWaiting } from './recovery.ts';
import {
  type ActiveKey,
  type Context,
  type Instance,
  WINDOW,
  findInstance,
  getInstance,
} from './state.ts';

/** The timer that drives retransmission for all keys. */
export const RESEND_TIMER = 'resend';
/** The prefix of the recovery timers, which the key follows. */
export const RECOVER_TIMER = 'recover ';
/** The number of times that the recovery timeout may double. */
const MAX_DOUBLINGS = 5;

export function onMessage(c: Context, k: ActiveKey, from: NodeId, m: CoreMessage): void {
  if (m.kind === 'FETCH') return onFetch(c, k, from, m.executed);
  if (m.kind === 'SNAPSHOT') return install(c, k, m.summary);
  if (isRequest(m)) return onRequest(c, k, from, m);
  if (contains(k.summary.executed, m.id)) return;
  const instance = m.kind === 'COMMIT' ? admit(c, k, m.id) : findInstance(k, m.id);
  if (instance === undefined || instance.phase === 'committed') return;
  if (m.kind === 'COMMIT') learn(c, k, instance, m.value);
  else if (m.kind === 'PREACCEPTOK') onPreAcceptOk(c, k, instance, from, m);
  else if (m.kind === 'ACCEPTOK') onAcceptOk(c, k, instance, from, m);
  else if (m.kind === 'RECOVEROK') onRecoverOk(c, k, instance, from, m);
  else if (m.kind === 'VALIDATEOK') onValidateOk(c, k, instance, from, m);
  else if (m.kind === 'WAITING') instance.hasManyVotes = true;
  else join(c, k, instance, m.ballot);
}

/** Returns an instance, unless creating it would let the backlog of a lagging node grow without bound. */
function admit(c: Context, k: ActiveKey, id: InstanceId): Instance | undefined {
  const isNeededNext = id.number <= k.summary.executed[id.owner]! + WINDOW;
  const hasSpace = isNeededNext || k.instances.length < maxInstances(c);
  return hasSpace ? getInstance(k, id) : findInstance(k, id);
}

function onRequest(c: Context, k: ActiveKey, from: NodeId, m: CoreRequest): void {
  const { key, id } = m;
  if (contains(k.summary.executed, id)) return sendCollected(c, k, from, id);
  const instance = admit(c, k, id);
  if (instance === undefined) return;
  const { phase, ballot: joined, value } = instance;
  const ballot = m.kind === 'PREACCEPT' ? 0 : m.ballot;
  if (phase === 'committed') return resendCommit(c, k, from, id, value);
  if (ballot < joined) return c.out.send(from, { kind: 'NACK', key, id, ballot: joined });
  if (m.kind === 'ACCEPT') c.out.send(from, accept(c, k, instance, m));
  else if (m.kind === 'RECOVER') c.out.send(from, join(c, k, instance, ballot));
  else if (m.kind === 'VALIDATE') c.out.send(from, validate(c, k, instance, m.proposal));
  else if (phase !== 'accepted') c.out.send(from, preAccept(c, k, instance, m.proposal));
  // Another node is recovering the instance, and competing with it would only delay both.
  if (ballot > joined) armRecovery(c, k);
}

/** Executes and proposes whatever has become possible, and then updates the key's timers or frees its state. */
export function advance(c: Context, k: ActiveKey): void {
  do executeReady(c, k);
  while (resumeWaiting(c, k) || proposeNext(c, k));
  const oldest = k.instances[0]?.id;
  if (oldest === undefined) {
    if (k.watched !== null) c.out.cancelTimer(RECOVER_TIMER + k.key);
    c.core.active.delete(k.key);
  } else if (k.watched === null || !isSameId(k.watched, oldest)) {
    Object.assign(k, { watched: oldest, watchedUs: c.nowUs, attempts: 0 });
    armRecovery(c, k);
    armResend(c);
  }
}

/** The timeout differs between nodes and backs off, so that competing recoveries eventually stop overlapping. */
function armRecovery({ config, out }: Context, { key, attempts }: ActiveKey): void {
  const factor = (1 + config.self / config.members.length) * 2 ** Math.min(attempts, MAX_DOUBLINGS);
  out.setTimer(RECOVER_TIMER + key, Math.round(config.timing['recoverUs']! * factor));
}

function armResend({ config, core, out }: Context): void {
  if (core.isResendArmed || core.active.size === 0) return;
  core.isResendArmed = true;
  out.setTimer(RESEND_TIMER, config.timing['retransmitUs']!);
}

/** Handles a timer, and reports whether it belongs to the core. */
export function onTimer(c: Context, timer: TimerId): boolean {
  if (timer === RESEND_TIMER) {
    c.core.isResendArmed = false;
    // Saving the state sorts the keys, and a loaded state must behave like the original.
    for (const key of [...c.core.active.keys()].sort()) resend(c, c.core.active.get(key)!);
    armResend(c);
    return true;
  }
  if (!timer.startsWith(RECOVER_TIMER)) return false;
  const k = c.core.active.get(timer.slice(RECOVER_TIMER.length));
  if (k === undefined) return true;
  if (recoverKey(c, k)) k.attempts++;
  armRecovery(c, k);
  advance(c, k);
  return true;
}

function resend(c: Context, k: ActiveKey): void {
  const dueUs = c.nowUs - c.config.timing['retransmitUs']!;
  for (const instance of k.instances) {
    const { round } = instance;
    if (round !== null && round.sentUs <= dueUs) retry(c, k, instance, round);
  }
  // The responses to a round already report whether its instance has committed.
  const needsPeers = k.instances.some(({ round }) => round === null || round.phase === 'wait');
  if (needsPeers && k.watchedUs <= dueUs) fetchCommitted(c, k, true);
}
