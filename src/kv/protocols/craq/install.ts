/** View changes: the chain is relinked around removed nodes, and in-flight messages are retransmitted. */
import type { View } from '../membership.ts';
import { failure } from '../results.ts';
import { chainOf } from './chain.ts';
import { arrangeCopy } from './copy.ts';
import { askTail } from './reads.ts';
import { type Core, answer, refusal } from './state.ts';
import { bring, passAgain } from './updates.ts';

/** Installs a newer view that includes this node. */
export function install(s: Core, view: View): void {
  s.chain = chainOf(view, s.self);
  // Drop pending version queries, because their senders repeat them in the new epoch.
  for (const [key, waiters] of s.waiting)
    s.waiting.set(
      key,
      waiters.filter(({ task }) => task.kind !== 'ask'),
    );
  arrangeCopy(s, s.chain);
  sendAgain(s);
}

/** CQ-12: retransmits in-flight messages, in an order that depends only on the state. */
function sendAgain(s: Core): void {
  for (const key of [...s.dirty.keys()].toSorted()) passAgain(s, key);
  for (const [id, own] of s.reads) askTail(s, id, own);
  for (const [nth, own] of s.updates) if (!own.placed) bring(s, nth, own);
}

/** Fails all pending requests and discards all data after this node has been removed. */
export function stop(s: Core): void {
  s.leaseUntilUs = 0;
  s.chain = undefined;
  for (const id of s.reads.keys()) answer(s, id, refusal(s));
  const unknown = failure('UNKNOWN', 'this node was removed before the whole chain had it');
  for (const { id } of s.updates.values()) answer(s, id, unknown);
  for (const all of [s.store, s.dirty, s.waiting, s.updates, s.reads, s.taken]) all.clear();
  s.woken = [];
  s.copying = undefined;
  s.listing = undefined;
}
