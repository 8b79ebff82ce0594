/** How a follower handles INV and VAL messages (§3.2 of the paper). */
import type { NodeRef } from '../../../base/operation.ts';
import { failure } from '../results.ts';
import { answer, note } from './answers.ts';
import { countAck, finish, giveUp } from './coordinator.ts';
import { isEarly, witness } from './early-validation.ts';
import type { Inv, Val } from './messages.ts';
import {
  type Core,
  type Installed,
  type KeyRec,
  type Pend,
  become,
  hold,
  restartReplayTimer,
  sendOthers,
  touch,
  waitingOf,
} from './state.ts';

export function onInv(s: Core, installed: Installed, from: NodeRef, m: Inv, rec: KeyRec): void {
  const order = s.compare(m.ts, rec.ts);
  if (order > 0) adopt(s, installed, from, m, rec);
  else if (order === 0) again(s, installed, from, m, rec);
  else stale(s, installed, from, m, rec);
  if (s.options.o3 && order >= 0) witness(s, installed, rec, m.ts, from.id);
  // X2: a node that sends an INV with a higher timestamp has either held the lower one or never will.
  const pend = rec.pend;
  if (s.options.x2 && pend?.kind === 'write' && s.compare(m.ts, pend.ts) > 0)
    countAck(s, installed, rec, pend, from.id, true);
}

/** Adopts a newer update. The key stays Invalid until all members are known to have it. */
function adopt(s: Core, installed: Installed, from: NodeRef, m: Inv, rec: KeyRec): void {
  const overtaken = rec.pend;
  s.counters.adopted++;
  rec.ts = m.ts;
  hold(s, rec, m.value);
  rec.rmw = m.rmw;
  rec.lastWriter = from;
  const open = stillOpen(overtaken);
  become(s, rec, 'I', open);
  if (overtaken !== undefined) overtake(s, rec, open ?? overtaken);
  note(s, 'adopt', rec, m.ts, undefined, m);
  acknowledge(s, installed, from, m, false);
  restartReplayTimer(s, rec);
}

/**
 * Returns the superseded update if it stays pending, which only a write does. With the injected bug
 * `complete-on-higher-val`, so does a replay that has inherited the clients of a superseded write.
 */
function stillOpen(pend: Pend | undefined): Pend | undefined {
  if (pend?.kind === 'replay' && pend.clients.length > 0) return { ...pend, kind: 'write' };
  return pend?.kind === 'write' ? pend : undefined;
}

/**
 * Handles a superseded update: a write continues (state T), a replay is dropped, and a read-modify-write is doomed
 * (R-3.4).
 */
function overtake(s: Core, rec: KeyRec, pend: Pend): void {
  if (pend.kind === 'write') {
    if (s.bugs['complete-on-higher-inv']) abandon(s, rec, pend, () => finish(s, rec, pend));
    if (s.bugs['reject-overtaken']) abandon(s, rec, pend, () => rejectAll(s, pend));
    return;
  }
  giveUp(s, rec);
  const client = pend.clients[0];
  if (pend.kind === 'replay' || client === undefined) return;
  s.counters.doomed++;
  note(s, 'doom', rec, pend.ts, client.id);
  if (s.bugs['abort-at-once']) {
    rejectAll(s, pend);
    return;
  }
  client.phase = 'doomed';
  waitingOf(rec).doomed = { ts: pend.ts, request: client };
}

/** Ends the pending write immediately. Only injected bugs use this. */
function abandon(s: Core, rec: KeyRec, pend: Pend, tell: () => void): void {
  if (rec.pend !== pend) return;
  become(s, rec, rec.state, undefined);
  giveUp(s, rec);
  tell();
}

function rejectAll(s: Core, pend: Pend): void {
  for (const client of pend.clients) answer(s, client, failure('ABORTED', 'overtaken'));
}

/** Handles an INV for the current timestamp, which is a retransmission or a replay. */
function again(s: Core, installed: Installed, from: NodeRef, m: Inv, rec: KeyRec): void {
  // only the coordinator decides whether its read-modify-write commits.
  const own = rec.pend?.kind === 'rmw' && s.compare(rec.pend.ts, m.ts) === 0;
  if (own && !s.bugs['ack-own-replay']) return;
  rec.lastWriter = from;
  if (rec.state === 'V' && s.options.x3) {
    const val: Val = { kind: 'VAL', key: m.key, epoch: installed.view.epoch, ts: rec.ts };
    s.out.send(from.id, val, 0);
    return;
  }
  acknowledge(s, installed, from, m, false);
  restartReplayTimer(s, rec);
}

/** Handles an INV whose timestamp is lower than the local one. */
function stale(s: Core, installed: Installed, from: NodeRef, m: Inv, rec: KeyRec): void {
  if (m.rmw && !s.bugs['ack-stale-rmw']) {
    // of two read-modify-writes with the same base version, the lower one must not be acknowledged.
    sendOwn(s, installed, from, rec);
    return;
  }
  acknowledge(s, installed, from, m, true);
  const helps = !s.bugs['no-help'] && (installed.full || !s.bugs['help-by-full-members']);
  if (m.re && rec.state === 'I' && rec.pend === undefined && helps) {
    s.counters.helps++;
    note(s, 'help', rec);
    sendOwn(s, installed, from, rec);
  }
}

function acknowledge(s: Core, installed: Installed, from: NodeRef, m: Inv, sup: boolean): void {
  const epoch = installed.view.epoch;
  const ack = { kind: 'ACK', key: m.key, epoch, ts: m.ts, sup } as const;
  if (!sup && isEarly(s, m.rmw)) sendOthers(s, installed, ack);
  else s.out.send(from.id, ack, 0);
}

/** Responds to a stale INV with an INV for the local version. */
function sendOwn(s: Core, installed: Installed, to: NodeRef, rec: KeyRec): void {
  const rmw = rec.rmw && !s.bugs['replay-drops-flag'];
  const { key, ts, value } = rec;
  const epoch = installed.view.epoch;
  s.out.send(to.id, { kind: 'INV', key, epoch, ts, rmw, value, re: false }, 0);
}

export function onVal(s: Core, m: Val, rec: KeyRec): void {
  const pend = rec.pend;
  if (s.compare(m.ts, rec.ts) === 0 || s.bugs['val-any-timestamp']) {
    if (rec.state !== 'V') validated(s, rec, pend);
    return;
  }
  // X3 requires this, because a Valid peer always responds with VAL instead of ACK.
  const own = pend?.kind === 'write' && s.compare(m.ts, pend.ts) === 0;
  if (!own || s.bugs['val-own-ignored']) return;
  become(s, rec, rec.state, undefined);
  finish(s, rec, pend);
}

/** Marks the local timestamp as committed. An older local write stays pending (state V+p). */
function validated(s: Core, rec: KeyRec, pend: Pend | undefined): void {
  const over =
    pend !== undefined && (s.compare(pend.ts, rec.ts) === 0 || s.bugs['complete-on-higher-val']);
  become(s, rec, 'V', over ? undefined : pend);
  note(s, 'validate', rec);
  if (over) finish(s, rec, pend);
  touch(s, rec);
}
