/**
 * Runs at the end of every step. It serves the waiters of each changed key as far as the key's state allows (R-2.4,
 * ), and arms the replay timer for keys that would otherwise stay blocked.
 */
import { admit } from './admission.ts';
import { EXPIRED } from '../in-view.ts';
import { failure } from '../results.ts';
import { respond, respondToRead, emitEvent, unavailableError, retire } from './responses.ts';
import { replay } from './coordinator.ts';
import { dropIfEmpty, enqueueFirst, hasWaiters, remove, takeReads, takeUpdate } from './queue.ts';
import {
  type Core,
  type Doomed,
  type InstalledView,
  type KeyRecord,
  type Request,
  type KeyWaiters,
  isOperational,
  replayTimer,
  touch,
} from './state.ts';

/** Settles every key that this step touched. Settling may touch keys again, but always terminates. */
export function settle(s: Core): void {
  const { unsettled } = s;
  do {
    for (let i = 0; i < unsettled.length; i++) settleKey(s, unsettled[i] as KeyRecord);
    // Assigning `length` would deoptimize this function, so the elements are popped one by one.
    while (unsettled.length > 0) unsettled.pop();
    if (s.eager.length > 0) replayEagerly(s);
  } while (unsettled.length > 0);
}

function settleKey(s: Core, rec: KeyRecord): void {
  rec.touched = false;
  const installed = s.installed;
  if (installed === undefined) return;
  if (rec.waiting !== undefined) {
    if (rec.state === 'V') serveReads(s, rec, rec.waiting);
    serveUpdates(s, installed, rec, rec.waiting);
    dropIfEmpty(rec);
  }
  updateReplayTimer(s, installed, rec);
}

/** Resolves a doomed read-modify-write and serves the queued reads of a Valid key. */
function serveReads(s: Core, rec: KeyRecord, waiting: KeyWaiters): void {
  if (waiting.doomed !== undefined) resolveDoomed(s, rec, waiting, waiting.doomed);
  if (waiting.reads.length === 0) return;
  const serving = isOperational(s);
  for (const read of takeReads(s, waiting)) {
    if (serving) {
      retire(s, read);
      respondToRead(s, rec, read.id);
    } else respond(s, read, unavailableError(s));
  }
}

/** Issues queued updates until one of them is pending. */
function serveUpdates(
  s: Core,
  installed: InstalledView,
  rec: KeyRecord,
  waiting: KeyWaiters,
): void {
  while (rec.pend === undefined) {
    const head = waiting.updates[0];
    if (head === undefined) return;
    expireOverdue(s, head);
    if (head.length === 0) {
      // All requests in this entry have expired.
    } else if (!isOperational(s)) {
      for (const request of head) respond(s, request, unavailableError(s));
    } else if (!admit(s, installed, rec, head)) return;
    takeUpdate(s, waiting);
    // In a single-node view an update completes immediately, and reads may have been waiting for it.
  }
}

/** Fails requests that are past their deadline, because the deadline timer may fire late. */
function expireOverdue(s: Core, group: Request[]): void {
  for (const request of group.filter(({ deadlineUs }) => deadlineUs <= s.nowUs)) {
    remove(group, request);
    s.counters.expired++;
    respond(s, request, EXPIRED);
  }
}

/**
 * the key is Valid at a higher timestamp, so the read-modify-write can no longer commit. It is retried after a
 * random backoff, or reported as aborted.
 */
function resolveDoomed(s: Core, rec: KeyRecord, waiting: KeyWaiters, doomed: Doomed): void {
  const { request } = doomed;
  waiting.doomed = undefined;
  s.counters.aborted++;
  emitEvent(s, 'abort', rec, doomed.ts, request.id);
  if (request.deadlineUs <= s.nowUs) {
    respond(s, request, failure('EXPIRED', 'the deadline passed between two attempts'));
  } else if (!s.options.retry || request.attempts >= s.options.maxAttempts) {
    respond(s, request, failure('ABORTED', 'a concurrent update came first'));
  } else {
    request.phase = 'backoff';
    request.retryAtUs = s.nowUs + backoffUs(s, request.attempts);
    waiting.backoffs.push(request);
    armRetry(s, rec, waiting);
  }
}

/** Returns an exponential backoff of one to 64 round trips, with ±50% jitter. */
function backoffUs(s: Core, attempts: number): number {
  const us = Math.max(1, s.roundTripUs) * Math.min(2 ** (attempts - 1), 64);
  return s.random === undefined ? us : Math.ceil(us / 2) + s.random.below(us + 1);
}

function armRetry(s: Core, rec: KeyRecord, waiting: KeyWaiters): void {
  const first = Math.min(...waiting.backoffs.map((request) => request.retryAtUs));
  s.out.setTimer(`retry ${rec.key}`, Math.max(1, first - s.nowUs));
}

/** Handles the `retry` timer, which fires when the backoff of at least one read-modify-write has elapsed. */
export function onRetry(s: Core, rec: KeyRecord): void {
  const waiting = rec.waiting;
  if (waiting === undefined || waiting.backoffs.length === 0) return;
  waiting.backoffs.sort((a, b) => a.retryAtUs - b.retryAtUs);
  const due = Math.max(1, waiting.backoffs.filter((r) => r.retryAtUs <= s.nowUs).length);
  for (const request of waiting.backoffs.splice(0, due).toReversed()) {
    s.counters.retries++;
    emitEvent(s, 'retry', rec, rec.ts, request.id);
    enqueueFirst(s, request);
  }
  if (waiting.backoffs.length > 0) armRetry(s, rec, waiting);
  touch(s, rec);
}

/** Keeps the replay timer armed exactly while a request is blocked on an Invalid key (trigger a). */
function updateReplayTimer(s: Core, installed: InstalledView, rec: KeyRecord): void {
  const stuck = isReplayable(s, installed, rec);
  if (stuck && isOrphan(installed, rec)) s.eager.push(rec);
  const wanted = stuck && hasWaiters(s, rec);
  if (wanted === rec.replayArmed) return;
  rec.replayArmed = wanted;
  if (wanted) s.out.setTimer(replayTimer(rec), replayUs(s, installed));
  else s.out.cancelTimer(replayTimer(rec));
}

/** The timeout is staggered by rank so that one node's replay unblocks the others, which avoids replay storms. */
function replayUs(s: Core, installed: InstalledView): number {
  const base = s.config.timing.replayUs;
  const jitter = s.random === undefined ? 0 : s.random.below(Math.max(1, Math.round(base / 4)));
  return Math.round(base * (1 + installed.rank / 2)) + jitter;
}

/** Handles the `replay` timer: the key has been Invalid for too long, so this node completes the update itself. */
export function onReplay(s: Core, installed: InstalledView, rec: KeyRecord): void {
  rec.replayArmed = false;
  if (isReplayable(s, installed, rec) && hasWaiters(s, rec)) replay(s, installed, rec, false);
}

/** Reports whether the key's last writer is no longer a full member, so that no node may be completing the update. */
export function isOrphan(installed: InstalledView, rec: KeyRecord): boolean {
  const { id, inc } = rec.lastWriter;
  return installed.isFull[id] !== true || installed.members[id]?.inc !== inc;
}

/** Replays orphaned updates without waiting for a request, up to the concurrency limit (trigger b). */
function replayEagerly(s: Core): void {
  const { installed } = s;
  if (installed === undefined || s.bugs['no-help'] || s.options.eagerReplays === 0) s.eager = [];
  while (s.eager.length > 0 && s.eagerRunning < s.options.eagerReplays) {
    const rec = s.eager.pop() as KeyRecord;
    if (installed !== undefined && isReplayable(s, installed, rec) && isOrphan(installed, rec))
      replay(s, installed, rec, true);
  }
}

/** Any full member may replay an Invalid key unless it has a pending update for that key. */
function isReplayable(s: Core, installed: InstalledView, rec: KeyRecord): boolean {
  const free = rec.pend === undefined || s.bugs['complete-on-higher-val'];
  return installed.full && rec.state === 'I' && free;
}
