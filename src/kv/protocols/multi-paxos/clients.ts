/**
 * Client requests: the leader orders updates, and either the leader or a quorum confirms reads (PX-9, PX-12, PQ-1 to
 * PQ-3).
 */
import type { NodeRef } from '../../../base/operation.ts';
import { type ReadBatchId, ClientHandler, sendReadIndex } from '../rsm/clients.ts';
import { entriesBetween, toEntries, lastIndex } from '../rsm/log.ts';
import { releaseConfirmedReads } from '../rsm/replication.ts';
import { broadcastHeartbeat, fillUpTo, knowsChosenSlots, propose } from './leader.ts';
import { hasActiveQuorum, otherMembers, activeQuorumValue } from './members.ts';
import type { HighestSlotRequest, HighestSlotResponse } from './messages.ts';
import type { PaxosState } from './state.ts';

/** The maximum number of updates that may wait for a slot. */
const MAX_WAITING = 100_000;

export const CLIENTS = new ClientHandler<PaxosState>({
  append(s, writes, isRetry) {
    if (s.waiting.length >= MAX_WAITING) return false;
    const uncommittedEntries = isRetry
      ? [...entriesBetween(s, s.commit, s.proposed), ...s.waiting]
      : undefined;
    const entries = toEntries(s, writes, s.promised, uncommittedEntries);
    if (entries.length > 0) propose(s, entries);
    return true;
  },

  /** PX-12: a read must see every slot that earlier leaders may have chosen, and this node must still be the leader. */
  confirmRead(s, to, readRequest) {
    // The sender of the read request will retry it.
    if (!knowsChosenSlots(s)) return;
    const index = Math.max(s.commit, s.begin);
    s.confirmations.push({ to, question: readRequest, index, round: broadcastHeartbeat(s) });
    onConfirmed(s);
  },

  quorumRead: startQuorumRead,
});

/**
 * Releases the reads whose heartbeat round a majority has acknowledged, which proves leadership at the time it was
 * sent.
 */
export function onConfirmed(s: PaxosState): void {
  releaseConfirmedReads(s, (valueOf) => activeQuorumValue(s, valueOf));
}

/** PQ-1: asks a majority for its highest accepted slot, without involving the leader. */
function startQuorumRead(s: PaxosState, { life, id }: ReadBatchId): boolean {
  const { config, clients, leader } = s;
  if (config.mode !== 'quorum') return false;
  const awaitedSlot = clients.batch?.index ?? null;
  // PQ-3: the slot may have been abandoned, so ask the leader to fill it.
  if (awaitedSlot !== null && leader !== null) {
    if (leader === config.self) fillUpTo(s, awaitedSlot);
    else s.out.send(leader, { kind: 'FILL', slot: awaitedSlot }, 0);
    return true;
  }
  s.highestAccepted = new Map([[config.self, highestSlot(s)]]);
  for (const to of otherMembers(s)) s.out.send(to, { kind: 'ASK', life, id }, 0);
  finishQuorumRead(s, { life, id });
  return true;
}

function highestSlot(s: PaxosState): number {
  return s.config.bugs.has('quorum-read-applied') ? s.commit : lastIndex(s);
}

export function onHighestSlotRequest(
  s: PaxosState,
  from: NodeRef,
  { life, id }: HighestSlotRequest,
): void {
  s.out.send(from.id, { kind: 'TOP', life, id, slot: highestSlot(s) }, 0);
}

export function onHighestSlotResponse(s: PaxosState, from: NodeRef, m: HighestSlotResponse): void {
  const { batch } = s.clients;
  if (m.life !== s.incarnation || m.id !== batch?.id || batch.index !== null) return;
  s.highestAccepted.set(from.id, m.slot);
  finishQuorumRead(s, m);
}

/** PQ-2: the read waits until the highest reported slot has been applied. */
function finishQuorumRead(s: PaxosState, readRequest: ReadBatchId): void {
  const { config, highestAccepted, commit } = s;
  if (!hasActiveQuorum(s, (node) => highestAccepted.has(node))) return;
  const slot = config.bugs.has('quorum-read-at-once')
    ? commit
    : Math.max(...highestAccepted.values());
  sendReadIndex(s, config.self, readRequest, slot);
}
