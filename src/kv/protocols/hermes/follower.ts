/** How a follower handles INV and VAL messages (§3.2 of the paper). */
import type { BytesLike } from '../../../base/byte-view.ts';
import type { NodeRef } from '../../../base/operation.ts';
import { failure } from '../results.ts';
import { respond, emitEvent } from './responses.ts';
import { countAck, finishUpdate, cancelRetransmission } from './coordinator.ts';
import { usesEarlyValidation, recordWitness } from './early-validation.ts';
import { logVersion } from './log-entries.ts';
import { type Inv, type Val, retainMessage } from './messages.ts';
import { broadcast, buildAck, buildInv, buildVal, send } from './outbox.ts';
import {
  type Core,
  type InstalledView,
  type KeyRecord,
  type PendingUpdate,
  setState,
  setValue,
  restartReplayTimer,
  touch,
  getWaiters,
} from './state.ts';
import { retainVersion, serveSupersededReads } from './superseded-reads.ts';
import { claimIfOvertaken } from './turns.ts';
import { listClients } from './update-clients.ts';

export function onInv(
  s: Core,
  installed: InstalledView,
  from: NodeRef,
  m: Inv<BytesLike>,
  rec: KeyRecord,
): void {
  const order = s.compare(m.ts, rec.ts);
  if (order > 0) adopt(s, installed, from, m, rec);
  else if (order === 0) onDuplicateInv(s, installed, from, m, rec);
  else onStaleInv(s, installed, from, m, rec);
  if (s.options.o3 && order >= 0) recordWitness(s, installed, rec, m.ts, from.id);
  // Option X2: an INV with a higher timestamp counts as an ACK of the pending write, because its sender has either held
  // the lower timestamp or never will.
  const pending = rec.pend;
  if (s.options.x2 && pending?.kind === 'write' && s.compare(m.ts, pending.ts) > 0)
    countAck(s, installed, rec, pending, from.id, true);
}

/** Adopts a newer update. The key stays Invalid until all members are known to have it. */
function adopt(
  s: Core,
  installed: InstalledView,
  from: NodeRef,
  m: Inv<BytesLike>,
  rec: KeyRecord,
): void {
  adoptVersion(s, from, m, rec);
  logVersion(s, rec);
  acknowledge(s, installed, from, m, rec, false);
  // A key needs no settling if nothing waits for it and a full member is driving its update.
  const isAwaited = rec.waiting !== undefined || rec.turns !== undefined || rec.replayArmed;
  if (isAwaited || installed.isFull[from.id] !== true) restartReplayTimer(s, rec);
}

export function adoptVersion(s: Core, from: NodeRef, m: Inv<BytesLike>, rec: KeyRecord): void {
  const superseded = rec.pend;
  s.counters.adopted++;
  retainVersion(s, rec);
  rec.ts = m.ts;
  setValue(s, rec, m.value);
  rec.rmw = m.rmw;
  rec.lastWriter = from;
  const survivor = survivingUpdate(superseded);
  setState(s, rec, 'I', survivor);
  if (superseded !== undefined) supersede(s, rec, survivor ?? superseded);
  if (s.out.quiet !== true) emitEvent(s, 'adopt', rec, m.ts, undefined, retainMessage(m));
  if (rec.waiting !== undefined) claimIfOvertaken(s, rec);
}

/**
 * Returns the update that stays pending after a higher timestamp has superseded it. Only writes stay pending. The
 * injected bug `complete-on-higher-val` can leave a replay with the clients of a write, and that counts as a write too.
 */
function survivingUpdate(pending: PendingUpdate | undefined): PendingUpdate | undefined {
  if (pending?.kind === 'replay' && pending.firstClient !== undefined)
    return { ...pending, kind: 'write' };
  return pending?.kind === 'write' ? pending : undefined;
}

/**
 * Handles a pending update that a higher timestamp has superseded: a write continues (state T), a replay is dropped,
 * and a read-modify-write is marked `doomed` until its outcome is known.
 */
function supersede(s: Core, rec: KeyRecord, pending: PendingUpdate): void {
  if (pending.kind === 'write') {
    if (s.bugs['complete-on-higher-inv'])
      abandon(s, rec, pending, () => finishUpdate(s, rec, pending));
    if (s.bugs['reject-overtaken']) abandon(s, rec, pending, () => rejectAll(s, pending));
    return;
  }
  cancelRetransmission(s, rec);
  const client = pending.firstClient;
  if (pending.kind === 'replay' || client === undefined) return;
  s.counters.doomed++;
  emitEvent(s, 'doom', rec, pending.ts, client.id);
  if (s.bugs['abort-at-once']) {
    rejectAll(s, pending);
    return;
  }
  const requests = listClients(pending);
  for (const request of requests) {
    request.phase = 'doomed';
    request.result = undefined;
  }
  getWaiters(rec).doomed = { ts: pending.ts, requests };
}

/** Ends the pending write without waiting for its acknowledgements. Only injected bugs call this function. */
function abandon(
  s: Core,
  rec: KeyRecord,
  pending: PendingUpdate,
  respondToClients: () => void,
): void {
  if (rec.pend !== pending) return;
  setState(s, rec, rec.state, undefined);
  cancelRetransmission(s, rec);
  respondToClients();
}

function rejectAll(s: Core, pending: PendingUpdate): void {
  for (const client of listClients(pending)) respond(s, client, failure('ABORTED', 'overtaken'));
}

/** Handles an INV for the current timestamp, which is a retransmission or a replay. */
function onDuplicateInv(
  s: Core,
  installed: InstalledView,
  from: NodeRef,
  m: Inv<BytesLike>,
  rec: KeyRecord,
): void {
  // only the coordinator decides whether its read-modify-write commits.
  const isLocal = rec.pend?.kind === 'rmw' && s.compare(rec.pend.ts, m.ts) === 0;
  if (isLocal && !s.bugs['ack-own-replay']) return;
  rec.lastWriter = from;
  if (rec.state === 'V' && s.options.x3) {
    send(s, from.id, buildVal(s, installed, rec, rec.ts));
    return;
  }
  acknowledge(s, installed, from, m, rec, false);
  restartReplayTimer(s, rec);
}

/** Handles an INV whose timestamp is lower than the local one. */
function onStaleInv(
  s: Core,
  installed: InstalledView,
  from: NodeRef,
  m: Inv<BytesLike>,
  rec: KeyRecord,
): void {
  if (m.rmw && !s.bugs['ack-stale-rmw']) {
    // of two read-modify-writes with the same base version, the lower one must not be acknowledged.
    sendLocalVersion(s, installed, from, rec);
    return;
  }
  acknowledge(s, installed, from, m, rec, true);
  const sendsNewerVersion =
    !s.bugs['no-help'] && (installed.full || !s.bugs['help-by-full-members']);
  if (m.re && rec.state === 'I' && rec.pend === undefined && sendsNewerVersion) {
    s.counters.helps++;
    emitEvent(s, 'help', rec);
    sendLocalVersion(s, installed, from, rec);
  }
}

function acknowledge(
  s: Core,
  installed: InstalledView,
  from: NodeRef,
  m: Inv<BytesLike>,
  rec: KeyRecord,
  sup: boolean,
): void {
  const ack = buildAck(s, installed, rec, m, sup);
  if (!sup && usesEarlyValidation(s, m.rmw)) broadcast(s, installed, ack);
  else send(s, from.id, ack);
}

/** Responds to a stale INV with an INV for the local version, unless that may belong to an open group (G-5). */
function sendLocalVersion(s: Core, installed: InstalledView, to: NodeRef, rec: KeyRecord): void {
  if (rec.locks > 0) return;
  const rmw = rec.rmw && !s.bugs['replay-drops-flag'];
  send(s, to.id, buildInv(s, installed, rec, undefined, rmw, false));
}

/** Returns whether the key has become Valid. */
export function onVal(s: Core, m: Pick<Val, 'ts'>, rec: KeyRecord): boolean {
  const pending = rec.pend;
  if (s.compare(m.ts, rec.ts) === 0 || s.bugs['val-any-timestamp']) {
    if (rec.state === 'V') return false;
    markValid(s, rec, pending);
    return true;
  }
  serveSupersededReads(s, rec, m.ts);
  // A VAL for the pending local write completes it, because under rule X3 a Valid peer responds with VAL, not ACK.
  const isLocal = pending?.kind === 'write' && s.compare(m.ts, pending.ts) === 0;
  if (!isLocal || s.bugs['val-own-ignored']) return false;
  setState(s, rec, rec.state, undefined);
  finishUpdate(s, rec, pending);
  return false;
}

/** Marks the local timestamp as committed. An older local write stays pending (state V+p). */
function markValid(s: Core, rec: KeyRecord, pending: PendingUpdate | undefined): void {
  const isFinished =
    pending !== undefined &&
    (s.compare(pending.ts, rec.ts) === 0 || s.bugs['complete-on-higher-val']);
  setState(s, rec, 'V', isFinished ? undefined : pending);
  emitEvent(s, 'validate', rec);
  if (isFinished) finishUpdate(s, rec, pending);
  touch(s, rec);
}
