/**
 * State of one node's data path: its keys, its place in the chain, open requests.
 *
 * `out` and `nowUs` are those of the step that runs, so that the rules read as rules; they are not saved.
 */
import type { Key, NodeId, Result } from '../../../base/operation.ts';
import type { Copying } from '../copying.ts';
import type { Writing } from '../evaluate.ts';
import { type DataPath, UNHEARD, refusalAt } from '../in-view.ts';
import { type Config, type Effects, NO_EFFECTS } from '../machine.ts';
import type { Listing } from '../listing.ts';
import type { Replica } from '../replica.ts';
import type { Chain } from './chain.ts';
import type { CraqMessage } from './messages.ts';
import type { CraqTiming } from './timing.ts';
import { type By, type Held, NEVER, type Update, type Version } from './version.ts';

export interface Dirty {
  /** Oldest first, each one more than the one before. */
  updates: readonly Update[];
  /** When they were last passed on, µs. */
  sentUs: number;
}

/** An update that a client asked this node for. */
export interface OwnUpdate {
  readonly id: number;
  readonly command: Writing;
  readonly deadlineUs: number;
  /** When the head was last asked, µs. */
  sentUs: number;
  /** It came down the chain: the head need not be asked again. */
  placed: boolean;
}

/** A read that found its key dirty. */
export interface OwnRead {
  readonly key: Key;
  readonly deadlineUs: number;
  sentUs: number;
}

/** What is done once a key is clean up to a version. */
export interface Waiter {
  readonly upTo: Version;
  readonly task:
    | { readonly kind: 'read'; readonly id: number }
    | { readonly kind: 'ask'; readonly from: NodeId; readonly id: number }
    | { readonly kind: 'tell'; readonly by: By; readonly result: Result };
}

/** What a node has seen of the updates of another one, so that the head carries out each of them once. */
export interface Taken {
  readonly inc: number;
  floor: number;
  /** By number; null: it came, or comes, down the chain. A result: it wrote nothing, and answered this. */
  readonly results: Map<number, Result | null>;
}

export interface Core extends DataPath {
  readonly config: Config<CraqTiming>;
  /** Undefined: in no view. */
  chain: Chain | undefined;
  /** Clean versions, of dirty keys too. */
  readonly store: Map<Key, Held>;
  readonly dirty: Map<Key, Dirty>;
  readonly waiting: Map<Key, readonly Waiter[]>;
  /** Keys of this step at which somebody may be served now. */
  woken: Key[];
  readonly updates: Map<number, OwnUpdate>;
  readonly reads: Map<number, OwnRead>;
  /** Updates that clients asked this node for so far. */
  asked: number;
  readonly taken: Map<NodeId, Taken>;
  copying: Copying | undefined;
  /** When the timer goes off, by this node's clock; 0: it is not armed. */
  tickUs: number;
  /** What it hands out as a source: not part of what is saved. */
  listing: Listing | undefined;
  readonly counters: Record<Counter, number>;
  out: Effects<CraqMessage, never>;
}

export type CraqState<S = unknown> = Replica<Core, S>;

const COUNTERS = ['reads', 'asked', 'updates', 'resends', 'dropped'] as const;
type Counter = (typeof COUNTERS)[number];

/** Of a key that has no clean version yet. */
export const NOTHING: Held = { version: NEVER, value: null };

/** A node without keys, in no view. */
export function newCore(config: Config<CraqTiming>, inc: number): Core {
  return {
    config,
    self: { id: config.self, inc },
    chain: undefined,
    leaseUntilUs: 0,
    lost: false,
    store: new Map(),
    dirty: new Map(),
    waiting: new Map(),
    woken: [],
    updates: new Map(),
    reads: new Map(),
    asked: 0,
    taken: new Map(),
    copying: undefined,
    tickUs: 0,
    listing: undefined,
    counters: Object.fromEntries(COUNTERS.map((name) => [name, 0])) as Record<Counter, number>,
    nowUs: 0,
    out: NO_EFFECTS,
    hints: UNHEARD,
  };
}

/** The clean version of a key. */
export function cleanOf(s: Core, key: Key): Held {
  return s.store.get(key) ?? NOTHING;
}

/** The newest version that this node has of a key. */
export function newestOf(s: Core, key: Key): Held {
  return s.dirty.get(key)?.updates.at(-1) ?? cleanOf(s, key);
}

/** Does something once the key is clean up to a version, at the earliest at the end of this step. */
export function awaitClean(s: Core, key: Key, waiter: Waiter): void {
  s.waiting.set(key, [...(s.waiting.get(key) ?? []), waiter]);
  s.woken.push(key);
}

/** May this node answer and admit requests now? */
export function operational(s: Core, nowUs: number = s.nowUs): boolean {
  return s.chain?.full === true && nowUs < s.leaseUntilUs;
}

export function answer(s: Core, id: number, result: Result): void {
  s.out.reply(id, result, 0);
}

/** What a node that cannot serve answers. */
export function refusal({ lost, chain }: Core): Result {
  return refusalAt(chain, lost);
}
