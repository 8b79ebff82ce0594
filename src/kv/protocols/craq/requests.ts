/** Handles client requests, their deadlines and client disconnections. */
import type { Command } from '../../../base/operation.ts';
import { EXPIRED } from '../in-view.ts';
import { failure } from '../results.ts';
import { askTail, read } from './reads.ts';
import { type Core, answer, operational, refusal } from './state.ts';
import { bring, passAgain } from './updates.ts';

export const TICK = 'tick';

export function onRequest(s: Core, id: number, command: Command, deadlineUs: number): void {
  if (!operational(s)) return answer(s, id, refusal(s));
  if (deadlineUs <= s.nowUs) return answer(s, id, EXPIRED);
  if (command.f === 'get') return read(s, id, command.key, deadlineUs);
  const nth = ++s.asked;
  const own = { id, command, deadlineUs, sentUs: s.nowUs, placed: false };
  s.updates.set(nth, own);
  bring(s, nth, own);
}

/** Forgets the request of a disconnected client. An update that was sent to the head may still take effect. */
export function onGone(s: Core, id: number): void {
  s.reads.delete(id);
  for (const [nth, own] of s.updates) if (own.id === id) s.updates.delete(nth);
}

/** Expires requests whose deadline has passed, and retransmits unacknowledged messages. */
export function onTick(s: Core): void {
  const { nowUs } = s;
  s.tickUs = 0;
  let nextUs = Infinity;
  const isDue = ({ sentUs }: { readonly sentUs: number }): boolean =>
    nowUs - sentUs >= s.config.timing.retransmitUs;
  for (const [id, own] of s.reads) {
    nextUs = Math.min(nextUs, own.deadlineUs);
    if (isDue(own)) askTail(s, id, own);
    if (nowUs < own.deadlineUs) continue;
    s.reads.delete(id);
    answer(s, id, EXPIRED);
  }
  for (const [nth, own] of s.updates) {
    nextUs = Math.min(nextUs, own.deadlineUs);
    if (!own.placed && isDue(own)) bring(s, nth, own);
    if (nowUs < own.deadlineUs || !s.updates.delete(nth)) continue;
    answer(s, own.id, failure('UNKNOWN', 'the deadline passed before the whole chain had it'));
  }
  for (const [key, dirty] of s.dirty) {
    if (!isDue(dirty)) continue;
    s.counters.resends++;
    passAgain(s, key);
  }
  arm(s, nextUs);
}

/** Runs after each step to keep the timer armed while anything is pending, no later than the next deadline. */
export function arm(s: Core, deadlineUs: number): void {
  if (s.reads.size + s.updates.size + s.dirty.size === 0) return;
  const dueUs = Math.min(s.nowUs + s.config.timing.retransmitUs, Math.max(deadlineUs, s.nowUs + 1));
  if (s.tickUs !== 0 && s.tickUs <= dueUs) return;
  s.tickUs = dueUs;
  s.out.setTimer(TICK, dueUs - s.nowUs);
}
