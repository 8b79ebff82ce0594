/** What a replica of ABD holds, and what it is in the middle of. */
import type { Bytes, Key, NodeId } from '../../../base/operation.ts';
import type { Config, Effects } from '../machine.ts';
import type { AbdMessage, AbdRecord, Held } from './messages.ts';
import { NEVER } from './timestamp.ts';

/** What a replica holds of a key. Never changed; a newer one takes its place. */
export interface Version extends Held {
  /** Position of its record in the log; 0: it was there at the boot. */
  readonly lsn: number;
}

/** A request on its way: one question to a majority, then perhaps an order to a majority. */
export interface Round {
  readonly id: number;
  readonly key: Key;
  /** What is to be written; absent: it is a read. */
  readonly write?: { readonly value: Bytes };
  readonly deadlineUs: number;
  step: 'get' | 'set';
  /** Who answered in this step. */
  heard: NodeId[];
  /** Asking: the newest that was heard of. Ordering: what all shall hold. */
  newest: Held;
  /** All who answered so far hold the same. */
  agreed: boolean;
  /** The node's own answer, which waits for its disk like any other. */
  own?: Version;
  /** When it was last sent, µs. */
  sentUs: number;
}

export interface AbdState {
  readonly config: Config;
  readonly incarnation: number;
  /** It lost its disk, and with it what it told others that it holds. */
  readonly lost: boolean;
  readonly store: Map<Key, Version>;
  readonly rounds: Map<number, Round>;
  /** Timestamps made in this life. */
  made: number;
  /** Up to here its log is on disk. */
  durable: number;
  /** Records since the log was last made short. */
  appended: number;
  resends: number;
  writeBacks: number;
  /** Of the step that runs, so that the rules read as rules; not saved. */
  nowUs: number;
  out: Effects<AbdMessage, AbdRecord>;
}

const NOTHING: Version = { ts: NEVER, value: null, lsn: 0 };

export function versionOf(s: AbdState, key: Key): Version {
  return s.store.get(key) ?? NOTHING;
}

export function majorityOf({ config }: AbdState): number {
  const majority = Math.floor(config.members.length / 2) + 1;
  return config.bugs.has('one-too-few') ? majority - 1 : majority;
}
