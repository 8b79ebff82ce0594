/**
 * Nodes that compete for a key take turns (option `turns`; ). A node whose read or
 * read-modify-write is overtaken adds a claim to its ACKs, and a coordinator that has received a claim postpones its next
 * update until the claim is released. Every update needs every member's ACK, so a claim arrives even if messages are lost.
 *
 * These rules only delay updates that have not been issued, so they cannot affect safety.
 */
import type { NodeId } from '../../../base/operation.ts';
import type { Ack, TurnMessage } from './messages.ts';
import { emitEvent } from './responses.ts';
import {
  type Claim,
  type Core,
  type InstalledView,
  type KeyRecord,
  type Request,
  type Turns,
  touch,
} from './state.ts';
import { MAX_SUPERSEDED_VERSIONS } from './superseded-reads.ts';
import { type Ts, compareTs, copyTs, ownerOf } from './timestamp.ts';

/** Returns the next request that needs the key to be Valid: a read-modify-write that is first in line, or else a read. */
function findBlockedRequest(s: Core, { waiting }: KeyRecord): Request | undefined {
  const first = waiting?.doomed?.requests[0] ?? waiting?.updates[0]?.[0];
  if (first !== undefined && first.command.f !== 'set') return first;
  const needsTurn = !s.options.x5 || waiting?.superseded.length === MAX_SUPERSEDED_VERSIONS;
  return needsTurn ? waiting?.reads[0] : undefined;
}

function getTurns(rec: KeyRecord): Turns {
  return (rec.turns ??= { own: undefined, claims: [], isPolling: false });
}

/** claims the key if the update that this node has just adopted overtakes a waiting request. */
export function claimIfOvertaken(s: Core, rec: KeyRecord): void {
  const blocked = s.options.turns ? findBlockedRequest(s, rec) : undefined;
  if (blocked === undefined) return;
  emitEvent(s, 'overtake', rec, rec.ts, blocked.id);
  getTurns(rec).own ??= copyTs(rec.ts);
}

/**
 * Records the claim in an ACK. Only the ACKs of local updates count, so a node that postpones a write learns of no
 * further claims, and writes cannot starve either.
 */
export function onClaim(
  s: Core,
  from: NodeId,
  { ts, claim }: Pick<Ack, 'ts' | 'claim'>,
  rec: KeyRecord,
): void {
  if (claim === undefined || ownerOf(ts.c) !== s.self.id || s.bugs['ignore-claims']) return;
  const turns = getTurns(rec);
  if (turns.claims.some(({ id, since }) => id === from && compareTs(since, claim) >= 0)) return;
  const others = turns.claims.filter(({ id }) => id !== from);
  turns.claims = [...others, { id: from, since: claim }].toSorted((a, b) => a.id - b.id);
  touch(s, rec);
}

/** reports whether the next update must wait. Claims are totally ordered by age, so waiting forms no cycle. */
export function mustWaitForTurn(s: Core, rec: KeyRecord, next: Request): boolean {
  if (s.options.turns && rec.waiting?.doomed !== undefined) return true;
  if (rec.turns === undefined) return false;
  const own = next.command.f === 'set' ? undefined : rec.turns.own;
  // A closure would make every update allocate its context.
  for (const claim of rec.turns.claims)
    if (own === undefined || precedes(claim, own, s.self.id)) return true;
  return false;
}

function precedes({ id, since }: Claim, own: Ts, self: NodeId): boolean {
  return (compareTs(since, own) || id - self) < 0;
}

/** ends this node's turn. */
export function releaseClaim(s: Core, rec: KeyRecord): void {
  const { turns } = rec;
  if (turns?.own === undefined) return;
  const installed = s.installed as InstalledView;
  for (const id of installed.others) sendTurnMessage(s, id, 'RELEASE', rec, turns.own);
  turns.own = undefined;
}

/** Releases a claim that no request needs any longer, and keeps the poll timer armed while other nodes have claims. */
export function updateTurns(s: Core, rec: KeyRecord, turns: Turns): void {
  if (rec.pend?.kind !== 'rmw' && findBlockedRequest(s, rec) === undefined) releaseClaim(s, rec);
  const shouldPoll = turns.claims.length > 0;
  if (shouldPoll && !turns.isPolling) s.out.setTimer(`poll ${rec.key}`, s.config.timing.replayUs);
  if (!shouldPoll && turns.isPolling) s.out.cancelTimer(`poll ${rec.key}`);
  turns.isPolling = shouldPoll;
  if (!shouldPoll && turns.own === undefined) rec.turns = undefined;
}

/** handles the `poll` timer by asking whether the claims still stand, because a RELEASE may have been lost. */
export function pollClaims(s: Core, rec: KeyRecord): void {
  if (rec.turns === undefined) return;
  rec.turns.isPolling = false;
  for (const { id, since } of rec.turns.claims) sendTurnMessage(s, id, 'POLL', rec, since);
  touch(s, rec);
}

/** A node's claims on a key have increasing timestamps, so a delayed message cannot release a later claim. */
export function onTurnMessage(s: Core, from: NodeId, m: TurnMessage, rec: KeyRecord): void {
  const { turns } = rec;
  if (m.kind === 'POLL') {
    if (turns?.own === undefined || compareTs(turns.own, m.ts) !== 0)
      sendTurnMessage(s, from, 'RELEASE', rec, m.ts);
  } else if (turns !== undefined) {
    turns.claims = turns.claims.filter(
      ({ id, since }) => id !== from || compareTs(since, m.ts) > 0,
    );
    touch(s, rec);
  }
}

/** Forgets all claims after a view change, because their owners may have been removed. */
export function resetTurns(rec: KeyRecord): void {
  rec.turns &&= { ...rec.turns, own: undefined, claims: [] };
}

function sendTurnMessage(
  s: Core,
  to: NodeId,
  kind: TurnMessage['kind'],
  { key }: KeyRecord,
  ts: Ts,
): void {
  // A RELEASE must not overtake the ACK that carries its claim.
  const after = s.log.commit(s.out);
  s.out.send(to, { kind, key, epoch: (s.installed as InstalledView).view.epoch, ts }, after);
}
