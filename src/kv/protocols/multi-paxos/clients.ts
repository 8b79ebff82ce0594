/**
 * Client requests: the leader orders updates, and either the leader or a quorum confirms reads (PX-9, PX-12, PQ-1 to
 * PQ-3).
 */
import type { NodeRef } from '../../../base/operation.ts';
import { type Question, ClientsOf, tell } from '../rsm/clients.ts';
import { between, entriesOf, lastIndex } from '../rsm/log.ts';
import { answerConfirmed } from '../rsm/replication.ts';
import { beat, fill, propose } from './leader.ts';
import { isMajorityNow, othersOf, reachedNow } from './members.ts';
import type { Ask, Top } from './messages.ts';
import type { PaxosState } from './state.ts';

/** The maximum number of updates that may wait for a slot. */
const MOST_WAITING = 100_000;

export const CLIENTS = new ClientsOf<PaxosState>({
  take(s, writes, again) {
    if (s.waiting.length >= MOST_WAITING) return false;
    const open = again ? [...between(s, s.commit, s.proposed), ...s.waiting] : undefined;
    const entries = entriesOf(s, writes, s.promised, open);
    if (entries.length > 0) propose(s, entries);
    return true;
  },

  /** PX-12: a read must see every slot that earlier leaders may have chosen, and this node must still be the leader. */
  confirm(s, to, question) {
    // PX-10: another leader may exist in a configuration that this node has not applied yet. The request will be
    // retried.
    if (s.changing > s.commit) return;
    const index = Math.max(s.commit, s.begin);
    s.confirmations.push({ to, question, index, round: beat(s) });
    onConfirmed(s);
  },

  survey,
});

/**
 * Releases the reads whose heartbeat round a majority has acknowledged, which proves leadership at the time it was
 * sent.
 */
export function onConfirmed(s: PaxosState): void {
  answerConfirmed(s, (of) => reachedNow(s, of));
}

/** PQ-1: asks a majority for its highest accepted slot, without involving the leader. */
function survey(s: PaxosState, { life, id }: Question): boolean {
  const { config, clients, leader } = s;
  if (config.mode !== 'quorum') return false;
  const waitsFor = clients.batch?.index ?? null;
  // PQ-3: the slot may have been abandoned, so ask the leader to fill it.
  if (waitsFor !== null && leader !== null) {
    if (leader === config.self) fill(s, waitsFor);
    else s.out.send(leader, { kind: 'FILL', slot: waitsFor }, 0);
    return true;
  }
  s.tops = new Map([[config.self, topOf(s)]]);
  for (const to of othersOf(s)) s.out.send(to, { kind: 'ASK', life, id }, 0);
  decide(s, { life, id });
  return true;
}

function topOf(s: PaxosState): number {
  return s.config.bugs.has('quorum-read-applied') ? s.commit : lastIndex(s);
}

export function onAsk(s: PaxosState, from: NodeRef, { life, id }: Ask): void {
  s.out.send(from.id, { kind: 'TOP', life, id, slot: topOf(s) }, 0);
}

export function onTop(s: PaxosState, from: NodeRef, m: Top): void {
  const { batch } = s.clients;
  if (m.life !== s.incarnation || m.id !== batch?.id || batch.index !== null) return;
  s.tops.set(from.id, m.slot);
  decide(s, m);
}

/** PQ-2: the read waits until the highest reported slot has been applied. */
function decide(s: PaxosState, question: Question): void {
  const { config, tops, commit } = s;
  if (!isMajorityNow(s, (one) => tops.has(one))) return;
  const slot = config.bugs.has('quorum-read-at-once') ? commit : Math.max(...tops.values());
  tell(s, config.self, question, slot);
}
