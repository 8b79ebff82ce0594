/**
 * The state of one node's data path: its keys, the installed view and pending requests.
 *
 * `out` and `nowUs` belong to the current step. They are kept here to avoid passing them to every function, and are not
 * saved.
 */
import type { Random } from '../../../base/random.ts';
import type { Bytes, Command, Key, NodeId, NodeRef, Result } from '../../../base/operation.ts';
import type { TransferProgress } from '../state-transfer.ts';
import type { DataPath } from '../in-view.ts';
import type { Config, Effects } from '../machine.ts';
import type { View } from '../membership.ts';
import type { HermesBugs } from './bugs.ts';
import type { KeyTable } from '../key-table.ts';
import type { Listing } from '../listing.ts';
import type { HermesMessage } from './messages.ts';
import type { HermesOptions } from './options.ts';
import type { HermesTiming } from './timing.ts';
import { type Ts, ZERO } from './timestamp.ts';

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
  readonly id: number;
  readonly command: Command;
  /** The deadline in local time, or `Infinity`. */
  readonly deadlineUs: number;
  readonly rec: KeyRecord;
  /**
   * In `waiting` and `backoff`, no INV is outstanding and the request can still fail definitely. In `issued` and
   * `doomed`, it may take effect. In `done`, it has completed or its client has disconnected.
   */
  phase: 'waiting' | 'backoff' | 'issued' | 'doomed' | 'done';
  /** The number of times that it has been issued with a new timestamp. */
  attempts: number;
  /** The time at which the backoff ends. */
  retryAtUs: number;
}

/** A pending local update or replay. Each key has at most one. */
export interface PendingUpdate {
  readonly kind: 'write' | 'rmw' | 'replay';
  readonly ts: Ts;
  readonly value: Bytes | null;
  /** The RMW flag of the update. It is also set for a replay of a read-modify-write. */
  readonly rmw: boolean;
  /** Bitmasks of the members that have acknowledged, for node ids 0–31 and 32–63. */
  ackedLow: number;
  ackedHigh: number;
  /** Whether some member never held this timestamp, in which case the value must not be read on completion. */
  sup: boolean;
  /** The number of retransmissions in this epoch. */
  resent: number;
  /** The time at which the first INV was sent. */
  readonly sentUs: number;
  /** The result that its clients receive on completion. */
  readonly result: Result;
  /** The waiting requests: one request, several coalesced writes, or none if all have expired or disconnected. */
  clients: Request[];
  /** Whether this is an eager replay after a view change, whose concurrency is limited (trigger b). */
  readonly eager: boolean;
}

/** A superseded local read-modify-write whose outcome is not yet known. */
export interface Doomed {
  readonly ts: Ts;
  readonly request: Request;
}

/** The requests that wait for a key. It is allocated only while there are any. */
export interface KeyWaiters {
  readonly reads: Request[];
  /** The queued updates in order. Coalesced writes share one entry. */
  readonly updates: Request[][];
  /** The read-modify-writes that are backing off between attempts. */
  readonly backoffs: Request[];
  doomed: Doomed | undefined;
}

/** O3: bitmasks of the members that are known to have held `ts` in this epoch. */
export interface WitnessSet {
  readonly ts: Ts;
  low: number;
  high: number;
}

/** The record of a key. The timestamp is stored inline, which saves one object per key. */
export class KeyRecord {
  readonly key: Key;
  #v = ZERO.v;
  #c = ZERO.c;
  #g = ZERO.g;
  state: KeyState;
  pend: PendingUpdate | undefined = undefined;
  value: Bytes | null = null;
  waiting: KeyWaiters | undefined = undefined;
  /** Whether the key is in the current step's `unsettled` list. */
  touched = false;
  /** Whether the update at `ts` is a read-modify-write. */
  rmw = false;
  /** The sender of the latest INV for `ts`, which is its coordinator or a node that replayed it. */
  lastWriter: NodeRef;
  replayArmed = false;
  tally: WitnessSet | undefined = undefined;
  /** The name of the retransmission timer, cached when this node first writes the key. */
  retransmitTimer: string | undefined = undefined;

  constructor(key: Key, state: KeyState, self: NodeRef) {
    this.key = key;
    this.state = state;
    this.lastWriter = self;
  }

  get ts(): Ts {
    return { v: this.#v, c: this.#c, g: this.#g };
  }

  set ts({ v, c, g }: Ts) {
    this.#v = v;
    this.#c = c;
    this.#g = g;
  }
}

/** The installed view and the properties derived from it that every message handler needs. */
export interface InstalledView {
  readonly view: View;
  /** Whether this node is a full member. */
  readonly full: boolean;
  /** The generation in this node's timestamps. */
  readonly gen: number;
  /** The members, indexed by id. */
  readonly members: readonly (NodeRef | undefined)[];
  readonly isFull: readonly boolean[];
  /** The other members, all of which must acknowledge an update. */
  readonly others: readonly NodeId[];
  readonly othersLow: number;
  readonly othersHigh: number;
  /** This node's position among the full members, which staggers replays. */
  readonly rank: number;
}

/** The progress of a shadow's state transfer. */
export interface Transfer extends TransferProgress {
  /** The number of timed-out requests. Each one moves the transfer to the next source. */
  attempts: number;
}

export interface Core extends DataPath {
  readonly config: Config<HermesTiming>;
  readonly options: HermesOptions;
  readonly bugs: HermesBugs;
  readonly compare: (a: Ts, b: Ts) => number;
  /** The source of randomness, or undefined if the node must not use any. */
  random: Random | undefined;
  /** The installed view, or undefined if this node is not in a view. */
  installed: InstalledView | undefined;
  readonly keys: KeyTable<KeyRecord>;
  /** The pending requests, ordered by deadline. Completed ones remain until the list is compacted. */
  open: Request[];
  openDone: number;
  /** The time at which the `deadline` timer fires, or 0 if it is not armed. */
  deadlineArmedUs: number;
  /** The total number of entries in all queues. */
  queued: number;
  /** The keys that are queued for eager replay after a view change. */
  eager: KeyRecord[];
  eagerRunning: number;
  /** The state transfer in progress, if this node is a shadow. */
  transfer: Transfer | undefined;
  /** The key listing that this node serves as the source of a state transfer. It is not saved. */
  listing: Listing | undefined;
  /** The keys that this step changed in a way that may unblock requests. */
  unsettled: KeyRecord[];
  /** The estimated round-trip time of local updates in µs, which is the base of the backoff. */
  roundTripUs: number;
  /** The number of keys in each state, in the order of `STATE_NAMES`. */
  readonly census: number[];
  /** The number of keys that have a value. A deleted key keeps its record and timestamp. */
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
  'writes',
  'rmws',
  'coalesced',
  'commits',
  'adopted',
  'retransmissions',
  'replays',
  'helps',
  'chunks',
  'doomed',
  'aborted',
  'retries',
  'expired',
  'unknown',
  'overloads',
  'dropped',
] as const;
export type Counter = (typeof COUNTERS)[number];

/** Returns the display name of a key's state. */
export function stateName(rec: KeyRecord): StateName {
  return STATE_NAMES[census(rec.state, rec.pend)] as StateName;
}

function census(state: KeyState, pend: PendingUpdate | undefined): number {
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

/** Sets a key's state and pending update. All such changes go through here to keep the counts accurate. */
export function setState(
  s: Core,
  rec: KeyRecord,
  state: KeyState,
  pend: PendingUpdate | undefined,
): void {
  const before = census(rec.state, rec.pend);
  const after = census(state, pend);
  s.census[before] = (s.census[before] as number) - 1;
  s.census[after] = (s.census[after] as number) + 1;
  if (rec.pend?.eager === true) s.eagerRunning--;
  if (pend?.eager === true) s.eagerRunning++;
  rec.state = state;
  rec.pend = pend;
}

/** Sets a key's value. All such changes go through here to keep `present` accurate. */
export function setValue(s: Core, rec: KeyRecord, value: Bytes | null): void {
  if ((rec.value === null) !== (value === null)) s.present += value === null ? -1 : 1;
  rec.value = value;
}

/**
 * Returns the record of a key, creating it if necessary. A new record is Valid at a full member and Invalid at a
 * shadow.
 */
export function getOrCreateRecord(s: Core, key: Key): KeyRecord {
  return s.keys.get(key) ?? newRecord(s, key);
}

export function newRecord(s: Core, key: Key): KeyRecord {
  const rec = new KeyRecord(key, s.installed?.full === true ? 'V' : 'I', s.self);
  const at = census(rec.state, undefined);
  s.census[at] = (s.census[at] as number) + 1;
  s.keys.add(rec);
  return rec;
}

/** Returns the queues of a key, allocating them on first use. */
export function getWaiters(rec: KeyRecord): KeyWaiters {
  rec.waiting ??= { reads: [], updates: [], backoffs: [], doomed: undefined };
  return rec.waiting;
}

/** Returns the name of the timer that triggers a replay of the key. */
export function replayTimer(rec: KeyRecord): string {
  return `replay ${rec.key}`;
}

/** Restarts the replay timeout because another node is working on the key. */
export function restartReplayTimer(s: Core, rec: KeyRecord): void {
  if (rec.replayArmed) s.out.cancelTimer(replayTimer(rec));
  rec.replayArmed = false;
  touch(s, rec);
}

/** Marks the key to be settled at the end of the step, because a waiter may now be served. */
export function touch(s: Core, rec: KeyRecord): void {
  if (rec.touched) return;
  rec.touched = true;
  s.unsettled.push(rec);
}

/** Reports whether this node may serve requests: it must be a full member with a valid lease. */
export function isOperational(s: Core, nowUs: number = s.nowUs): boolean {
  if (s.installed === undefined || !s.installed.full) return false;
  return nowUs < s.leaseUntilUs || s.bugs['no-lease-check'];
}

/** Sends the same message object to all other members, so that the host encodes it only once. */
export function broadcast(s: Core, installed: InstalledView, message: HermesMessage): void {
  const others = installed.others;
  for (let i = 0; i < others.length; i++) s.out.send(others[i] as NodeId, message, 0);
}
