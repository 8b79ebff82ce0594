/**
 * The coordinator of an update (§3.2 of the paper) issues it, counts acknowledgements, retransmits and completes it.
 * Replays follow the same path with the original timestamp.
 */
import type { Bytes, NodeId, NodeRef, Result } from '../../../base/operation.ts';
import { cancelOwnedTimer, setOwnedTimer } from '../machine.ts';
import { DONE } from '../results.ts';
import { respond, emitEvent } from './responses.ts';
import type { Ack, Inv } from './messages.ts';
import {
  type Core,
  type InstalledView,
  type KeyRecord,
  type PendingUpdate,
  type Request,
  setState,
  setValue,
  broadcast,
  touch,
} from './state.ts';
import { type Ts, virtualId } from './timestamp.ts';

/** A value to write, and the requests that wait for it. */
export interface Update {
  readonly kind: 'write' | 'rmw';
  readonly value: Bytes | null;
  readonly result: Result;
  readonly clients: Request[];
}

/** Issues a local update with a new timestamp. */
export function issue(s: Core, installed: InstalledView, rec: KeyRecord, update: Update): void {
  const rmw = update.kind === 'rmw';
  const base = rec.ts;
  const step = rmw || s.bugs['write-plus-one'] ? 1 : 2;
  const ts = newTs(s, installed, s.bugs['node-wide-version'] ? s.lastInv : base, step);
  if (s.bugs['node-wide-version']) s.lastInv = ts;
  for (const client of update.clients) {
    client.phase = 'issued';
    client.attempts++;
  }
  if (rmw) s.counters.rmws++;
  else s.counters.writes++;
  if (s.out.quiet !== true) {
    // A command that has failed within a batch is not part of the update.
    const ops = update.clients
      .filter(({ result }) => result?.type !== 'mismatch' && result?.type !== 'error')
      .map((client) => client.id);
    emitEvent(s, 'issue', rec, ts, ops[0], { base, ts, rmw, value: update.value, ops });
  }
  broadcastUpdate(s, installed, rec, newPending(s, update, ts, rmw, false));
}

/** Replays the key's current update with its original timestamp, value and RMW flag. */
export function replay(s: Core, installed: InstalledView, rec: KeyRecord, eager: boolean): void {
  s.counters.replays++;
  const originalTs = rec.ts;
  const ts = s.bugs['replay-new-timestamp'] ? newTs(s, installed, originalTs, 2) : originalTs;
  if (s.out.quiet !== true) emitEvent(s, 'replay', rec, ts, undefined, { of: originalTs, ts });
  // With the injected bug `complete-on-higher-val`, a superseded write completes together with the superseding update.
  const clients = rec.pend?.clients ?? [];
  if (rec.pend !== undefined) cancelRetransmission(s, rec);
  const update: OutgoingUpdate = { kind: 'replay', value: rec.value, result: DONE, clients };
  broadcastUpdate(s, installed, rec, newPending(s, update, ts, rec.rmw, eager));
}

type OutgoingUpdate = Omit<Update, 'kind'> & { readonly kind: PendingUpdate['kind'] };

function newTs(s: Core, installed: InstalledView, base: Ts, step: number): Ts {
  const k = s.options.o2 && s.random !== undefined ? s.random.below(s.options.virtualIds) : 0;
  const g = s.bugs['no-generation'] ? 1 : installed.gen;
  return { v: base.v + step, c: virtualId(s.self.id, k), g };
}

function newPending(
  s: Core,
  update: OutgoingUpdate,
  ts: Ts,
  rmw: boolean,
  eager: boolean,
): PendingUpdate {
  return {
    kind: update.kind,
    ts,
    value: update.value,
    rmw,
    ackedLow: 0,
    ackedHigh: 0,
    sup: false,
    resent: 0,
    sentUs: s.nowUs,
    result: update.result,
    clients: update.clients,
    eager,
  };
}

function broadcastUpdate(
  s: Core,
  installed: InstalledView,
  rec: KeyRecord,
  pending: PendingUpdate,
): void {
  rec.ts = pending.ts;
  setValue(s, rec, pending.value);
  rec.rmw = pending.rmw;
  rec.lastWriter = s.self;
  setState(s, rec, pending.kind === 'replay' ? 'R' : 'W', pending);
  broadcast(s, installed, buildInv(s, installed, rec, pending, pending.kind === 'replay'));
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
    complete(s, installed, rec, pending);
    return;
  }
  const factor = pending.resent === 0 ? 1 : Math.min(1.5 ** pending.resent, 8);
  setOwnedTimer(s.out, rec, Math.round(s.config.timing.retransmitUs * factor));
}

function buildInv(
  s: Core,
  installed: InstalledView,
  rec: KeyRecord,
  pending: PendingUpdate,
  re: boolean,
): Inv {
  return {
    kind: 'INV',
    key: rec.key,
    epoch: installed.view.epoch,
    ts: pending.ts,
    rmw: pending.rmw && !(re && s.bugs['replay-drops-flag']),
    value: pending.value,
    re,
  };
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
  if (countMissingAcks(installed, pending) <= (s.bugs['commit-before-all-acks'] ? 1 : 0))
    complete(s, installed, rec, pending);
}

/** Completes an update that all members have acknowledged. */
function complete(s: Core, installed: InstalledView, rec: KeyRecord, pending: PendingUpdate): void {
  const current = s.compare(pending.ts, rec.ts) === 0;
  if (pending.resent === 0 && s.nowUs > pending.sentUs)
    observeRoundTrip(s, s.nowUs - pending.sentUs);
  if (!current) {
    setState(s, rec, rec.state, undefined);
    // O1: the key already has a higher timestamp, so the VAL can be omitted.
    if (!s.options.o1 && !pending.sup) sendVal(s, installed, rec, pending.ts);
    if (s.bugs['validate-current']) validate(s, installed, rec);
  } else if (pending.sup) {
    // some member never held this timestamp, so it must not be read or used as a base version.
    setState(s, rec, 'I', undefined);
  } else {
    setState(s, rec, 'V', undefined);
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
  broadcast(s, installed, { kind: 'VAL', key: rec.key, epoch: installed.view.epoch, ts });
}

/** Responds to the clients of an update that has taken effect. `rec.pend` must already be cleared. */
export function finishUpdate(s: Core, rec: KeyRecord, pending: PendingUpdate): void {
  cancelRetransmission(s, rec);
  if (s.out.quiet !== true) {
    const ops = pending.clients.map((client) => client.id);
    emitEvent(s, 'complete', rec, pending.ts, ops[0], { ts: pending.ts, ops });
  }
  for (const client of pending.clients) respond(s, client, client.result ?? pending.result);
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
  const inv = buildInv(s, installed, rec, pending, true);
  // the coordinator of a read-modify-write ignores replays of it, so a missing ACK for such a replay does not
  // indicate a failure.
  const shouldSuspect =
    pending.resent > s.options.suspectAfter && !(pending.kind === 'replay' && pending.rmw);
  for (const id of installed.others) {
    const isUnacknowledged = !hasAcknowledged(pending, id);
    if (!isUnacknowledged && s.options.x4) continue;
    s.counters.retransmissions++;
    s.out.send(id, inv, 0);
    if (isUnacknowledged && shouldSuspect) suspect(s, installed.members[id] as NodeRef);
  }
  waitForAcks(s, installed, rec, pending);
}

function suspect(s: Core, ref: NodeRef): void {
  if (s.out.quiet !== true) s.out.event({ type: 'suspect', detail: ref });
  s.hints.suspect(ref);
}

/** Restarts the collection of acknowledgements after a view change, from the new members only. */
export function restartUpdate(
  s: Core,
  installed: InstalledView,
  rec: KeyRecord,
  pending: PendingUpdate,
): void {
  pending.resent = 0;
  if (!(pending.kind === 'rmw' && s.bugs['keep-rmw-acks'])) {
    pending.ackedLow = 0;
    pending.ackedHigh = 0;
    pending.sup = false;
  }
  const inv = buildInv(s, installed, rec, pending, true);
  for (const id of installed.others) if (!hasAcknowledged(pending, id)) s.out.send(id, inv, 0);
  waitForAcks(s, installed, rec, pending);
}
