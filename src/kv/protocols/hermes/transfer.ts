/** The keys and groups of Hermes in a state transfer (§3.4 "Recovery" of the paper; ). */
import { sameBytes } from '../../../base/memory.ts';
import type { Key, NodeRef } from '../../../base/operation.ts';
import { toView } from '../../table/key-table.ts';
import type { DataTransfer } from '../transfer/rules.ts';
import { CHUNK_ITEM } from './codec.ts';
import type { GroupWrites } from './group-messages.ts';
import { adoptGroup, loadWrites } from './groups.ts';
import { logValidation, logVersion } from './log-entries.ts';
import type { ChunkItem } from './messages.ts';
import { emitEvent } from './responses.ts';
import {
  type Core,
  type KeyRecord,
  getOrCreateRecord,
  setState,
  setValue,
  touch,
} from './state.ts';
import { adoptGeneration } from './sweep.ts';
import { ZERO, copyTs } from './timestamp.ts';

/** A group of this age has stayed open for a whole timeout, probably because a member is unreachable. */
const BLOCKED_GROUP_AGE = 2;

export const HERMES_TRANSFER: DataTransfer<Core, ChunkItem, GroupWrites> = {
  item: CHUNK_ITEM,
  ordersAllVersions: false,
  getTable: ({ keys }) => keys,
  findRow: ({ keys }, key) => keys.borrow(key)?.row ?? -1,
  getChunkKeys: ({ options }) => options.chunkKeys,
  orderMembers: ({ full }) => full.map(({ id }) => id),
  listSources: ({ installed }) => ({
    ids: installed?.full === false ? installed.view.full.map(({ id }) => id) : [],
    attempts: 1,
  }),

  hashRow({ keys }, row, hash) {
    const rec = keys.borrowRow(row);
    if (rec === undefined || rec.v === 0) return false;
    hash.begin(toView(rec.borrowKey()));
    hash.addNumber(rec.v);
    hash.addNumber(rec.c);
    hash.addNumber(rec.g);
    // A replica whose log was rolled back may have used a timestamp for two values.
    hash.addBytes(rec.borrowValue());
    return true;
  },
  // Most groups close at once, so a shadow waits for that. An heir blocks them all.
  maySend: ({ installed, groups }, to) =>
    installed?.isFull[to] === true ||
    (groups?.open ?? []).every(({ age }) => age >= BLOCKED_GROUP_AGE),
  readItem({ keys }, row) {
    const rec = keys.borrowRow(row);
    return rec === undefined || rec.v === 0 ? undefined : toChunkItem(rec);
  },
  countBytes: ({ value }) => value?.length ?? 0,
  // G-5: a chunk with a part of an open group also carries the whole group.
  listGroups: ({ groups }, covers) =>
    (groups?.open ?? [])
      .filter(({ records }) => records.some(({ key }) => covers(key)))
      .map(({ ts, serial, writes }) => ({ ts, serial, writes })),

  compare: (s, { key, ts }) => s.compare(ts, s.keys.borrow(key)?.ts ?? ZERO),
  // The record of a deleted key may have been freed instead.
  provesLoss: ({ keys }, { key, valid, value }) =>
    valid && (value !== null || keys.borrow(key)?.hasValue === true),
  holdsCommitted({ keys }, key, item) {
    const rec = keys.borrow(key);
    return rec?.state === 'V' && (rec.hasValue || item !== undefined);
  },
  merge,
  replace,
  announceRow(s, row) {
    const key = s.keys.keyAt(row);
    if (key !== undefined) emitEvent(s, 'recover', s.keys.peek(key) as KeyRecord);
  },
  adoptGroups,
  endMirror: (s, { gen }, dataEpoch) =>
    adoptGeneration(s, Math.min(gen[s.self.id] as number, dataEpoch)),
  // A stale key may have hidden its write of a group.
  endCopy: (s) => adoptGroups(s, s.self, s.groups?.open ?? []),
};

function toChunkItem(rec: KeyRecord): ChunkItem {
  const { key, ts, value, rmw, lastWriter } = rec;
  return { key, ts: copyTs(ts), value, rmw, valid: rec.state === 'V', lastWriter };
}

/** No acknowledgement follows, so G-3 does not defer these groups. */
function adoptGroups(s: Core, from: NodeRef, groups: readonly GroupWrites[]): void {
  const epoch = s.installed?.view.epoch ?? 0;
  for (const { ts, serial, writes } of groups)
    adoptGroup(s, from, { kind: 'GROUP_INV', epoch, ts, serial, writes }, loadWrites(s, writes));
}

/** Keeps the higher timestamp, so chunks and INVs may arrive in any order. */
function merge(s: Core, item: ChunkItem): void {
  const rec = getOrCreateRecord(s, item.key);
  const order = s.compare(item.ts, rec.ts);
  if (order > 0) adopt(s, rec, item);
  else if (order === 0) validate(s, rec, item);
}

function replace(s: Core, key: Key, item: ChunkItem | undefined): void {
  const rec = getOrCreateRecord(s, key);
  if (item === undefined) {
    const unwritten = { key, ts: ZERO, value: null, rmw: false, valid: true, lastWriter: s.self };
    if (rec.v > 0) store(s, rec, unwritten);
  } else if (s.compare(item.ts, rec.ts) !== 0 || !sameBytes(item.value, rec.value)) {
    adopt(s, rec, item);
  } else {
    if (s.installed !== undefined) emitEvent(s, 'recover', rec);
    validate(s, rec, item);
  }
}

function validate(s: Core, rec: KeyRecord, item: ChunkItem): void {
  if (!item.valid || rec.state === 'V') return;
  setState(s, rec, 'V', undefined);
  logValidation(s, rec);
  emitEvent(s, 'validate', rec);
  touch(s, rec);
}

function adopt(s: Core, rec: KeyRecord, item: ChunkItem): void {
  store(s, rec, item);
  emitEvent(s, 'adopt', rec);
}

function store(s: Core, rec: KeyRecord, item: ChunkItem): void {
  rec.ts = item.ts;
  setValue(s, rec, item.value);
  rec.rmw = item.rmw;
  rec.lastWriter = item.lastWriter;
  setState(s, rec, item.valid ? 'V' : 'I', undefined);
  logVersion(s, rec);
  touch(s, rec);
}
