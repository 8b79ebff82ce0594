/** The state of the EPaxos core, and the context in which its handlers run. */
import { Reader, Writer } from '../../../../base/bytes.ts';
import { copyBytes } from '../../../../base/memory.ts';
import type { Command, Key, NodeId } from '../../../../base/operation.ts';
import type { Codec } from '../../../codec/codecs.ts';
import { KeyMap } from '../../../table/key-map.ts';
import { type Config, type Effects, resend } from '../../machine.ts';
import type { Application } from './application.ts';
import {
  type AcceptorState,
  type Decision,
  type InstanceId,
  type Proposal,
  isSameId,
} from './instance.ts';
import type { CoreMessage, CoreRecord, Summary } from './messages.ts';

/** The number of unexecuted instances that a node may own per key. It bounds the chains of dependencies. */
export const WINDOW = 32;

/** The volatile state of the node that coordinates an instance in the ballot that it has joined. */
export interface Round {
  phase: 'preaccept' | 'recover' | 'validate' | 'wait' | 'accept';
  /** The nodes that have responded in this phase, including the coordinator. */
  heard: NodeId[];
  sentUs: number;
  /** The value that the responses so far suggest. */
  value: Decision;
  /** The number of nodes known to have pre-accepted the initial proposal unchanged. */
  votes: number;
  /** In recovery, the highest ballot in which a node has accepted a value, or -1. */
  acceptedBallot: number;
  /** The recovery quorum, all of which must validate the proposal. */
  quorum: NodeId[];
  /** The uncommitted instances that may invalidate the proposal. */
  suspects: InstanceId[];
}

export interface Instance extends AcceptorState {
  executed: boolean;
  ticket: number | null;
  round: Round | null;
  /** Whether a `WAITING` message has reported that many nodes voted for this instance (EP-15). */
  hasManyVotes: boolean;
}

/** A key that has uncollected instances or queued commands. */
export interface ActiveKey {
  readonly key: Key;
  summary: Summary;
  /** The instances that the summary does not cover, in the order in which this node learned of them. */
  instances: Instance[];
  /** The commands of this node that wait for space in the window. */
  queue: { readonly ticket: number; readonly command: Command }[];
  /** The oldest instance, which the recovery timer watches, and the time at which it became the oldest. */
  watched: InstanceId | null;
  watchedUs: number;
  /** The number of recoveries that this node has started while watching it. */
  attempts: number;
  fetchedUs: number | null;
}

/** An executed instance, which is kept for peers that missed its commit. */
export interface RetainedInstance {
  readonly key: Key;
  readonly id: InstanceId;
  readonly value: Decision;
}

/** The state of the core. `V` is the state of a key. */
export interface CoreState<V = unknown> {
  /** The summary of the executed instances of every key. */
  readonly summaries: KeyMap<Summary<V>>;
  readonly active: Map<Key, ActiveKey>;
  /** The most recently executed instances of all keys, oldest first. */
  readonly retained: RetainedInstance[];
  retainedWeight: number;
  isResendArmed: boolean;
  /** The number of records that the core has appended. The host resets it when it writes a checkpoint. */
  appended: number;
  readonly counters: Record<
    'fastCommits' | 'slowCommits' | 'recoveries' | 'noOps' | 'snapshots' | 'resends',
    number
  >;
}

/** The state of a node that embeds the core. It must set `nowUs` and `out` before each call. */
export interface Host<X = unknown, V = unknown> {
  readonly config: Config;
  readonly core: CoreState<V>;
  readonly nowUs: number;
  readonly out: Effects<CoreMessage<X, V>, CoreRecord<X, V>>;
}

export interface Context extends Host {
  readonly app: Application<Host, unknown, unknown>;
  readonly host: Host;
  readonly isReplay: boolean;
}

/** The sizes of the quorums, which include the coordinator. */
export interface Quorums {
  readonly majority: number;
  readonly fast: number;
  /** The number of nodes that a fast quorum may omit. */
  readonly e: number;
}

/** Returns the quorums of `n` nodes. They satisfy n ≥ max(2e + f − 1, 2f + 1), which recovery requires. */
export function quorumSizes(n: number, maxFastFailures = Infinity): Quorums {
  const f = Math.floor((n - 1) / 2);
  const e = Math.min(f, Math.ceil((f + 1) / 2), maxFastFailures);
  return { majority: n - f, fast: n - e, e };
}

export function quorums({ config, app }: Context): Quorums {
  return quorumSizes(config.members.length, app.maxFastFailures);
}

/** Creates the table of summaries, which stores each one in its binary format. */
export function newSummaries<V>(
  codec: Codec<Summary<V>>,
  entries?: Iterable<readonly [Key, Summary<V>]>,
): KeyMap<Summary<V>> {
  return new KeyMap(
    {
      fieldBytes: 0,
      read: (table, row) => codec.read(new Reader(table.value(row)!)),
      write(table, row, summary) {
        scratch.reset();
        codec.write(scratch, summary);
        // The table keeps a reference to a long value, so it needs a copy.
        table.setValue(row, copyBytes(scratch.view()));
      },
    },
    entries,
  );
}

const scratch = new Writer();

/** Returns the state of a key. A new one is discarded by `advance` unless it has instances by then. */
export function activate(c: Context, key: Key): ActiveKey {
  let k = c.core.active.get(key);
  if (k !== undefined) return k;
  k = {
    key,
    summary: c.core.summaries.get(key) ?? emptySummary(c),
    instances: [],
    queue: [],
    watched: null,
    watchedUs: 0,
    attempts: 0,
    fetchedUs: null,
  };
  c.core.active.set(key, k);
  return k;
}

function emptySummary({ config, app }: Context): Summary {
  const none = config.members.map(() => 0);
  const vectors = { executed: none, commands: none, updates: none, readDeps: none };
  return { ...vectors, seq: 0, version: 0, state: app.state.initial };
}

export function findInstance(k: ActiveKey, id: InstanceId): Instance | undefined {
  return k.instances.find((instance) => isSameId(instance.id, id));
}

/** Returns an instance, creating it if necessary. The key's summary must not cover it. */
export function getInstance(k: ActiveKey, id: InstanceId): Instance {
  let instance = findInstance(k, id);
  if (instance !== undefined) return instance;
  instance = {
    id,
    phase: 'none',
    ballot: 0,
    acceptedBallot: 0,
    initial: null,
    agreed: false,
    value: null,
    executed: false,
    ticket: null,
    round: null,
    hasManyVotes: false,
  };
  k.instances.push(instance);
  return instance;
}

export function toRecord(key: Key, instance: AcceptorState): CoreRecord {
  const { id, phase, ballot, acceptedBallot, initial, agreed, value } = instance;
  return { kind: 'instance', key, id, phase, ballot, acceptedBallot, initial, agreed, value };
}

/** Appends an instance to the log. Every later message and response waits until the record is durable (EP-7). */
export function persist({ core, out }: Context, k: ActiveKey, instance: Instance): void {
  core.appended++;
  out.append(toRecord(k.key, instance));
}

/** Returns the command of an instance with the latest attributes that this node knows, if it has seen the command. */
export function knownProposal({ initial, value }: Instance): Proposal | null {
  return value ?? initial;
}

/** Sends a message to every other node, except for those in `except`. Only a retransmission has a `retryName`. */
export function broadcast(
  c: Context,
  message: CoreMessage,
  except: readonly NodeId[] = [],
  retryName?: string,
): void {
  const { self, members } = c.config;
  for (const to of members) {
    if (to === self || except.includes(to)) continue;
    if (retryName === undefined) c.out.send(to, message);
    else resend(c.out, to, message, retryName);
  }
}
