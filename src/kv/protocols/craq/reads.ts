/** Reads: any node serves a clean key locally, and queries the tail for the committed version of a dirty key. */
import type { KeyLike } from '../../../base/key-view.ts';
import type { Key, NodeRef } from '../../../base/operation.ts';
import { resend } from '../machine.ts';
import type { VersionQuery, VersionResponse } from './messages.ts';
import {
  type Core,
  type PendingRead,
  type Waiter,
  respond,
  awaitClean,
  cleanVersion,
  findSyncPosition,
  newestVersion,
  isOperational,
  unavailableError,
} from './state.ts';
import { compareVersions, formatKeyVersion, type Version, type VersionedValue } from './version.ts';

/** Serves a read on an operational node. The key may be borrowed. */
export function read(s: Core, id: number, key: KeyLike, deadlineUs: number): void {
  const { out, dirty, unsynced, store } = s;
  s.counters.reads++;
  const isBusy =
    (dirty.size > 0 && dirty.has(String(key))) || (unsynced.size > 0 && unsynced.has(String(key)));
  if (out.replyBorrowed === undefined || isBusy) return beginRead(s, id, String(key), deadlineUs);
  // CQ-8 without a copy of the value.
  if (out.quiet !== true) emitRead(s, id, String(key), cleanVersion(s, String(key)).version);
  out.replyBorrowed(id, store.borrowValue(key));
}

function beginRead(s: Core, id: number, key: Key, deadlineUs: number): void {
  const { bugs, mode } = s.config;
  const pending: PendingRead = { key, deadlineUs, sentUs: s.nowUs };
  s.reads.set(id, pending);
  // CQ-8: a clean key is read locally.
  if (bugs.has('read-dirty')) completeRead(s, id, newestVersion(s, key));
  else if (!s.dirty.has(key) || mode === 'local' || bugs.has('read-clean-while-dirty'))
    completeRead(s, id, cleanVersion(s, key));
  else {
    // CQ-9: the key may become clean locally before the tail responds.
    awaitClean(s, key, { upTo: newestVersion(s, key).version, task: { kind: 'read', id } });
    queryTail(s, id, pending);
  }
}

/**
 * Asks the tail for the committed version of a key. If this node is the tail, the read waits until the key is clean
 * instead.
 */
export function queryTail(s: Core, id: number, pending: PendingRead, isRetry = false): void {
  const { chain } = s;
  if (chain === undefined || chain.tail === s.self.id) return;
  pending.sentUs = s.nowUs;
  s.counters.asked++;
  const m: VersionQuery = { kind: 'ASK', epoch: chain.view.epoch, key: pending.key, id };
  if (isRetry) resend(s.out, chain.tail, m, `ASK ${m.epoch} ${id}`, 0);
  else s.out.send(chain.tail, m, 0);
}

/**
 * CQ-10: the tail responds only while it holds a lease, and first waits for dirty versions, which may already be
 * committed.
 */
export function onVersionQuery(s: Core, from: NodeRef, { key, id }: VersionQuery): void {
  const { bugs } = s.config;
  if (s.chain?.tail !== s.self.id) return;
  if (!isOperational(s) && !bugs.has('query-without-lease')) return;
  const isSame = ({ task }: Waiter): boolean =>
    task.kind === 'ask' && task.from === from.id && task.id === id;
  if (s.waiting.get(key)?.some(isSame) === true) return;
  const { version: upTo } = bugs.has('dirty-tail-answers')
    ? cleanVersion(s, key)
    : newestVersion(s, key);
  if (s.out.quiet !== true)
    s.out.event({ type: 'query', key, ts: formatKeyVersion(upTo), detail: upTo });
  awaitClean(s, key, { upTo, task: { kind: 'ask', from: from.id, id } });
}

export function sendVersion(s: Core, to: number, id: number, key: Key): void {
  const { chain } = s;
  if (chain === undefined || (!isOperational(s) && !s.config.bugs.has('query-without-lease')))
    return;
  const { version } = cleanVersion(s, key);
  s.out.send(
    to,
    { kind: 'IS', epoch: chain.view.epoch, key, id, version },
    findSyncPosition(s, key),
  );
}

/** CQ-11: completes the read with the version that the tail reported, or a newer clean one. */
export function onVersionResponse(
  s: Core,
  _from: NodeRef,
  { id, key, version }: VersionResponse,
): void {
  const clean = cleanVersion(s, key);
  const reportedVersion = s.dirty
    .get(key)
    ?.updates.find((u) => compareVersions(u.version, version) === 0);
  if (compareVersions(clean.version, version) >= 0) completeRead(s, id, clean);
  else if (reportedVersion !== undefined) completeRead(s, id, reportedVersion);
}

/** Completes a read if it is still pending. */
export function completeRead(s: Core, id: number, { version, value }: VersionedValue): void {
  const pending = s.reads.get(id);
  if (pending === undefined) return;
  s.reads.delete(id);
  if (!isOperational(s)) return respond(s, id, unavailableError(s));
  if (s.out.quiet !== true) emitRead(s, id, pending.key, version);
  respond(s, id, { type: 'value', value }, findSyncPosition(s, pending.key));
}

function emitRead({ out }: Core, id: number, key: Key, version: Version): void {
  out.event({ type: 'read', key, ts: formatKeyVersion(version), op: id, detail: version });
}
