/**
 * The heart of every protocol: a pure state machine. It takes an input, changes its state, and asks for
 * effects.
 *
 * It has no clock, no randomness and no socket of its own: the time is an argument, random numbers come
 * from a generator in its state that the configuration seeds, and effects are calls on a sink. So the same
 * machine runs in the simulator, in the explorer and on real sockets.
 */
import type { Bytes, Command, NodeId, NodeRef, Result } from '../../base/operation.ts';
import type { MachineStatus } from './status.ts';

/** Name of a timer, unique within one machine. Setting a timer that is armed arms it anew. */
export type TimerId = string;

/** Durations by name, in microseconds of local time. Which there are says the protocol. */
export type Timing = Readonly<Record<string, number>>;

/**
 * What a log is carried out on instead of keys and values. The same commands in the same order have to give the same
 * state everywhere: no clock, no chance, no I/O.
 */
export interface ByteMachine {
  apply(command: Bytes): Bytes;
  /** Reads, and changes nothing. */
  query(question: Bytes): Bytes;
  snapshot(): Bytes;
  restore(state: Bytes): void;
}

/** What a machine is told when it is made. @typeParam T durations of its protocol */
export interface Config<T extends Timing = Timing> {
  readonly self: NodeId;
  /** All configured ids, ascending, `self` among them. */
  readonly members: readonly NodeId[];
  /** Ids of the nodes of the start, which decide on views; absent: `members`. */
  readonly acceptors?: readonly NodeId[];
  /** As the protocol's table has them, scaled by the host (`--time-scale`). */
  readonly timing: T;
  /** Options of the protocol by name (`x1`, `o3`, …); absent = its default. */
  readonly options: Readonly<Record<string, boolean | number>>;
  /** Way of use that was chosen, by name (`--mode`); absent: the protocol's first. */
  readonly mode?: string;
  /** Planted bugs that are on, by name. */
  readonly bugs: ReadonlySet<string>;
  /** For protocols with a log (`rsm/`); absent: keys and values. */
  readonly machine?: ByteMachine;
  /** Seed of the machine's own chance; undefined: no chance at all (exploration). */
  readonly seed: number | undefined;
}

export type Input<M, A> =
  | { readonly kind: 'message'; readonly from: NodeRef; readonly message: M }
  | { readonly kind: 'timer'; readonly timer: TimerId }
  | {
      readonly kind: 'request';
      readonly id: number;
      readonly command: Command;
      readonly deadlineUs: number;
    }
  /** The client left: drop what is not issued. */
  | { readonly kind: 'gone'; readonly id: number }
  /** Everything up to `lsn` is on disk. */
  | { readonly kind: 'durable'; readonly lsn: number }
  | { readonly kind: 'admin'; readonly id: number; readonly command: A };

/**
 * What a machine asks of its host, and what every host makes of it: the real one (`kv/server/replica-host.ts`), the simulated
 * one (`kv/sim/host.ts`), that of scripts (`script/script-world.ts`), and the explorer (`kv/explore/step-effects.ts`).
 *
 * Effects are calls on a sink, so that the hot path makes no object for each. They are carried out in the
 * order in which they are asked for, after the step, with one exception: the disk. `after` is a position in
 * the log of the machine, and the effect waits until everything up to there is on disk. Left out, it is the
 * position of the last record appended: what a step says rests on all that the step wrote down. 0 means at
 * once. An effect that need not wait overtakes those that do.
 *
 * A crash loses the memory, the armed timers, the effects that wait, and every record that is not on disk.
 */
export interface Effects<M, R> {
  /**
   * Sends a message, which may be lost, repeated, delayed and overtaken. It goes to whichever life of the
   * node is there when the link is made. The same object sent to several nodes is encoded once, so it may
   * not be changed afterwards.
   */
  send(to: NodeId, message: M, after?: number): void;
  /** Answers a request or an admin command, once. The answer is lost if its client has left. */
  reply(id: number, result: Result, after?: number): void;
  /**
   * Adds a record to the log and returns its position, from 1. It is written in the background; the input
   * `durable` says when it is on disk. The next life finds the records of the log in order.
   */
  append(record: R): number;
  /** Puts these records in the place of the whole log, in one piece. Returns a position, as `append` does. */
  checkpoint(records: readonly R[]): number;
  /**
   * Ends this life, though the process lives on: what was appended goes to disk, links are closed, open
   * requests are answered UNKNOWN, and `init` is called with a higher incarnation and the log.
   */
  reborn(): void;
  /** Gives the input `timer` after so much local time. A timer of that name which is armed is armed anew. */
  setTimer(id: TimerId, inUs: number): void;
  cancelTimer(id: TimerId): void;
  /** Tells what happened, to checkers, traces and logs. What the machine does never depends on it. */
  event(event: ProtocolEvent): void;
  /**
   * True while nobody listens to `event`: the machine then builds none, except the rare ones that a log is
   * to tell of (`Protocol.notice`).
   */
  readonly quiet?: boolean;
}

/** Leads nowhere: for a state that is made outside any step, and for sinks that want a part of what is asked. */
export const NO_EFFECTS: Effects<unknown, unknown> = {
  send() {},
  reply() {},
  append: () => 0,
  checkpoint: () => 0,
  reborn() {},
  setTimer() {},
  cancelTimer() {},
  event() {},
  quiet: true,
};

/**
 * What happened inside a step, in words that all protocols share. `ts` and `state` are printed
 * forms; `op` is the request id. The ghosts of the invariants and the traces are made of these.
 */
export interface ProtocolEvent {
  readonly type: string;
  readonly key?: string;
  readonly ts?: string;
  readonly state?: string;
  readonly op?: number;
  readonly detail?: unknown;
}

/** What the invariants see: all nodes, all messages under way, and what the ghosts remember. */
export interface GlobalState<S, M, G> {
  readonly nodes: readonly S[];
  readonly messages: Iterable<M>;
  readonly ghost: G;
  /** True time now, µs. */
  readonly atUs: number;
  /** True time (µs) at which the clock of `node` shows `us`; now, if that is past. */
  trueUs(node: NodeId, us: number): number;
  /** What may have changed since everything held; `messages` are those sent since. Absent: everything. */
  readonly lately?: Lately<S> | undefined;
}

/** What may have changed: nothing else need be looked at. */
export interface Lately<S> {
  readonly nodes: readonly S[];
  readonly keys: readonly string[];
}

/** Returns what is wrong, or undefined. */
export type Invariant<S, M, G> = (world: GlobalState<S, M, G>) => string | undefined;

/**
 * @typeParam S state, @typeParam M message, @typeParam R log record, @typeParam A admin command,
 * @typeParam G ghost
 */
export interface Machine<S, M, R, A, G> {
  /** A node that boots: `records` is its log as it was found, `incarnation` is fresh. */
  init(
    config: Config,
    boot: {
      readonly incarnation: number;
      readonly records: readonly R[];
      /** State of the life before, where its process lives on (`reborn`). Only a planted bug looks at it. */
      readonly former?: S;
    },
    nowUs: number,
    out: Effects<M, R>,
  ): S;
  /** One input, atomic: changes `s`, calls effects. Total on whatever a peer sends. */
  step(s: S, input: Input<M, A>, nowUs: number, out: Effects<M, R>): void;
  /** Canonical bytes: equal states give equal bytes (explorer, traces, replay). */
  save(s: S): Uint8Array;
  load(bytes: Uint8Array, config: Config): S;
  status(s: S, nowUs: number): MachineStatus;
  readonly ghost: Ghost<G>;
  readonly invariants: Readonly<Record<string, Invariant<S, M, G>>>;
  /** Absent: every invariant concerns every key, and an event without a key concerns everything. */
  readonly concerns?: Concerns;
}

/** What the invariants remember, made of events alone. */
export interface Ghost<G> {
  init(): G;
  on(g: G, node: NodeId, event: ProtocolEvent): void;
  save(g: G): Uint8Array;
  load(bytes: Uint8Array): G;
}

/** What need not be looked at after a step. */
export interface Concerns {
  /** Types of events without a key after which every key stands as it did, and the invariants to look at. */
  readonly events: Readonly<Record<string, readonly string[]>>;
  /** Invariants that speak of no key: they are looked at after such events alone. */
  readonly keyless: readonly string[];
}
