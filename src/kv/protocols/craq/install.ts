/** What changes with a view: the chain closes over who is gone, and what was on its way is sent again. */
import type { View } from '../membership.ts';
import { failure } from '../results.ts';
import { chainOf } from './chain.ts';
import { arrangeCopy } from './copy.ts';
import { askTail } from './reads.ts';
import { type Core, answer, refusal } from './state.ts';
import { bring, passAgain } from './updates.ts';

/** Installs a later view, of which this node is a member. */
export function install(s: Core, view: View): void {
  s.chain = chainOf(view, s.self);
  // Whoever asked asks again, in this epoch.
  for (const [key, waiters] of s.waiting)
    s.waiting.set(
      key,
      waiters.filter(({ task }) => task.kind !== 'ask'),
    );
  arrangeCopy(s, s.chain);
  sendAgain(s);
}

/** CQ-12, in an order that follows from the state alone. */
function sendAgain(s: Core): void {
  for (const key of [...s.dirty.keys()].toSorted()) passAgain(s, key);
  for (const [id, own] of s.reads) askTail(s, id, own);
  for (const [nth, own] of s.updates) if (!own.placed) bring(s, nth, own);
}

/** Not a member any more: answers everyone, forgets everything. */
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
