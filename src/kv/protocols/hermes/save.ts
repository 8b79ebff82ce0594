/**
 * Serializes the state so that equal states have equal bytes. Keys are sorted, and requests are numbered by their index
 * in the list of pending requests. Counters are not saved.
 */
import type { HermesTiming } from './timing.ts';
import type { Reader, Writer } from '../../../base/bytes.ts';
import type { Bytes, Command } from '../../../base/operation.ts';
import { readList, readMaybe, writeList, writeMaybe } from '../../codec/compound.ts';
import {
  BOOL,
  type Codec,
  INT32,
  LATIN1,
  RANDOM,
  UINT,
  list,
  oneOf,
  struct,
} from '../../codec/codecs.ts';
import { retainCommand } from '../../codec/borrowed-command.ts';
import type { DataLog } from '../data-log.ts';
import type { Config } from '../machine.ts';
import { COMMAND, RESULT, VALUE } from '../message-codec.ts';
import { expandResult } from '../results.ts';
import { REF, VIEW } from '../view-codec.ts';
import { TS } from './codec.ts';
import { newCore } from './core.ts';
import { deriveInstalled } from './install.ts';
import type { HermesOptions } from './options.ts';
import { inKeyOrder } from './records.ts';
import { readGroups, writeGroups } from './save-groups.ts';
import {
  type Claim,
  type Core,
  type KeyRecord,
  type PendingUpdate,
  type Request,
  type SupersededVersion,
  type WitnessSet,
  type Turns,
  type KeyWaiters,
  HOLDS,
  setState,
  setValue,
  getOrCreateRecord,
} from './state.ts';
import { listClients, setClients } from './update-clients.ts';

const LOST = 1;
const HAS_GROUPS = 2;
const HOLD_SHIFT = 2;

/** Serializes the state of the data path. It must be called between steps. */
export function saveCore(s: Core, w: Writer): void {
  w.uint(s.self.inc);
  w.uint(s.nowUs);
  writeMaybe(w, s.installed?.view, VIEW.write);
  TIME.write(w, s.leaseUntilUs);
  const hold = HOLDS.indexOf(s.hold) << HOLD_SHIFT;
  w.u8((s.lost ? LOST : 0) | (s.groups === undefined ? 0 : HAS_GROUPS) | hold);
  writeMaybe(w, s.random, RANDOM.write);
  w.uint(s.roundTripUs);
  w.uint(s.deadlineArmedUs);
  const pendingRequests = s.open.toArray();
  writeList(w, pendingRequests, (_, request) =>
    REQUEST.write(w, { ...request, command: retainCommand(request.command) }),
  );
  // Traces contain saved states, so the fields of newer options are saved only if those are on.
  if (s.options.batchRmws)
    for (const { result } of pendingRequests)
      writeMaybe(w, result, (_, compact) => RESULT.write(w, expandResult(compact)));
  const indexes = new Map(pendingRequests.map((request, i) => [request, i]));
  writeList(w, [...s.keys.keys()].toSorted(), (_, key) =>
    writeKey(w, s.keys.peek(key) as KeyRecord, indexes, s.options),
  );
  if (s.groups !== undefined) writeGroups(w, s, pendingRequests);
  writeList(w, s.eager, LATIN1.write);
  if (s.bugs['node-wide-version']) TS.write(w, s.lastInv);
  if (s.log.isEnabled) writePositions(w, s);
}

/** Deserializes the state that `saveCore` wrote. The `out` and `hints` fields are left for the caller to set. */
export function loadCore(r: Reader, config: Config<HermesTiming>, log: DataLog): Core {
  const s = newCore(config, r.uint(), log);
  s.nowUs = r.uint();
  const view = readMaybe(r, VIEW.read);
  if (view !== undefined) s.installed = deriveInstalled(s, view);
  s.leaseUntilUs = TIME.read(r);
  const flags = r.u8();
  s.lost = (flags & LOST) !== 0;
  s.hold = HOLDS[flags >> HOLD_SHIFT] ?? 'none';
  s.random = readMaybe(r, RANDOM.read);
  s.roundTripUs = r.uint();
  s.deadlineArmedUs = r.uint();
  const requests = readList(r, () => readRequest(r, s));
  if (s.options.batchRmws)
    for (const request of requests) request.result = readMaybe(r, RESULT.read);
  for (const _ of Array(r.uint()).keys()) readKey(r, s, requests);
  if ((flags & HAS_GROUPS) !== 0) readGroups(r, s, requests);
  s.eager = readList(r, LATIN1.read);
  s.keys.storeIdle();
  if (s.bugs['node-wide-version']) s.lastInv = TS.read(r);
  s.gen = s.installed?.gen ?? 0;
  if (log.isEnabled) readPositions(r, s);
  return s;
}

/** Lists the objects that may wait for the local disk. */
function listWaiting({ keys }: Core): (PendingUpdate | WitnessSet)[] {
  const waiting = inKeyOrder(keys.loaded()).flatMap(({ pend, tally }) => [pend, tally]);
  return waiting.filter((each) => each !== undefined);
}

function writePositions(w: Writer, s: Core): void {
  w.uint(s.gen);
  w.bool(s.awaitsSync);
  for (const { lsn } of listWaiting(s)) w.uint(lsn);
}

function readPositions(r: Reader, s: Core): void {
  s.gen = r.uint();
  s.awaitsSync = r.bool();
  for (const each of listWaiting(s)) each.lsn = r.uint();
}

/** Encodes a time in µs, with a separate flag for `Infinity`. */
const TIME: Codec<number> = {
  write(w, us) {
    w.bool(us === Infinity);
    if (us !== Infinity) w.uint(us);
  },
  read: (r) => (r.bool() ? Infinity : r.uint()),
};

const REQUEST = struct<
  Pick<Request, 'id' | 'deadlineUs' | 'phase' | 'attempts' | 'retryAtUs'> & { command: Command }
>({
  id: UINT,
  command: COMMAND,
  deadlineUs: TIME,
  phase: oneOf('waiting', 'backoff', 'issued', 'doomed', 'done'),
  attempts: UINT,
  retryAtUs: UINT,
});

/** The codec for the fields that every key record has. Optional fields are encoded after them. */
const KEY = struct<
  Pick<KeyRecord, 'value' | 'ts' | 'rmw' | 'state' | 'lastWriter' | 'replayArmed'>
>({
  value: VALUE,
  ts: TS,
  rmw: BOOL,
  state: oneOf('V', 'I', 'W', 'R'),
  lastWriter: REF,
  replayArmed: BOOL,
});

const PENDING_UPDATE = struct<Omit<PendingUpdate, 'firstClient' | 'lsn'> & { value: Bytes | null }>(
  {
    kind: oneOf('write', 'rmw', 'replay'),
    ts: TS,
    value: VALUE,
    rmw: BOOL,
    ackedLow: INT32,
    ackedHigh: INT32,
    sup: BOOL,
    resent: UINT,
    sentUs: UINT,
    eager: BOOL,
    result: RESULT,
  },
);

const WITNESS_SET = struct<Omit<WitnessSet, 'lsn'>>({ ts: TS, low: INT32, high: INT32 });

const SUPERSEDED_VERSION = struct<SupersededVersion>({ ts: TS, value: VALUE, readCount: UINT });

const TURNS = struct<Turns>({
  own: { write: (w, ts) => writeMaybe(w, ts, TS.write), read: (r) => readMaybe(r, TS.read) },
  claims: list(struct<Claim>({ id: UINT, since: TS })),
  isPolling: BOOL,
});

type RequestIndexes = ReadonlyMap<Request, number>;

function readRequest(r: Reader, s: Core): Request {
  const { id, command, deadlineUs, ...progress } = REQUEST.read(r);
  const request = s.open.create(id, command, deadlineUs, getOrCreateRecord(s, command.key));
  s.open.add(Object.assign(request, progress));
  return request;
}

function writeKey(
  w: Writer,
  rec: KeyRecord,
  indexes: RequestIndexes,
  options: HermesOptions,
): void {
  w.key(rec.key);
  KEY.write(w, rec);
  writeMaybe(w, rec.pend, (_, pend) => {
    PENDING_UPDATE.write(w, { ...pend, value: pend.value === undefined ? rec.value : pend.value });
    writeRequests(w, listClients(pend), indexes);
  });
  writeMaybe(w, rec.waiting, (_, waiting) => writeWaiting(w, waiting, indexes, options));
  writeMaybe(w, rec.tally, WITNESS_SET.write);
  if (options.turns) writeMaybe(w, rec.turns, TURNS.write);
}

function readKey(r: Reader, s: Core, requests: readonly Request[]): void {
  const keyRecord = getOrCreateRecord(s, r.latin1());
  const { value, state, ...head } = KEY.read(r);
  Object.assign(keyRecord, head);
  setValue(s, keyRecord, value);
  const pendingUpdate = readMaybe(r, () => ({
    ...PENDING_UPDATE.read(r),
    firstClient: undefined,
    lsn: 0,
  }));
  if (pendingUpdate !== undefined) setClients(pendingUpdate, readRequests(r, requests));
  setState(s, keyRecord, state, pendingUpdate);
  keyRecord.waiting = readMaybe(r, () => readWaiting(r, requests, s.options));
  keyRecord.tally = readMaybe(r, () => ({ ...WITNESS_SET.read(r), lsn: 0 }));
  if (s.options.turns) keyRecord.turns = readMaybe(r, TURNS.read);
  s.queued += (keyRecord.waiting?.reads.length ?? 0) + (keyRecord.waiting?.updates.length ?? 0);
}

function writeWaiting(
  w: Writer,
  waiting: KeyWaiters,
  indexes: RequestIndexes,
  { batchRmws, x5 }: HermesOptions,
): void {
  writeRequests(w, waiting.reads, indexes);
  if (x5) writeList(w, waiting.superseded, SUPERSEDED_VERSION.write);
  writeList(w, waiting.updates, (_, group) => writeRequests(w, group, indexes));
  writeRequests(w, waiting.backoffs, indexes);
  writeMaybe(w, waiting.doomed, (_, doomed) => {
    TS.write(w, doomed.ts);
    if (batchRmws) writeRequests(w, doomed.requests, indexes);
    else w.uint(indexes.get(doomed.requests[0] as Request) as number);
  });
}

function readWaiting(
  r: Reader,
  requests: readonly Request[],
  { batchRmws, x5 }: HermesOptions,
): KeyWaiters {
  return {
    reads: readRequests(r, requests),
    superseded: x5 ? readList(r, SUPERSEDED_VERSION.read) : [],
    updates: readList(r, () => readRequests(r, requests)),
    backoffs: readRequests(r, requests),
    doomed: readMaybe(r, () => ({
      ts: TS.read(r),
      requests: batchRmws ? readRequests(r, requests) : [requests[r.uint()] as Request],
    })),
  };
}

function writeRequests(w: Writer, requests: readonly Request[], indexes: RequestIndexes): void {
  writeList(w, requests, (_, request) => w.uint(indexes.get(request) as number));
}

function readRequests(r: Reader, requests: readonly Request[]): Request[] {
  return readList(r, () => requests[r.uint()] as Request);
}
