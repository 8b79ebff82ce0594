/**
 * State transfer: a shadow copies all keys in chunks while writes continue (§3.4 "Recovery" of the paper). Any full
 * member of the installed view can be the source. The source may change between chunks, and copied keys remain valid
 * across view changes.
 *
 * This is safe because requests and responses carry the epoch, so the source is in an epoch that includes the shadow.
 * It can no longer acknowledge updates of earlier epochs, and every later commit needs the shadow's own
 * acknowledgement.
 */
import type { NodeRef } from '../../../base/operation.ts';
import { advanceTransfer, nextChunk, sendChunk } from '../state-transfer.ts';
import type { GroupWrites } from './group-messages.ts';
import type { Group } from './group-state.ts';
import { adoptGroup, loadWrites } from './groups.ts';
import { logValidation, logVersion } from './log-entries.ts';
import { emitEvent } from './responses.ts';
import type { Chunk, ChunkItem, ChunkRequest } from './messages.ts';
import {
  type Core,
  type InstalledView,
  type KeyRecord,
  type Transfer,
  setState,
  setValue,
  getOrCreateRecord,
  touch,
} from './state.ts';
import { ZERO, copyTs } from './timestamp.ts';

export const TRANSFER_TIMER = 'transfer';

/** A group of this age has stayed open for a whole timeout, probably because a member is unreachable. */
const BLOCKED_GROUP_AGE = 2;

/** Continues the transfer at a shadow after a view change, or ends it at a full member. */
export function updateTransfer(s: Core, installed: InstalledView): void {
  if (installed.full) {
    s.transfer = undefined;
    s.out.cancelTimer(TRANSFER_TIMER);
    return;
  }
  s.transfer ??= { cursor: null, done: false, keys: 0, of: 0, attempts: 0 };
  if (!s.transfer.done) requestChunk(s, installed, s.transfer);
}

/** Handles the timeout of a chunk request by sending the request to another full member. */
export function onTransferTimer(s: Core): void {
  const { installed, transfer } = s;
  if (installed === undefined || transfer === undefined || transfer.done) return;
  transfer.attempts++;
  requestChunk(s, installed, transfer);
}

/** The request waits for the log position `after`, so that a copy cannot outrun the local disk. */
function requestChunk(
  s: Core,
  installed: InstalledView,
  transfer: Transfer,
  after = s.log.commit(s.out),
): void {
  const sources = installed.view.full;
  const source = sources[transfer.attempts % sources.length] as NodeRef;
  const epoch = installed.view.epoch;
  s.out.send(source.id, { kind: 'CHUNK_REQ', epoch, cursor: transfer.cursor }, after);
  s.out.setTimer(TRANSFER_TIMER, s.config.timing.retransmitUs);
}

/** Serves a shadow's request for the keys after `cursor`. */
export function onChunkRequest(
  s: Core,
  installed: InstalledView,
  from: NodeRef,
  { cursor }: ChunkRequest,
): void {
  const open = s.groups?.open ?? [];
  // Most groups close at once, so the source waits for that, and a chunk carries only those that are blocked.
  if (!installed.full || open.some(({ age }) => age < BLOCKED_GROUP_AGE)) return;
  const { epoch } = installed.view;
  s.counters.chunks++;
  const chunk = nextChunk(s, s.keys, { epoch, cursor, most: s.options.chunkKeys }, (key) => {
    const keyRecord = s.keys.peek(key);
    return keyRecord === undefined || s.compare(keyRecord.ts, ZERO) === 0
      ? undefined
      : toChunkItem(keyRecord);
  });
  const groups = listGroups(open, chunk.items);
  const message: Chunk = { kind: 'CHUNK', epoch, ...chunk, ...(groups.length > 0 && { groups }) };
  sendChunk<Chunk>(s, from.id, message);
}

/** G-5: a chunk with a part of an open group also carries the whole group. */
function listGroups(open: readonly Group[], items: readonly ChunkItem[]): GroupWrites[] {
  if (open.length === 0) return [];
  const keys = new Set(items.map(({ key }) => key));
  return open
    .filter(({ records }) => records.some(({ key }) => keys.has(key)))
    .map(({ ts, serial, writes }) => ({ ts, serial, writes }));
}

function toChunkItem(rec: KeyRecord): ChunkItem {
  const { key, ts, value, rmw, lastWriter } = rec;
  return { key, ts: copyTs(ts), value, rmw, valid: rec.state === 'V', lastWriter };
}

/** Merges a chunk by keeping the higher timestamp of each key, so chunks and INVs may arrive in any order. */
export function onChunk(s: Core, installed: InstalledView, from: NodeRef, m: Chunk): void {
  const { transfer } = s;
  if (installed.full || transfer === undefined || transfer.done || m.cursor !== transfer.cursor)
    return;
  // The next chunk may be in transit while this one is synced.
  const after = s.log.commit(s.out);
  // No acknowledgement follows, so G-3 does not defer these groups.
  for (const group of m.groups ?? [])
    adoptGroup(
      s,
      from,
      { kind: 'GROUP_INV', epoch: m.epoch, ...group },
      loadWrites(s, group.writes),
    );
  for (const item of m.items) merge(s, item);
  advanceTransfer(transfer, m);
  s.counters.chunksReceived++;
  if (!m.done) return requestChunk(s, installed, transfer, after);
  s.out.cancelTimer(TRANSFER_TIMER);
  s.hints.caughtUp();
}

function merge(s: Core, item: ChunkItem): void {
  const keyRecord = getOrCreateRecord(s, item.key);
  const order = s.compare(item.ts, keyRecord.ts);
  if (order > 0) adopt(s, keyRecord, item);
  else if (order === 0 && item.valid && keyRecord.state !== 'V') {
    setState(s, keyRecord, 'V', undefined);
    logValidation(s, keyRecord);
    emitEvent(s, 'validate', keyRecord);
    touch(s, keyRecord);
  }
}

function adopt(s: Core, rec: KeyRecord, item: ChunkItem): void {
  rec.ts = item.ts;
  setValue(s, rec, item.value);
  rec.rmw = item.rmw;
  rec.lastWriter = item.lastWriter;
  setState(s, rec, item.valid ? 'V' : 'I', undefined);
  logVersion(s, rec);
  emitEvent(s, 'adopt', rec);
  touch(s, rec);
}
