/** The per-key request queues, with their ordering, limits and write coalescing. */
import { failure } from '../results.ts';
import { emitEvent, respond } from './responses.ts';
import { type Core, type KeyRecord, type Request, type KeyWaiters, getWaiters } from './state.ts';

/**
 * Appends a request to its queue. A write that follows a queued write is coalesced with it into one entry. Returns
 * false if the queue is full, in which case the request has been rejected.
 */
export function enqueue(s: Core, request: Request): boolean {
  const waiters = getWaiters(request.rec);
  const { f } = request.command;
  const last = f === 'set' && s.options.coalesce ? waiters.updates.at(-1) : undefined;
  if (last?.[0]?.command.f === 'set') {
    last.push(request);
    s.counters.coalesced++;
    return true;
  }
  if (queueLength(waiters) >= s.options.keyQueue || s.queued >= s.options.nodeQueue) {
    s.counters.overloads++;
    respond(s, request, failure('OVERLOAD', 'too many requests wait'));
    return false;
  }
  s.queued++;
  if (f === 'get') waiters.reads.push(request);
  else waiters.updates.push(f === 'set' ? [request] : toEntry(request));
  if (f === 'set') moveWriteFirst(s, request.rec);
  return true;
}

/** No request joins the queue entry of a read-modify-write, so that entry can be reused along with the request. */
function toEntry(request: Request): Request[] {
  (request.entry ??= [request])[0] = request;
  return request.entry;
}

/**
 * Moves the first queued write ahead of the read-modify-writes before it, with which it is concurrent. They then join its
 * batch, which neither waits for a Valid key nor aborts.
 */
export function moveWriteFirst(s: Core, rec: KeyRecord): void {
  if (!s.options.batchWrites || !s.options.x1) return;
  const { updates } = getWaiters(rec);
  const index = updates.findIndex(isWrite);
  if (index <= 0) return;
  updates.unshift(...updates.splice(index, 1));
  emitEvent(s, 'reorder', rec);
}

/** Reports whether a queue entry consists of blind writes. */
export function isWrite(entry: readonly Request[] | undefined): boolean {
  return entry?.[0]?.command.f === 'set';
}

function queueLength(waiting: KeyWaiters): number {
  return waiting.reads.length + waiting.updates.length + waiting.backoffs.length;
}

/** Removes `count` queued reads from index `start`, and drops the versions that only they could return. */
export function dropReads(s: Core, waiting: KeyWaiters, start: number, count: number): void {
  const { reads, superseded } = waiting;
  for (const version of superseded)
    version.readCount -= Math.max(0, Math.min(count, version.readCount - start));
  while (superseded[0]?.readCount === 0) superseded.shift();
  s.queued -= count;
  // `splice` would allocate its result, and free the storage that the key's next reads use.
  for (let i = start + count; i < reads.length; i++) reads[i - count] = reads[i] as Request;
  for (let i = 0; i < count; i++) reads.pop();
}

/** Removes the first queued updates, each of which is one request or a group of coalesced writes. */
export function takeUpdates(s: Core, waiting: KeyWaiters, count: number): void {
  waiting.updates.splice(0, count);
  s.queued -= count;
}

/** Puts a retried request at the front of its key's queue, because it has waited longest. */
export function enqueueFirst(s: Core, request: Request): void {
  request.phase = 'waiting';
  s.queued++;
  getWaiters(request.rec).updates.unshift([request]);
}

/** Removes a request that has not been issued. */
export function withdraw(s: Core, request: Request): void {
  const waiters = request.rec.waiting;
  if (waiters === undefined) return;
  if (remove(waiters.backoffs, request)) return;
  if (request.command.f === 'get') return dropReads(s, waiters, waiters.reads.indexOf(request), 1);
  const index = waiters.updates.findIndex((group) => group.includes(request));
  const group = waiters.updates[index];
  if (group === undefined) return;
  remove(group, request);
  if (group.length > 0) return;
  waiters.updates.splice(index, 1);
  s.queued--;
}

/** Removes an item from an array. Returns false if it is absent. */
export function remove<T>(items: T[], item: T): boolean {
  const position = items.indexOf(item);
  if (position >= 0) items.splice(position, 1);
  return position >= 0;
}

/** Reports whether any request is blocked on this Invalid key. */
export function hasWaiters(s: Core, rec: KeyRecord): boolean {
  const waiters = rec.waiting;
  if (waiters === undefined) return false;
  const doomed = waiters.doomed !== undefined && !s.bugs['doomed-not-waiting'];
  return doomed || waiters.reads.length > 0 || waiters.updates.length > 0;
}

/** Frees the key's queues if they are empty. */
export function dropIfEmpty(rec: KeyRecord): void {
  const waiters = rec.waiting;
  if (waiters === undefined || queueLength(waiters) > 0 || waiters.doomed !== undefined) return;
  rec.spareWaiters = waiters;
  rec.waiting = undefined;
}
