/**
 * Request deadlines and client disconnections.
 *
 * Pending requests are kept in one list ordered by deadline, with a single timer for its head. The timer is rearmed
 * when it fires rather than when the head completes, so most requests never touch it.
 */
import { EXPIRED } from '../in-view.ts';
import { failure } from '../results.ts';
import { detachFromGroup } from './group-state.ts';
import { respond } from './responses.ts';
import { remove, withdraw } from './queue.ts';
import { type Core, type Request, touch } from './state.ts';
import { removeClient } from './update-clients.ts';

const TIMER = 'deadline';

/** Tracks a request until it completes. */
export function track(s: Core, request: Request): void {
  s.open.add(request);
  if (request.deadlineUs === Infinity) return;
  if (s.deadlineArmedUs === 0 || request.deadlineUs < s.deadlineArmedUs) arm(s, request.deadlineUs);
}

function arm(s: Core, atUs: number): void {
  s.deadlineArmedUs = atUs;
  s.out.setTimer(TIMER, Math.max(1, atUs - s.nowUs));
}

/** Handles the `deadline` timer: fails expired requests and rearms the timer for the next one. */
export function onDeadline(s: Core): void {
  s.deadlineArmedUs = 0;
  for (let request = s.open.first; request !== undefined; request = s.open.first) {
    if (request.deadlineUs > s.nowUs) {
      if (request.deadlineUs < Infinity) arm(s, request.deadlineUs);
      return;
    }
    expire(s, request);
  }
}

/** Fails a request. The failure is definite if no INV was issued since its last definite abort. */
function expire(s: Core, request: Request): void {
  const definite = detach(s, request);
  s.counters[definite ? 'expired' : 'unknown']++;
  respond(
    s,
    request,
    definite
      ? EXPIRED
      : failure('UNKNOWN', 'the deadline passed before all members acknowledged it'),
  );
}

/** Stops tracking the request of a disconnected client, and drops the request if its update has not been issued. */
export function onGone(s: Core, id: number): void {
  const request = s.open.toArray().find((open) => open.id === id);
  if (request === undefined) return;
  detach(s, request);
  s.open.complete(request);
}

/**
 * Removes a request from its queue or pending update. An issued update continues without a client, but a superseded
 * read-modify-write is dropped and never retried. Returns true if none of the request's INVs is outstanding.
 */
export function detach(s: Core, request: Request): boolean {
  const { rec } = request;
  touch(s, rec);
  switch (request.phase) {
    case 'issued':
      if (rec.pend !== undefined) removeClient(rec.pend, request);
      if (rec.locks > 0) detachFromGroup(s, request);
      return false;
    case 'doomed':
      if (rec.waiting?.doomed === undefined) return false;
      remove(rec.waiting.doomed.requests, request);
      if (rec.waiting.doomed.requests.length === 0) rec.waiting.doomed = undefined;
      return false;
    case 'waiting':
    case 'backoff':
      withdraw(s, request);
      return true;
    case 'done':
      return true;
  }
}
