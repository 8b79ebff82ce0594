/**
 * What a protocol brings: one folder with an object of this type, and a line in `protocols.ts`. Hosts,
 * simulator, explorer, scripts, traces and commands know a protocol by this object alone. How to write one:
 * docs/internals/protocols.md. The smallest that is complete: `solo/`.
 */
import type { Reader, Writer } from '../../base/bytes.ts';
import type { Mode } from '../../base/mode.ts';
import type { OpName } from '../../base/operation.ts';
import type { BugInfo } from './bug-info.ts';
import type { Machine, ProtocolEvent, Timing } from './machine.ts';
import type { Abstraction, Models } from './model/model.ts';
import type { ScriptWords } from './script/script-words.ts';
import type { Told } from './told.ts';

/** Encoding of messages. Kinds are frame kinds from 16 on (below: link control). */
export interface MessageCodec<M> {
  /** Names by frame kind − 16: `['INV', 'ACK', …]`. */
  readonly kinds: readonly string[];
  /** Writes the payload and returns the frame kind. */
  encode(message: M, w: Writer): number;
  /** Undefined: not a message (the host closes the connection). Copies what it keeps. */
  decode(kind: number, r: Reader): M | undefined;
}

/** Encoding of log records. */
export interface RecordCodec<R> {
  encode(record: R, w: Writer): void;
  decode(r: Reader): R | undefined;
}

/** A duration with its default and one line for people. */
export interface Duration {
  /** For real hosts, microseconds. */
  readonly us: number;
  readonly about: string;
}

/** What a schedule of faults has to leave a protocol, so that the protocol owes its clients everything else. */
export interface Survives {
  /**
   * Where the data live. `memory`: at every moment one full member has to keep its memory. `disk`: all
   * nodes may stop at once, and go on when a majority is back with its disks.
   */
  readonly data: 'memory' | 'disk';
  /** `leases`: clocks may drift and jump only as far as leases allow for. `free`: as they like. */
  readonly clocks: 'leases' | 'free';
}

/** The words behind `HERMES …` by which members come and go. */
export interface MemberWords {
  readonly join: string;
  readonly leave: string;
  /** Gives a node that lost its disk its vote back; absent: there is no such thing. */
  readonly mend?: string;
}

/**
 * @typeParam S state, @typeParam M message, @typeParam R log record, @typeParam A admin command,
 * @typeParam G ghost
 */
// eslint-disable-next-line @typescript-eslint/no-explicit-any
export interface Protocol<S = any, M = any, R = any, A = any, G = any> {
  /** As `--protocol` takes it: lower case, without blanks. Data folders and traces name it: it never changes. */
  readonly name: string;
  /**
   * Starts at 1, and is incremented whenever the machine responds differently to the same inputs or a codec changes.
   * Traces record it, so that `hermes replay --trace` can tell a change of rules from nondeterminism.
   */
  readonly revision: number;
  /** One line for `--help`. */
  readonly about: string;
  readonly machine: Machine<S, M, R, A, G>;
  readonly messages: MessageCodec<M>;
  readonly records: RecordCodec<R>;

  /** The durations that the machine finds in `Config.timing`. */
  readonly timing: Readonly<Record<string, Duration>>;
  /** Options with their defaults and one line each. */
  readonly options: Readonly<
    Record<string, { readonly default: boolean | number; readonly about: string }>
  >;
  /** Operations that it serves, in the words of workloads. It refuses all others with a definite error. */
  readonly operations: readonly OpName[];
  /** Ways of use, and what each promises; the first is the default. */
  readonly modes: readonly [Mode, ...Mode[]];
  readonly survives: Survives;
  /** True: members that are left in peace come to hold the same of every key, so that a difference is an error. */
  readonly converges: boolean;
  /** True: writes stop for a while when one node in particular is lost; `status` names it, and faults aim at it. */
  readonly hasLeader: boolean;
  /** Absent: its members are those of the start, for good. */
  readonly members?: MemberWords;
  /** Admin words behind `HERMES …`, each with its line of help: `JOIN         be let in again`. */
  readonly adminHelp?: readonly string[];
  /** The words of an admin command as the machine takes it; undefined: there is no such command. */
  admin?(words: readonly string[]): A | undefined;

  /** Bugs that can be planted. */
  readonly bugs: readonly BugInfo[];
  /** Bugs that together give the protocol as it was published (`--rules published`); absent: none. */
  readonly published?: readonly string[];

  /** A message in one line, its kind first: `INV k1 2.0 ="a"`. If it is about a key, key and timestamp follow. */
  show(message: M): string;
  /** What the log says of an event at its usual level; undefined: nothing. Absent: it says nothing. */
  notice?(event: ProtocolEvent): string | undefined;
  /** How a trace tells an event, beside messages, answers and keys; undefined: not at all. Absent: none. */
  tell?(event: ProtocolEvent): Told | undefined;
  /**
   * What it means for people that an invariant does not hold; `found`: what it said. A sentence without its
   * full stop. Undefined: nothing more than that.
   */
  means?(invariant: string, found: string): string | undefined;
  /** Value and printed timestamp of a key at a node, for the divergence check and `HERMES PEEK`. */
  peek(
    s: S,
    key: string,
  ): { readonly value: Uint8Array | null; readonly ts: string; readonly state: string };

  /** How scripts print it, and its own commands there. */
  readonly script: ScriptWords<S>;
  /** The small worlds that the explorer looks at; absent: clients and restarts, on a network that loses. */
  readonly models?: Models;
  /** What that plain model may leave out of states and messages, since nothing depends on it. */
  readonly abstraction?: Abstraction<S, M>;
  /**
   * The data path alone, where members change only as an admin command says: for scripts, the explorer and
   * shrunk steps, which are then free of heartbeats. Absent: the protocol has no such part.
   */
  readonly dataPath?: Protocol;
}

/** The durations of a protocol as its machine takes them, all `scale` times as long, in whole µs. */
export function timingOf<N extends string>(
  { timing }: { readonly timing: Readonly<Record<N, Duration>> },
  scale = 1,
): Readonly<Record<N, number>> {
  const entries = Object.entries<Duration>(timing).map(([name, { us }]) => [
    name,
    Math.round(us * scale),
  ]);
  return Object.fromEntries(entries) as Readonly<Record<N, number>> & Timing;
}

/** The mode of that name; without one the default. Undefined: there is none of that name. */
export function modeOf({ modes }: Pick<Protocol, 'modes'>, name?: string): Mode | undefined {
  return name === undefined ? modes[0] : modes.find((mode) => mode.name === name);
}
