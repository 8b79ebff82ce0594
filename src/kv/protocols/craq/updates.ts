/** Updates: the head orders them, each node receives them from its predecessor, and the last node marks them clean. */
import type { Key, NodeRef, Result } from '../../../base/operation.ts';
import { type UpdateCommand, evaluate } from '../evaluate.ts';
import { resend } from '../machine.ts';
import { failure } from '../results.ts';
import { logChange, logClean } from './log-entries.ts';
import type { Clean, Forward, Put, ForwardResult } from './messages.ts';
import { isStaleKey, releaseIfStale } from './stale-keys.ts';
import {
  type Core,
  type PendingUpdate,
  type DedupRecord,
  respond,
  addDirty,
  awaitClean,
  cleanVersion,
  newestVersion,
  isOperational,
  takeClean,
} from './state.ts';
import {
  type Version,
  compareVersions,
  formatKeyVersion,
  type UpdateOrigin,
  type Update,
} from './version.ts';

/** The maximum length of a value that `append` may produce. */
const MAX_VALUE_BYTES = 8 * 1024 * 1024;

/** Submits a local client's update to the head, which may be this node. */
export function submitToHead(s: Core, nth: number, pending: PendingUpdate, isRetry = false): void {
  const { chain } = s;
  if (chain === undefined) return;
  pending.sentUs = s.nowUs;
  const floor = s.updates.keys().next().value ?? nth;
  const command = pending.command;
  if (chain.head === s.self.id) return orderUpdate(s, { ...s.self, nth, floor }, command);
  const m: Forward = { kind: 'FORWARD', epoch: chain.view.epoch, nth, floor, command };
  if (isRetry) resend(s.out, chain.head, m, `FORWARD ${m.epoch} ${nth}`, 0);
  else s.out.send(chain.head, m, 0);
}

export function onForward(s: Core, { id, inc }: NodeRef, m: Forward): void {
  if (s.chain?.head === s.self.id)
    orderUpdate(s, { id, inc, nth: m.nth, floor: m.floor }, m.command);
}

/** CQ-2: the head evaluates an update against the newest version, whether clean or dirty. */
function orderUpdate(s: Core, by: UpdateOrigin, command: UpdateCommand): void {
  const { chain } = s;
  if (chain === undefined || !isOperational(s) || !isNew(s, by)) return;
  const { key } = command;
  const latest = newestVersion(s, key);
  const { next, result } = evaluate(command, latest.value, MAX_VALUE_BYTES);
  if (next === undefined) {
    // CQ-3: the response must wait until the version that the update read is committed.
    const upTo = s.config.bugs.has('compare-at-once')
      ? cleanVersion(s, key).version
      : latest.version;
    awaitClean(s, key, { upTo, task: { kind: 'tell', by, result } });
    return;
  }
  s.counters.updates++;
  const version = { n: latest.version.n + 1, epoch: chain.view.epoch };
  storeDirty(s, key, { version, value: next, by, result });
}

/** CQ-14: each update executes at most once, even if it is retransmitted or the head changes. */
function isNew(s: Core, by: UpdateOrigin): boolean {
  if (s.config.bugs.has('forward-again')) return true;
  const record = getDedupRecord(s, by);
  const previousResult = record.results.get(by.nth);
  if (previousResult === undefined && by.nth >= record.floor) {
    record.results.set(by.nth, null);
    return true;
  }
  if (previousResult !== undefined && previousResult !== null) sendResult(s, by, previousResult);
  return false;
}

/** Returns the deduplication record for a node, after discarding updates that it no longer waits for. */
function getDedupRecord(s: Core, { id, inc, floor }: UpdateOrigin): DedupRecord {
  let record = s.taken.get(id);
  if (record === undefined || record.inc < inc) {
    record = { inc, floor: 0, results: new Map() };
    s.taken.set(id, record);
  }
  // The update is from an earlier incarnation, which no longer waits for any response.
  if (record.inc > inc) return { inc, floor: Infinity, results: new Map() };
  if (floor > record.floor) {
    record.floor = floor;
    for (const nth of record.results.keys()) if (nth < floor) record.results.delete(nth);
  }
  return record;
}

/** Records that an update has created a version. */
export function markTaken(s: Core, by: UpdateOrigin): void {
  getDedupRecord(s, by).results.set(by.nth, null);
}

/** Sends the result of an update that created no version to the node where it originated. */
export function sendResult(s: Core, by: UpdateOrigin, result: Result): void {
  const { chain } = s;
  if (chain === undefined) return;
  getDedupRecord(s, by).results.set(by.nth, result);
  // The result may depend on a version that is not durable yet.
  const after = s.unsynced.size > 0 ? s.log.commit(s.out) : 0;
  if (isLocal(s, by)) completeUnwritten(s, by.nth, result, after);
  else if (chain.members[by.id]?.inc === by.inc)
    s.out.send(by.id, { kind: 'TOLD', epoch: chain.view.epoch, nth: by.nth, result }, after);
}

export function onForwardResult(s: Core, _from: NodeRef, { nth, result }: ForwardResult): void {
  completeUnwritten(s, nth, result, 0);
}

/** CQ-16: if an earlier head received the update too, its version may survive in a draft and be committed later. */
function completeUnwritten(s: Core, nth: number, result: Result, after: number): void {
  const isCertain = s.updates.get(nth)?.head === s.chain?.head;
  completeUpdate(
    s,
    nth,
    isCertain ? result : failure('UNKNOWN', 'the head changed while it was in flight'),
    after,
  );
}

function isLocal({ self }: Core, { id, inc }: UpdateOrigin): boolean {
  return id === self.id && inc === self.inc;
}

/** Responds to the local client that submitted the update. */
function completeUpdate(s: Core, nth: number, result: Result, after: number): void {
  const pending = s.updates.get(nth);
  if (pending === undefined) return;
  s.updates.delete(nth);
  respond(s, pending.id, result, after);
}

/** CQ-4, CQ-5: handles a version that arrives from the predecessor. */
export function onPut(s: Core, from: NodeRef, m: Put): void {
  const { chain } = s;
  if (chain === undefined || chain.before !== from.id) return;
  if (!releaseIfStale(s, m.key, m.version)) return;
  const { version } = cleanVersion(s, m.key);
  if (compareVersions(m.version, version) <= 0) {
    s.out.send(from.id, cleanMessage(s, m.key, version), s.log.commit(s.out));
    return;
  }
  acceptUpdate(s, m.key, m);
}

/** Stores a version as dirty if it is the next one of its key. */
export function acceptUpdate(s: Core, key: Key, update: Update): void {
  const newest = newestVersion(s, key).version;
  if (compareVersions(update.version, newest) <= 0) return;
  // An earlier version is missing, so wait for its retransmission. A joining node may skip it, because the state
  // transfer covers it.
  if (s.chain?.full === true && update.version.n > newest.n + 1) return;
  markTaken(s, update.by);
  storeDirty(s, key, update);
}

function storeDirty(s: Core, key: Key, { version, value, by, result }: Update): void {
  const { chain } = s;
  if (chain === undefined) return;
  s.counters.versions++;
  const pending = isLocal(s, by) ? s.updates.get(by.nth) : undefined;
  if (pending !== undefined) pending.placed = true;
  const update = { version, value, by, result };
  addDirty(s, key, update);
  logChange(s, { kind: 'dirty', key, update });
  if (s.out.quiet !== true)
    s.out.event({ type: 'take', key, ts: formatKeyVersion(version), detail: { version, value } });
  propagate(s, key, [update], false);
}

/**
 * Forwards versions to the successor. The last node of the chain, even one that is still joining, marks them clean
 * immediately (CQ-6).
 */
function propagate(s: Core, key: Key, updates: readonly Update[], isRetry: boolean): void {
  const { chain } = s;
  if (chain === undefined) return;
  const { epoch } = chain.view;
  if (chain.after !== undefined)
    for (const update of updates) {
      const m: Put = { kind: 'PUT', epoch, key, ...update };
      const after = s.log.commit(s.out);
      if (isRetry) resend(s.out, chain.after, m, `PUT ${epoch} ${m.version.n} ${key}`, after);
      else s.out.send(chain.after, m, after);
    }
  const ignoresShadow = chain.tail === s.self.id && s.config.bugs.has('shadow-not-counted');
  if (chain.after === undefined || ignoresShadow)
    makeClean(s, key, newestVersion(s, key).version, true);
}

/** Retransmits all dirty versions of a key to the successor. `isRetry` means that they were already sent in this epoch. */
export function retransmitDirty(s: Core, key: Key, isRetry = false): void {
  const dirty = s.dirty.get(key);
  if (dirty === undefined || isStaleKey(s, key) || s.config.bugs.has('not-sent-again')) return;
  dirty.sentUs = s.nowUs;
  propagate(s, key, dirty.updates, isRetry);
}

/** CQ-7: marks versions clean when the successor acknowledges them. */
export function onClean(s: Core, from: NodeRef, { key, version }: Clean): void {
  if (s.chain?.after === from.id) makeClean(s, key, version, false);
}

/** P-3: only the last node can hold a clean version that is not durable, because the others sync before they forward it. */
function makeClean(s: Core, key: Key, upTo: Version, isLast: boolean): void {
  const { chain } = s;
  const clean = takeClean(s, key, upTo);
  const version = clean.at(-1)?.version;
  if (chain === undefined || version === undefined) return;
  logClean(s, key, version);
  const after = isLast ? s.log.commit(s.out) : 0;
  if (s.unsynced.size > 0) s.unsynced.delete(key);
  if (after > 0) s.unsynced.set(key, { lsn: after, version });
  else emitClean(s, key, version);
  if (chain.before !== undefined) s.out.send(chain.before, cleanMessage(s, key, version), after);
  for (const { by, result } of clean) if (isLocal(s, by)) completeUpdate(s, by.nth, result, after);
  s.woken.push(key);
}

export function emitClean({ out }: Core, key: Key, version: Version): void {
  if (out.quiet !== true)
    out.event({ type: 'clean', key, ts: formatKeyVersion(version), detail: version });
}

function cleanMessage({ chain }: Core, key: Key, version: Version): Clean {
  return { kind: 'CLEAN', epoch: chain?.view.epoch ?? 0, key, version };
}
