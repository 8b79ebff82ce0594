/**
 * The last phase of every step. It serves the requests that wait on each changed key as far as the key's state allows
 * and arms the replay timer for keys that would otherwise stay blocked.
 */
import type { Key } from '../../../base/operation.ts';
import { admit } from './admission.ts';
import { canBatch, issueBatch } from './batch.ts';
import { EXPIRED } from '../in-view.ts';
import { cancelOwnedTimer, setOwnedTimer } from '../machine.ts';
import { failure } from '../results.ts';
import { respond, respondToRead, emitEvent, unavailableError } from './responses.ts';
import { replay } from './coordinator.ts';
import {
  dropIfEmpty,
  dropReads,
  enqueueFirst,
  hasWaiters,
  moveWriteFirst,
  remove,
  takeUpdates,
} from './queue.ts';
import { inKeyOrder } from './records.ts';
import {
  type Core,
  type Doomed,
  type InstalledView,
  type KeyRecord,
  type Request,
  type KeyWaiters,
  isOperational,
  touch,
} from './state.ts';
import { mustWaitForTurn, updateTurns } from './turns.ts';

/**
 * Serves the waiting requests of every key that this step changed. Serving them may change keys again, but the loop
 * always terminates.
 */
export function settle(s: Core): void {
  const { unsettled } = s;
  do {
    for (let i = 0; i < unsettled.length; i++) advanceKey(s, unsettled[i] as KeyRecord);
    // Assigning `length` would deoptimize this function, so the elements are popped one by one.
    while (unsettled.length > 0) unsettled.pop();
    if (s.eager.length > 0) replayEagerly(s);
  } while (unsettled.length > 0);
  s.keys.storeIdle();
  s.keys.reclaim(s.nowUs);
}

function advanceKey(s: Core, rec: KeyRecord): void {
  rec.touched = false;
  const installed = s.installed;
  if (installed === undefined) return;
  if (rec.waiting !== undefined) {
    if (rec.state === 'V') serveReads(s, rec, rec.waiting);
    serveUpdates(s, installed, rec, rec.waiting);
    dropIfEmpty(rec);
  }
  if (rec.turns !== undefined) updateTurns(s, rec, rec.turns);
  updateReplayTimer(s, installed, rec);
  s.keys.mayBeIdle(rec);
}

/** Runs when a key is Valid, to abort or retry its superseded read-modify-write and to serve its queued reads. */
function serveReads(s: Core, rec: KeyRecord, waiting: KeyWaiters): void {
  if (waiting.doomed !== undefined) resolveDoomed(s, rec, waiting, waiting.doomed);
  if (waiting.reads.length === 0) return;
  const isServing = isOperational(s);
  for (const read of waiting.reads) {
    if (isServing) {
      s.open.complete(read);
      respondToRead(s, rec, read.id);
    } else respond(s, read, unavailableError(s));
  }
  dropReads(s, waiting, 0, waiting.reads.length);
}

/** Issues a key's queued updates in order, until one of them has to wait for acknowledgements. */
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
      // Every request of this queue entry has expired, so there is nothing to issue.
    } else if (!isOperational(s)) {
      for (const request of head) respond(s, request, unavailableError(s));
    } else if (s.hold !== 'none' || mustWaitForTurn(s, rec, head[0] as Request)) {
      return;
    } else if (canBatch(s, rec, waiting)) {
      issueBatch(s, installed, rec, waiting);
      continue;
    } else if (!admit(s, installed, rec, head)) return;
    takeUpdates(s, waiting, 1);
    // In a single-node view the update has already completed, so the loop continues with the next one.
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
 * the key is Valid at a higher timestamp, so the read-modify-write can no longer commit. It is reported as
 * aborted, or else retried, in its turn or after a random backoff.
 */
function resolveDoomed(s: Core, rec: KeyRecord, waiting: KeyWaiters, doomed: Doomed): void {
  waiting.doomed = undefined;
  // The requests of a batch share one backoff, so that they are batched again.
  let retryAtUs: number | undefined;
  const retries: Request[] = [];
  for (const request of doomed.requests) {
    s.counters.aborted++;
    emitEvent(s, 'abort', rec, doomed.ts, request.id);
    if (request.deadlineUs <= s.nowUs) {
      respond(s, request, failure('EXPIRED', 'the deadline passed between two attempts'));
    } else if (!s.options.retry || request.attempts >= s.options.maxAttempts) {
      respond(s, request, failure('ABORTED', 'a concurrent update came first'));
    } else if (s.options.turns) {
      retries.push(request);
    } else {
      request.phase = 'backoff';
      request.retryAtUs = retryAtUs ??= s.nowUs + backoffUs(s, request.attempts);
      waiting.backoffs.push(request);
    }
  }
  if (retryAtUs !== undefined) armRetry(s, rec, waiting);
  requeue(s, rec, retries);
}

/** Returns aborted requests to the front of their queue, in the same order. */
function requeue(s: Core, rec: KeyRecord, requests: readonly Request[]): void {
  for (const request of requests.toReversed()) {
    s.counters.retries++;
    emitEvent(s, 'retry', rec, rec.ts, request.id);
    enqueueFirst(s, request);
  }
  moveWriteFirst(s, rec);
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
  const waiters = rec.waiting;
  if (waiters === undefined || waiters.backoffs.length === 0) return;
  waiters.backoffs.sort((a, b) => a.retryAtUs - b.retryAtUs);
  const dueCount = Math.max(1, waiters.backoffs.filter((r) => r.retryAtUs <= s.nowUs).length);
  requeue(s, rec, waiters.backoffs.splice(0, dueCount));
  if (waiters.backoffs.length > 0) armRetry(s, rec, waiters);
  touch(s, rec);
}

/** Keeps the replay timer armed exactly while a request is blocked on an Invalid key. */
function updateReplayTimer(s: Core, installed: InstalledView, rec: KeyRecord): void {
  const needsReplay = isReplayable(s, installed, rec);
  if (needsReplay && isOrphan(installed, rec)) s.eager.push(rec.key);
  const shouldArm = needsReplay && hasWaiters(s, rec);
  if (shouldArm === rec.replayArmed) return;
  rec.replayArmed = shouldArm;
  if (shouldArm) setOwnedTimer(s.out, rec.replayTimer, replayUs(s, installed));
  else cancelOwnedTimer(s.out, rec.replayTimer);
}

/**
 * Returns the replay timeout in µs. It is staggered by the node's position in the view, so that one node's replay
 * unblocks the others before they start their own.
 */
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

/** Replays every Invalid key, even if no request waits for it. */
export function replayInvalidKeys(s: Core): void {
  const installed = s.installed as InstalledView;
  const records = s.keys.loaded().filter((rec) => isReplayable(s, installed, rec));
  for (const rec of inKeyOrder(records)) replay(s, installed, rec, false);
}

/** Reports whether the key's last writer is no longer a full member, so that no node may be completing the update. */
export function isOrphan(installed: InstalledView, rec: KeyRecord): boolean {
  const { id, inc } = rec.lastWriter;
  return installed.isFull[id] !== true || installed.members[id]?.inc !== inc;
}

/**
 * Replays the updates of removed coordinators without waiting for a request to block on them, up to the limit of
 * `eagerReplays`.
 */
function replayEagerly(s: Core): void {
  const { installed } = s;
  if (installed === undefined || s.bugs['no-help'] || s.options.eagerReplays === 0) s.eager = [];
  while (s.eager.length > 0 && s.eagerRunning < s.options.eagerReplays) {
    const keyRecord = s.keys.get(s.eager.pop() as Key) as KeyRecord;
    if (
      installed !== undefined &&
      isReplayable(s, installed, keyRecord) &&
      isOrphan(installed, keyRecord)
    )
      replay(s, installed, keyRecord, true);
  }
}

/**
 * Returns whether this node may replay the key: it must be a full member, and the key must be Invalid with no pending
 * local update and no open group (G-5).
 */
function isReplayable(s: Core, installed: InstalledView, rec: KeyRecord): boolean {
  const hasNoPendingUpdate = rec.pend === undefined || s.bugs['complete-on-higher-val'];
  return installed.full && rec.state === 'I' && hasNoPendingUpdate && rec.locks === 0;
}
