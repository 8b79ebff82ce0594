/**
 * The state of one node's data path: its keys, the installed view and pending requests.
 *
 * `out` and `nowUs` belong to the current step. They are kept here to avoid passing them to every function, and are not
 * saved.
 */
import type { BytesLike } from '../../../base/byte-view.ts';
import type { Random } from '../../../base/random.ts';
import type { KeyLike } from '../../../base/key-view.ts';
import type { Bytes, Key, NodeId, NodeRef, Result } from '../../../base/operation.ts';
import type { CommandLike } from '../../codec/borrowed-command.ts';
import type { DataPath } from '../in-view.ts';
import { type Config, type Effects, cancelOwnedTimer } from '../machine.ts';
import type { CompactResult } from '../results.ts';
import type { View } from '../membership.ts';
import type { HermesBugs } from './bugs.ts';
import type { Groups } from './group-state.ts';
import type { KeyRecord } from './key-record.ts';
import type { HermesMessage, ReusableMessage } from './messages.ts';
import type { OpenRequests } from './open-requests.ts';
import type { HermesOptions } from './options.ts';
import type { KeyRecords } from './records.ts';
import type { HermesTiming } from './timing.ts';
import type { Ts } from './timestamp.ts';

export type { KeyRecord };

/**
 * The state of a key (§3.2 of the paper): Valid, Invalid, Write or Replay. While a superseded local write is still
 * pending, V is displayed as `V+p` and I as `T` (the paper's Trans).
 */
export type KeyState = 'V' | 'I' | 'W' | 'R';
/** The display names of the key states. */
export const STATE_NAMES = ['V', 'V+p', 'I', 'T', 'W', 'R'] as const;
export type StateName = (typeof STATE_NAMES)[number];

/** A request that could not be completed immediately. */
export interface Request {
  /** The object's number in the pool of requests. */
  readonly slot: number;
  id: number;
  command: CommandLike;
  /** The deadline in local time, or `Infinity`. */
  deadlineUs: number;
  rec: KeyRecord;
  /**
   * The request's progress. In `waiting` and `backoff`, no INV is outstanding and the request can still fail
   * definitely. In `issued` and `doomed` (superseded), it may take effect. In `done`, it has completed or its client
   * has disconnected.
   */
  phase: 'waiting' | 'backoff' | 'issued' | 'doomed' | 'done';
  /** The number of times that the request has been issued, each time with a new timestamp. */
  attempts: number;
  /** The local time at which an aborted read-modify-write is retried, in µs. */
  retryAtUs: number;
  /** The request's own result while it is issued as part of a batch. */
  result: CompactResult | undefined;
  /** The queue entry that holds only this request. */
  entry: Request[] | undefined;
  /** The next client of the same pending update. */
  nextClient: Request | undefined;
  /** The neighbours in the list of pending requests. */
  previous: Request | undefined;
  next: Request | undefined;
}

/** A pending local update or replay. Each key has at most one. */
export interface PendingUpdate {
  readonly kind: 'write' | 'rmw' | 'replay';
  /**
   * Until it is superseded, an update shares the timestamp and the value of its key: `ts` is the same object, and `value`
   * is undefined.
   */
  ts: Ts;
  value: Bytes | null | undefined;
  /** The RMW flag of the update. It is also set for a replay of a read-modify-write. */
  readonly rmw: boolean;
  /** Bitmasks of the members that have acknowledged, for node ids 0–31 and 32–63. */
  ackedLow: number;
  ackedHigh: number;
  /**
   * Whether some member had a higher timestamp and never held this one, in which case the value must not be read on
   * completion.
   */
  sup: boolean;
  /** The log position that must be durable before the update completes (P-3). */
  lsn: number;
  /** The number of retransmissions in this epoch. */
  resent: number;
  /** The time at which the first INV was sent. */
  sentUs: number;
  /** The result that the update's clients receive when it completes. */
  readonly result: Result;
  /** The list of waiting requests: one request, coalesced writes, a batch, or none if all have expired or disconnected. */
  firstClient: Request | undefined;
  /**
   * Whether the update is a replay that started right after a view change, without a blocked request. The number of
   * such replays is limited.
   */
  readonly eager: boolean;
}

/** A superseded local read-modify-write whose outcome is not yet known. */
export interface Doomed {
  readonly ts: Ts;
  /** The waiting requests, of which there are several only for a batch. */
  readonly requests: Request[];
}

/** A version that was replaced while the first `readCount` of the waiting reads were already waiting. */
export interface SupersededVersion {
  readonly ts: Ts;
  readonly value: Bytes | null;
  readCount: number;
}

/** The requests that are waiting for a key. A key has this object only while at least one request waits. */
export interface KeyWaiters {
  readonly reads: Request[];
  /** The versions that the reads may return, oldest first. */
  readonly superseded: SupersededVersion[];
  /** The queued updates in order. Coalesced writes share one entry. */
  readonly updates: Request[][];
  /** The read-modify-writes that are backing off between attempts. */
  readonly backoffs: Request[];
  doomed: Doomed | undefined;
}

/**
 * Bitmasks of the members that are known to have held timestamp `ts` in this epoch, for the paper's optimization O3
 * (R-8.1, R-8.2).
 */
export interface WitnessSet {
  readonly ts: Ts;
  low: number;
  high: number;
  /** The log position that must be durable before the key is validated. It is 0 until all witnesses are known (P-3). */
  lsn: number;
}

/** A member's request for the next turn on a key. `since` is the timestamp that first overtook its request. */
export interface Claim {
  readonly id: NodeId;
  readonly since: Ts;
}

/** The claims on a key that a node knows of. The object is allocated only while there is one. */
export interface Turns {
  /** The timestamp of this node's claim. */
  own: Ts | undefined;
  /** The claims of other members, ordered by id. */
  claims: readonly Claim[];
  /** Whether the `poll` timer is armed. */
  isPolling: boolean;
}

/** The installed view and the properties derived from it that every message handler needs. */
export interface InstalledView {
  readonly view: View;
  /** Whether this node is a full member, rather than a shadow replica that is still copying data. */
  readonly full: boolean;
  /** The epoch in which this node joined the view or last swept, which is the generation component of its timestamps. */
  readonly gen: number;
  /** The members, indexed by id. */
  readonly members: readonly (NodeRef | undefined)[];
  readonly isFull: readonly boolean[];
  /** The other members, all of which must acknowledge an update. */
  readonly others: readonly NodeId[];
  readonly othersLow: number;
  readonly othersHigh: number;
  /** This node's position among the full members, which staggers the nodes' replay timeouts. */
  readonly rank: number;
}

export const HOLDS = ['none', 'draining', 'drained'] as const;

export interface Core extends DataPath {
  readonly config: Config<HermesTiming>;
  readonly options: HermesOptions;
  readonly bugs: HermesBugs;
  readonly compare: (a: Ts, b: Ts) => number;
  /** The source of randomness, or undefined if the node must not use any. */
  random: Random | undefined;
  /** The installed view, or undefined if this node is not in a view. */
  installed: InstalledView | undefined;
  /** The generation to which the keys belong, or 0 if there is none. An heir recovers it before it installs a view. */
  gen: number;
  /** Whether some update waits only for the local disk. */
  awaitsSync: boolean;
  readonly keys: KeyRecords;
  readonly open: OpenRequests;
  /** A list of one request, which is reused to admit each new update. */
  readonly admitted: Request[];
  /** The message that is being sent. */
  readonly outgoing: ReusableMessage;
  /** The time at which the `deadline` timer fires, or 0 if it is not armed. */
  deadlineArmedUs: number;
  /** The total number of entries in all queues. */
  queued: number;
  /** The keys whose coordinator was removed and that are queued for replay after a view change. */
  eager: Key[];
  eagerRunning: number;
  groups: Groups | undefined;
  /** Whether a sweep holds back new updates until the next view, and whether the earlier ones are complete (D-3). */
  hold: (typeof HOLDS)[number];
  /** The keys that this step changed in a way that may unblock requests. */
  unsettled: KeyRecord[];
  /** The estimated round-trip time of local updates in µs, which is the base of the backoff. */
  roundTripUs: number;
  /** The number of keys in each state, in the order of `STATE_NAMES`. */
  readonly census: number[];
  /** The number of keys that have a value. A deleted key keeps its record and timestamp until a sweep. */
  present: number;
  readonly counters: Record<Counter, number>;
  /**
   * The timestamp of the latest INV sent or received for any key. Only the injected bug `node-wide-version` uses it.
   */
  lastInv: Ts;
  out: Effects<HermesMessage, never>;
}

export const COUNTERS = [
  'reads',
  'supersededReads',
  'writes',
  'rmws',
  'coalesced',
  'groups',
  'commits',
  'adopted',
  'retransmissions',
  'replays',
  'helps',
  'chunks',
  'chunksReceived',
  'doomed',
  'aborted',
  'retries',
  'expired',
  'unknown',
  'overloads',
  'dropped',
  'sweeps',
  'freedRecords',
] as const;
export type Counter = (typeof COUNTERS)[number];

/** Returns the display name of a key's state. */
export function stateName(rec: KeyRecord): StateName {
  return STATE_NAMES[stateIndex(rec.state, rec.pend)] as StateName;
}

function stateIndex(state: KeyState, pend: PendingUpdate | undefined): number {
  switch (state) {
    case 'V':
      return pend === undefined ? 0 : 1;
    case 'I':
      return pend === undefined ? 2 : 3;
    case 'W':
      return 4;
    case 'R':
      return 5;
  }
}

/**
 * Sets a key's state and pending update. Every such change must use this function, which maintains the per-state key
 * counts.
 */
export function setState(
  s: Core,
  rec: KeyRecord,
  state: KeyState,
  pend: PendingUpdate | undefined,
): void {
  const oldIndex = stateIndex(rec.state, rec.pend);
  const newIndex = stateIndex(state, pend);
  s.census[oldIndex] = (s.census[oldIndex] as number) - 1;
  s.census[newIndex] = (s.census[newIndex] as number) + 1;
  if (rec.pend?.eager === true) s.eagerRunning--;
  if (pend?.eager === true) s.eagerRunning++;
  rec.state = state;
  rec.pend = pend;
}

/**
 * Sets a key's value. Every such change must use this function, which maintains the count of keys that have a value.
 */
export function setValue(s: Core, rec: KeyRecord, value: BytesLike | null): void {
  if (rec.hasValue === (value === null)) s.present += value === null ? -1 : 1;
  rec.value = value;
}

/**
 * Returns the record of a key, creating it if necessary. A new record is Valid at a full member and Invalid at a
 * shadow.
 */
export function getOrCreateRecord(s: Core, key: KeyLike): KeyRecord {
  return s.keys.get(key) ?? newRecord(s, key);
}

function newRecord(s: Core, key: KeyLike): KeyRecord {
  const keyRecord = s.keys.add(key, s.installed?.full === true ? 'V' : 'I', s.self);
  const countIndex = stateIndex(keyRecord.state, undefined);
  s.census[countIndex] = (s.census[countIndex] as number) + 1;
  return keyRecord;
}

/** Returns the queues of a key, allocating them on first use. */
export function getWaiters(rec: KeyRecord): KeyWaiters {
  rec.waiting ??= rec.spareWaiters;
  rec.waiting ??= { reads: [], superseded: [], updates: [], backoffs: [], doomed: undefined };
  return rec.waiting;
}

/** Restarts the key's replay timeout, because an INV has shown that another node is still driving the update. */
export function restartReplayTimer(s: Core, rec: KeyRecord): void {
  if (rec.replayArmed) cancelOwnedTimer(s.out, rec.replayTimer);
  rec.replayArmed = false;
  touch(s, rec);
}

/** Marks a key as changed, so that its waiting requests are re-examined at the end of the step, unless it is idle. */
export function touch(s: Core, rec: KeyRecord): void {
  if (rec.touched || s.keys.mayBeIdle(rec)) return;
  rec.touched = true;
  s.unsettled.push(rec);
}

/** P-3: reports whether the log is durable up to `lsn`. If it is not, the next sync examines the waiting updates again. */
export function checkSynced(s: Core, lsn: number): boolean {
  if (lsn <= s.log.durableLsn) return true;
  s.awaitsSync = true;
  return false;
}

/** Reports whether this node may serve requests: it must be a full member with a valid lease. */
export function isOperational(s: Core, nowUs: number = s.nowUs): boolean {
  if (s.installed === undefined || !s.installed.full) return false;
  return nowUs < s.leaseUntilUs || s.bugs['no-lease-check'];
}
