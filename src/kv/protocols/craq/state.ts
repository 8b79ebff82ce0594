/**
 * The state of one node's data path: its keys, its position in the chain and its pending requests.
 *
 * `out` and `nowUs` belong to the current step and are not saved.
 */
import type { Key, NodeId, Result } from '../../../base/operation.ts';
import { KeyMap, type RowLayout } from '../../table/key-map.ts';
import type { KeyTable } from '../../table/key-table.ts';
import { DataLog } from '../data-log.ts';
import type { UpdateCommand } from '../evaluate.ts';
import { type DataPath, NO_HINTS, unavailableErrorFor } from '../in-view.ts';
import { type Config, type Effects, NO_EFFECTS } from '../machine.ts';
import type { Replica } from '../replica.ts';
import type { Chain } from './chain.ts';
import type { CraqMessage } from './messages.ts';
import type { CraqTiming } from './timing.ts';
import {
  type UpdateOrigin,
  type VersionedValue,
  INITIAL_VERSION,
  type Update,
  type Version,
  compareVersions,
} from './version.ts';

export interface Dirty {
  /** The dirty updates, oldest first, with consecutive version numbers. */
  updates: readonly Update[];
  /** The time at which the dirty updates were last sent to the successor, in µs. */
  sentUs: number;
}

/** A pending update from one of this node's clients. */
export interface PendingUpdate {
  readonly id: number;
  readonly command: UpdateCommand;
  readonly deadlineUs: number;
  /** The head that received the update first. */
  readonly head: NodeId | undefined;
  /** The time at which the update was last sent to the head, in µs. */
  sentUs: number;
  /** Whether the update has come down the chain, so that it need not be resent to the head. */
  placed: boolean;
}

/** A pending read of a dirty key. */
export interface PendingRead {
  readonly key: Key;
  readonly deadlineUs: number;
  sentUs: number;
}

/** A task that runs once a key is clean up to a given version. */
export interface Waiter {
  readonly upTo: Version;
  readonly task:
    | { readonly kind: 'read'; readonly id: number }
    | { readonly kind: 'ask'; readonly from: NodeId; readonly id: number }
    | { readonly kind: 'tell'; readonly by: UpdateOrigin; readonly result: Result };
}

/** The deduplication record of another node's updates, which lets any head execute each update at most once. */
export interface DedupRecord {
  readonly inc: number;
  floor: number;
  /**
   * The outcomes by sequence number: the result of an update that wrote nothing, or null for one sent down the chain.
   */
  readonly results: Map<number, Result | null>;
}

/** The dirty versions of a key in a draft, and the clean one that they follow (CQ-15). */
interface Unconfirmed {
  readonly base: Version;
  readonly updates: readonly Update[];
}

export interface Core extends DataPath {
  readonly config: Config<CraqTiming>;
  /** The current chain, or undefined if this node is not in a view. */
  chain: Chain | undefined;
  /** The clean version of each key, including keys that also have dirty versions. */
  readonly store: KeyMap<VersionedValue>;
  readonly dirty: Map<Key, Dirty>;
  readonly waiting: Map<Key, readonly Waiter[]>;
  /** The keys with waiting tasks that may have become runnable in this step. */
  woken: Key[];
  readonly updates: Map<number, PendingUpdate>;
  readonly reads: Map<number, PendingRead>;
  /** The number of updates that clients have submitted to this node. */
  asked: number;
  readonly taken: Map<NodeId, DedupRecord>;
  readonly unconfirmed: Map<Key, Unconfirmed>;
  /** The clean versions of the last node that are not durable yet, in the order of the log. Nothing may reveal them (P-3). */
  readonly unsynced: Map<Key, { readonly lsn: number; readonly version: Version }>;
  /** The local time at which the timer fires, or 0 if it is not armed. */
  tickUs: number;
  readonly counters: Record<Counter, number>;
  out: Effects<CraqMessage, never>;
}

export type CraqState<S = unknown> = Replica<Core, S>;

const COUNTERS = [
  'reads',
  'asked',
  'updates',
  'resends',
  'dropped',
  'versions',
  'chunks',
  'chunksReceived',
] as const;
type Counter = (typeof COUNTERS)[number];

/** The version of a key that has no clean version yet. */
export const UNWRITTEN: VersionedValue = { version: INITIAL_VERSION, value: null };

const LAYOUT: RowLayout<VersionedValue> = {
  fieldBytes: 16,
  read: (table, row) => ({ version: readRowVersion(table, row), value: table.value(row) }),
  write(table, row, { version, value }) {
    table.setFloat(row, 0, version.n);
    table.setFloat(row, 8, version.epoch);
    table.setValue(row, value);
  },
};

export function readRowVersion(table: KeyTable, row: number): Version {
  return { n: table.float(row, 0), epoch: table.float(row, 8) };
}

export function newStore(
  entries?: Iterable<readonly [Key, VersionedValue]>,
): KeyMap<VersionedValue> {
  return new KeyMap(LAYOUT, entries);
}

/** Creates a node that has no keys and is not in a view. */
export function newCore(config: Config<CraqTiming>, inc: number, log = new DataLog()): Core {
  return {
    config,
    self: { id: config.self, inc },
    chain: undefined,
    leaseUntilUs: 0,
    lost: false,
    log,
    store: newStore(),
    dirty: new Map(),
    waiting: new Map(),
    woken: [],
    updates: new Map(),
    reads: new Map(),
    asked: 0,
    taken: new Map(),
    transfer: undefined,
    recovery: undefined,
    digests: undefined,
    unconfirmed: new Map(),
    unsynced: new Map(),
    tickUs: 0,
    counters: Object.fromEntries(COUNTERS.map((name) => [name, 0])) as Record<Counter, number>,
    nowUs: 0,
    out: NO_EFFECTS,
    hints: NO_HINTS,
  };
}

export function cleanVersion(s: Core, key: Key): VersionedValue {
  return s.store.get(key) ?? UNWRITTEN;
}

/** Returns the newest version of a key on this node, whether clean or dirty. */
export function newestVersion(s: Core, key: Key): VersionedValue {
  return s.dirty.get(key)?.updates.at(-1) ?? cleanVersion(s, key);
}

/** Lists the unconfirmed versions that follow the newest one. There are none if another head has written the key since. */
export function listUnconfirmed(s: Core, key: Key): readonly Update[] {
  const draft = s.unconfirmed.get(key);
  if (draft === undefined) return [];
  const newest = newestVersion(s, key).version;
  const versions = [draft.base, ...draft.updates.map(({ version }) => version)];
  const position = versions.findIndex((version) => compareVersions(version, newest) === 0);
  return position < 0 ? [] : draft.updates.slice(position);
}

/** Makes a key unwritten. It keeps its row, to which a transfer refers. */
export function forgetKey(s: Core, key: Key): void {
  s.store.set(key, UNWRITTEN);
  s.dirty.delete(key);
  s.unconfirmed.delete(key);
}

export function addDirty(s: Core, key: Key, update: Update): void {
  if (!s.store.has(key)) s.store.set(key, UNWRITTEN);
  const dirty = s.dirty.get(key) ?? { updates: [], sentUs: s.nowUs };
  dirty.updates = [...dirty.updates, update];
  s.dirty.set(key, dirty);
}

/** Makes the dirty versions of a key clean up to a version, and returns them. */
export function takeClean(s: Core, key: Key, upTo: Version): readonly Update[] {
  const updates = s.dirty.get(key)?.updates ?? [];
  const clean = updates.filter(({ version }) => compareVersions(version, upTo) <= 0);
  const last = clean.at(-1);
  if (last === undefined) return clean;
  if (clean.length === updates.length) s.dirty.delete(key);
  else s.dirty.set(key, { updates: updates.slice(clean.length), sentUs: s.nowUs });
  s.store.set(key, { version: last.version, value: last.value });
  return clean;
}

/** Returns the log position that a message or a response must wait for if it reveals the clean version of this key. */
export function findSyncPosition({ unsynced }: Core, key: Key): number {
  return unsynced.get(key)?.lsn ?? 0;
}

/** Schedules a task for when the key is clean up to a version, and no earlier than the end of this step. */
export function awaitClean(s: Core, key: Key, waiter: Waiter): void {
  s.waiting.set(key, [...(s.waiting.get(key) ?? []), waiter]);
  s.woken.push(key);
}

/** Reports whether this node may serve requests: it must be a full member with a valid lease and a confirmed copy. */
export function isOperational(s: Core, nowUs: number = s.nowUs): boolean {
  return s.chain?.full === true && nowUs < s.leaseUntilUs && s.unconfirmed.size === 0;
}

export function respond(s: Core, id: number, result: Result, after = 0): void {
  s.out.reply(id, result, after);
}

/** Returns the error for a request that this node cannot serve. */
export function unavailableError(s: Core): Result {
  const { chain, unconfirmed } = s;
  return unavailableErrorFor(s, chain && { ...chain, full: chain.full && unconfirmed.size === 0 });
}
