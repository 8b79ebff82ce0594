/**
 * The coordinator of an update (§3.2 of the paper) issues it, counts acknowledgements, retransmits and completes it.
 * Replays follow the same path with the original timestamp.
 */
import { type BytesLike, retainBytes } from '../../../base/byte-view.ts';
import type { Bytes, NodeId, NodeRef, Result } from '../../../base/operation.ts';
import { cancelOwnedTimer, resend, setOwnedTimer } from '../machine.ts';
import { DONE, expandResult } from '../results.ts';
import { respond, emitEvent } from './responses.ts';
import { logValidation, logVersion } from './log-entries.ts';
import { type Ack, type KeyMessage, retainMessage } from './messages.ts';
import { broadcast, buildInv, buildVal, commitFor } from './outbox.ts';
import {
  type Core,
  type InstalledView,
  type KeyRecord,
  type PendingUpdate,
  type Request,
  checkSynced,
  setState,
  setValue,
  touch,
} from './state.ts';
import { retainVersion, serveSupersededReads } from './superseded-reads.ts';
import { type MutableTs, type Ts, ZERO, copyTs, formatTs, virtualId } from './timestamp.ts';
import { onClaim, releaseClaim } from './turns.ts';
import { listClients, setClients } from './update-clients.ts';

/** Issues a blind write on behalf of these requests. The key must have no pending update. */
export function issueWrite(
  s: Core,
  installed: InstalledView,
  rec: KeyRecord,
  value: BytesLike | null,
  clients: readonly Request[],
): void {
  const pending = (rec.spareWrite ??= newPending('write', false, DONE, false));
  clearAcks(pending);
  pending.resent = 0;
  setClients(pending, clients);
  s.counters.writes++;
  issue(s, installed, rec, pending, value);
}

/** Issues a read-modify-write whose clients receive `result` if it commits. The key must have no pending update. */
export function issueRmw(
  s: Core,
  installed: InstalledView,
  rec: KeyRecord,
  value: Bytes | null,
  result: Result,
  clients: readonly Request[],
): void {
  const pending = newPending('rmw', true, result, false);
  setClients(pending, clients);
  s.counters.rmws++;
  issue(s, installed, rec, pending, value);
}

/** Issues a local update with a new timestamp. */
function issue(
  s: Core,
  installed: InstalledView,
  rec: KeyRecord,
  pending: PendingUpdate,
  value: BytesLike | null,
): void {
  const step = pending.rmw || s.bugs['write-plus-one'] ? 1 : 2;
  const ts = nextTs(s, installed, s.bugs['node-wide-version'] ? s.lastInv : rec.ts, step);
  if (s.bugs['node-wide-version']) s.lastInv = copyTs(ts);
  for (let client = pending.firstClient; client !== undefined; client = client.nextClient) {
    client.phase = 'issued';
    client.attempts++;
  }
  if (s.out.quiet !== true) emitIssue(s, rec, pending, copyTs(ts), retainBytes(value));
  retainVersion(s, rec);
  rec.ts = ts;
  setValue(s, rec, value);
  broadcastUpdate(s, installed, rec, pending);
}

function emitIssue(
  s: Core,
  rec: KeyRecord,
  pending: PendingUpdate,
  ts: Ts,
  value: Bytes | null,
): void {
  // A command that has failed within a batch is not part of the update.
  const ops = listClients(pending)
    .filter(({ result = DONE }) => !['mismatch', 'error'].includes(expandResult(result).type))
    .map((client) => client.id);
  emitEvent(s, 'issue', rec, ts, ops[0], {
    base: copyTs(rec.ts),
    ts,
    rmw: pending.rmw,
    value,
    ops,
  });
}

/** Replays the key's current update with its original timestamp, value and RMW flag. */
export function replay(s: Core, installed: InstalledView, rec: KeyRecord, eager: boolean): void {
  s.counters.replays++;
  const originalTs = copyTs(rec.ts);
  const ts = s.bugs['replay-new-timestamp']
    ? copyTs(nextTs(s, installed, originalTs, 2))
    : originalTs;
  if (s.out.quiet !== true) emitEvent(s, 'replay', rec, ts, undefined, { of: originalTs, ts });
  const pending = newPending('replay', rec.rmw, DONE, eager);
  // With the injected bug `complete-on-higher-val`, a superseded write completes together with the superseding update.
  pending.firstClient = rec.pend?.firstClient;
  if (rec.pend !== undefined) cancelRetransmission(s, rec);
  rec.ts = ts;
  broadcastUpdate(s, installed, rec, pending);
}

const NEXT_TS: MutableTs = copyTs(ZERO);

/** Returns the timestamp of a new update. The object is valid only until the next call. */
export function nextTs(s: Core, installed: InstalledView, base: Ts, step: number): Ts {
  const k = s.options.o2 && s.random !== undefined ? s.random.below(s.options.virtualIds) : 0;
  NEXT_TS.v = base.v + step;
  // Without the conversion, V8 would box this field in every timestamp.
  NEXT_TS.c = virtualId(s.self.id, k) | 0;
  NEXT_TS.g = s.bugs['no-generation'] ? 1 : installed.gen;
  return NEXT_TS;
}

function newPending(
  kind: PendingUpdate['kind'],
  rmw: boolean,
  result: Result,
  eager: boolean,
): PendingUpdate {
  return {
    kind,
    ts: ZERO,
    value: undefined,
    rmw,
    ackedLow: 0,
    ackedHigh: 0,
    sup: false,
    lsn: 0,
    resent: 0,
    sentUs: 0,
    result,
    firstClient: undefined,
    eager,
  };
}

function clearAcks(pending: PendingUpdate): void {
  pending.ackedLow = 0;
  pending.ackedHigh = 0;
  pending.sup = false;
}

/** Makes this node the coordinator of the key's current timestamp and value. */
function broadcastUpdate(
  s: Core,
  installed: InstalledView,
  rec: KeyRecord,
  pending: PendingUpdate,
): void {
  const isReplay = pending.kind === 'replay';
  pending.ts = rec.ts;
  pending.sentUs = s.nowUs;
  rec.rmw = pending.rmw;
  rec.lastWriter = s.self;
  setState(s, rec, isReplay ? 'R' : 'W', pending);
  if (!isReplay || s.bugs['replay-new-timestamp']) logVersion(s, rec);
  pending.lsn = s.log.commit(s.out);
  broadcast(s, installed, buildPendingInv(s, installed, rec, pending, isReplay));
  waitForAcks(s, installed, rec, pending);
}

/** Arms the retransmission timer, or completes the update if no acknowledgements are missing. */
function waitForAcks(
  s: Core,
  installed: InstalledView,
  rec: KeyRecord,
  pending: PendingUpdate,
): void {
  if (countMissingAcks(installed, pending) === 0) {
    completeIfAcknowledged(s, installed, rec, pending);
    return;
  }
  const factor = pending.resent === 0 ? 1 : Math.min(1.5 ** pending.resent, 8);
  setOwnedTimer(s.out, rec, Math.round(s.config.timing.retransmitUs * factor));
}

function buildPendingInv(
  s: Core,
  installed: InstalledView,
  rec: KeyRecord,
  pending: PendingUpdate,
  re: boolean,
): KeyMessage<BytesLike> {
  const rmw = pending.rmw && !(re && s.bugs['replay-drops-flag']);
  return buildInv(s, installed, rec, pending, rmw, re);
}

/** Returns the number of members that have not acknowledged the update. */
function countMissingAcks(installed: InstalledView, pending: PendingUpdate): number {
  const low = installed.othersLow & ~pending.ackedLow;
  const high = installed.othersHigh & ~pending.ackedHigh;
  return low === 0 && high === 0 ? 0 : popcount(low) + popcount(high);
}

/** Returns the number of set bits. */
export function popcount(word: number): number {
  let count = 0;
  for (let rest = word; rest !== 0; rest &= rest - 1) count++;
  return count;
}

function hasAcknowledged(pending: PendingUpdate, id: NodeId): boolean {
  return ((id < 32 ? pending.ackedLow : pending.ackedHigh) & (1 << id)) !== 0;
}

export function onAck(
  s: Core,
  installed: InstalledView,
  from: NodeRef,
  m: Ack,
  rec: KeyRecord,
): void {
  if (m.claim !== undefined) onClaim(s, from.id, m, rec);
  const pending = rec.pend;
  if (pending === undefined) return;
  if (s.compare(m.ts, pending.ts) !== 0 && !s.bugs['ack-any-timestamp']) return;
  countAck(s, installed, rec, pending, from.id, m.sup);
}

/** Counts a member's acknowledgement once, and completes the update on the last one. */
export function countAck(
  s: Core,
  installed: InstalledView,
  rec: KeyRecord,
  pending: PendingUpdate,
  id: NodeId,
  sup: boolean,
): void {
  if (hasAcknowledged(pending, id)) return;
  if (id < 32) pending.ackedLow |= 1 << id;
  else pending.ackedHigh |= 1 << id;
  if (sup && !s.bugs['published-rmw']) pending.sup = true;
  completeIfAcknowledged(s, installed, rec, pending);
}

/** P-3: the local disk must acknowledge an update like any member. */
export function completeIfAcknowledged(
  s: Core,
  installed: InstalledView,
  rec: KeyRecord,
  pending: PendingUpdate,
): void {
  const tolerated = s.bugs['commit-before-all-acks'] ? 1 : 0;
  if (countMissingAcks(installed, pending) <= tolerated && checkSynced(s, pending.lsn))
    complete(s, installed, rec, pending);
}

/** Completes an update that all members have acknowledged. */
function complete(s: Core, installed: InstalledView, rec: KeyRecord, pending: PendingUpdate): void {
  const current = s.compare(pending.ts, rec.ts) === 0;
  if (pending.resent === 0 && s.nowUs > pending.sentUs)
    observeRoundTrip(s, s.nowUs - pending.sentUs);
  // Under option X2, the update may have completed without some member's ACK, and so without its claim.
  if (s.options.turns && pending.kind !== 'replay' && !(s.options.x2 && pending.sup))
    emitEvent(s, 'acknowledged', rec, pending.ts);
  if (!current) {
    setState(s, rec, rec.state, undefined);
    // O1: the key already has a higher timestamp, so only the waiting reads of X5 need the VAL.
    if (!pending.sup && (!s.options.o1 || s.options.x5)) {
      sendVal(s, installed, rec, pending.ts);
      serveSupersededReads(s, rec, pending.ts);
    }
    if (s.bugs['validate-current']) validate(s, installed, rec);
  } else if (pending.sup) {
    // some member never held this timestamp, so it must not be read or used as a base version.
    setState(s, rec, 'I', undefined);
  } else {
    setState(s, rec, 'V', undefined);
    logValidation(s, rec);
    s.counters.commits++;
    emitEvent(s, 'commit', rec);
    emitEvent(s, 'validate', rec);
    if (!s.options.o3 || (pending.rmw && !s.bugs['o3-validates-rmw']))
      sendVal(s, installed, rec, pending.ts);
  }
  finishUpdate(s, rec, pending);
}

/**
 * Marks the key Valid at its current timestamp and broadcasts a VAL. Only the injected bug `validate-current` calls
 * this function.
 */
function validate(s: Core, installed: InstalledView, rec: KeyRecord): void {
  setState(s, rec, 'V', undefined);
  emitEvent(s, 'validate', rec);
  sendVal(s, installed, rec, rec.ts);
}

function sendVal(s: Core, installed: InstalledView, rec: KeyRecord, ts: Ts): void {
  broadcast(s, installed, buildVal(s, installed, rec, ts));
}

/** Responds to the clients of an update that has taken effect. `rec.pend` must already be cleared. */
export function finishUpdate(s: Core, rec: KeyRecord, pending: PendingUpdate): void {
  cancelRetransmission(s, rec);
  if (s.out.quiet !== true) {
    const ops = listClients(pending).map((client) => client.id);
    emitEvent(s, 'complete', rec, pending.ts, ops[0], { ts: copyTs(pending.ts), ops });
  }
  for (let client = pending.firstClient; client !== undefined; client = client.nextClient)
    respond(s, client, client.result ?? pending.result);
  if (pending.kind === 'rmw') releaseClaim(s, rec);
  touch(s, rec);
}

/** Stops retransmitting a pending update that has finished or been superseded. */
export function cancelRetransmission(s: Core, rec: KeyRecord): void {
  cancelOwnedTimer(s.out, rec);
}

function observeRoundTrip(s: Core, us: number): void {
  s.roundTripUs += Math.trunc((us - s.roundTripUs) / 8);
}

/** Handles the `retransmit` timer by resending the INV to members that have not acknowledged it (X4). */
export function retransmit(s: Core, installed: InstalledView, rec: KeyRecord): void {
  const pending = rec.pend;
  if (pending === undefined) return;
  pending.resent++;
  const inv = retainMessage(buildPendingInv(s, installed, rec, pending, true));
  // the coordinator of a read-modify-write ignores replays of it, so a missing ACK for such a replay does not
  // indicate a failure.
  const shouldSuspect =
    pending.resent > s.options.suspectAfter && !(pending.kind === 'replay' && pending.rmw);
  for (const id of installed.others) {
    const isUnacknowledged = !hasAcknowledged(pending, id);
    if (!isUnacknowledged && s.options.x4) continue;
    s.counters.retransmissions++;
    resend(
      s.out,
      id,
      inv,
      `INV ${inv.epoch} ${formatTs(pending.ts)} ${rec.key}`,
      commitFor(s, 'INV'),
    );
    // The event is only for traces. The membership service rates links itself, since a large value is slow too.
    if (isUnacknowledged && shouldSuspect && s.out.quiet !== true)
      s.out.event({ type: 'suspect', detail: installed.members[id] });
  }
  waitForAcks(s, installed, rec, pending);
}

/** Restarts the collection of acknowledgements after a view change, from the new members only. */
export function restartUpdate(
  s: Core,
  installed: InstalledView,
  rec: KeyRecord,
  pending: PendingUpdate,
): void {
  pending.resent = 0;
  if (!(pending.kind === 'rmw' && s.bugs['keep-rmw-acks'])) clearAcks(pending);
  const inv = retainMessage(buildPendingInv(s, installed, rec, pending, true));
  for (const id of installed.others)
    if (!hasAcknowledged(pending, id)) s.out.send(id, inv, commitFor(s, 'INV'));
  waitForAcks(s, installed, rec, pending);
}
