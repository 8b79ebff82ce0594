/**
 * The interface that every protocol implements. Hosts, the simulator, the explorer, scripts, traces and commands use a
 * protocol only through this object. To add one, create a directory and register it in `protocols.ts`.
 * `solo/` is the smallest complete example, and `abd/` shows the usual layout. A protocol is complete when it passes the
 * conformance suite in `protocol.case.ts`, which checks the guarantee of each mode and requires every injectable bug to be found.
 */
import type { Reader, Writer } from '../../base/bytes.ts';
import type { KeyLike } from '../../base/key-view.ts';
import type { Mode } from '../../base/mode.ts';
import type { NodeId, OpName } from '../../base/operation.ts';
import type { BugInfo } from './bug-info.ts';
import type { InPlaceInputs, InPlaceReads } from './in-place.ts';
import type { ListedTable } from './listed-table.ts';
import type { Config, Machine, ProtocolEvent, Timing } from './machine.ts';
import type { Abstraction, Models } from './model/model.ts';
import type { ScriptDialect } from './script/script-dialect.ts';
import type { Annotation } from './annotation.ts';

/** The binary format of messages. Frame kinds start at 16, because lower kinds are link control frames. */
export interface MessageCodec<M> {
  /** The message names, indexed by frame kind − 16: `['INV', 'ACK', …]`. */
  readonly kinds: readonly string[];
  /** Writes the payload and returns the frame kind. */
  encode(message: M, w: Writer): number;
  /** Does the same for a replica of the previous release, if its format differs. Returns undefined to drop the message. */
  encodeForPrevious?(message: M, w: Writer): number | undefined;
  /**
   * Decodes a message, copying any bytes that it retains. Returns undefined for an invalid message, in which case the
   * host closes the connection.
   */
  decode(kind: number, r: Reader): M | undefined;
}

/** The binary format of log records. */
export interface RecordCodec<R> {
  encode(record: R, w: Writer): void;
  decode(r: Reader): R | undefined;
}

/** A timing parameter, with its default value and a one-line description. */
export interface TimingParameter {
  /** The default for real hosts, in microseconds. */
  readonly us: number;
  readonly about: string;
}

export interface ProtocolOption {
  readonly default: boolean | number;
  /** The revision that turned the option on by default. A link, trace or plan of a lower revision has it off, or 0. */
  readonly sinceRevision?: number;
  /** The other values that runs and hunts try, with the most extreme one first. By default, a Boolean is negated. */
  readonly others?: readonly number[];
  /** Set if the other values reduce the availability, so that only hunts try them. A Boolean is always a variant. */
  readonly isVariant?: true;
  /** A one-line description. */
  readonly about: string;
}

/** The fault model: the limits that a fault schedule must respect for the protocol's guarantees to hold. */
export interface FaultModel {
  /**
   * Where the data is stored. With `memory`, at least one full member must stay up at all times. With `disk`, all nodes
   * may crash at once, and the cluster recovers when a majority restarts with its disks.
   */
  readonly data: 'memory' | 'disk';
  /** Set if a node that the others have removed rejoins as a shadow, and discards its data unless that is on disk. */
  readonly rejoinsEmpty?: true;
  /**
   * The protocol's clock assumptions. With `leases`, clocks may drift and jump only within the bounds that leases
   * assume. With `free`, they are unconstrained.
   */
  readonly clocks: 'leases' | 'free';
}

/** The `HERMES …` subcommands that add and remove members. */
export interface MembershipCommands {
  readonly join: string;
  readonly leave: string;
  /** The subcommand with which a leader removes the member that it names, if the protocol has one. */
  readonly remove?: string;
  /** The subcommand that lets a node vote again after it has lost its disk, if the protocol has one. */
  readonly mend?: string;
}

export interface LogSizes {
  /** The size of the log at which the next checkpoint begins. */
  readonly maxLogBytes: number;
  readonly checkpointBytes: number;
}

/** What a node's recovered log shows about its cluster, whatever the configuration with which it booted. */
export interface MemberEvidence {
  /** The initial members, if the log records them. */
  readonly initial?: readonly NodeId[];
  /** The latest members, if the log records a view or a membership change. */
  readonly current?: readonly NodeId[];
  /** Whether another node appears in the log. */
  readonly hasPeers?: boolean;
}

/**
 * A replication protocol: its state machine, its codecs and the metadata that hosts and tools need.
 *
 * @typeParam S The state.
 * @typeParam M A message.
 * @typeParam R A log record.
 * @typeParam A An admin command.
 * @typeParam G The ghost state.
 */
// eslint-disable-next-line @typescript-eslint/no-explicit-any
export interface Protocol<S = any, M = any, R = any, A = any, G = any> {
  /** The lower-case name for `--protocol`. It is stored in data directories and traces, so it must never change. */
  readonly name: string;
  /**
   * The protocol's revision number. It starts at 1 and is incremented whenever the state machine responds differently
   * to the same inputs or a codec changes. Traces record it, so that `hermes replay --verify-trace` can distinguish a changed
   * protocol from nondeterminism. `revisions.test.ts` detects a missing increment, but only for the rules that its simulations
   * exercise.
   */
  readonly revision: number;
  /** A one-line description for `--help`. */
  readonly about: string;
  readonly machine: Machine<S, M, R, A, G>;
  readonly messages: MessageCodec<M>;
  readonly records: RecordCodec<R>;

  /** The timing parameters that the state machine receives in `Config.timing`. */
  readonly timing: Readonly<Record<string, TimingParameter>>;
  readonly options: Readonly<Record<string, ProtocolOption>>;
  /**
   * Describes the options on which all nodes must agree, or returns undefined if they have their defaults. A server does
   * not link with a peer whose description differs.
   */
  sharedSettings?(config: Config): string | undefined;
  /** The workload operations that the protocol supports. All others are rejected with a definite error. */
  readonly operations: readonly OpName[];
  /** The modes and their consistency guarantees. The first is the default. */
  readonly modes: readonly [Mode, ...Mode[]];
  /** The fault model under the default options. See `getFaultModel`. */
  readonly survives: FaultModel;
  /** Whether quiescent members converge on every key, so that any divergence is an error. */
  readonly converges: boolean;
  /** Whether losing one particular node interrupts writes. `status` reports that node so that faults can target it. */
  readonly hasLeader: boolean;
  /**
   * Whether a node serves concurrent reads in the order of their arrival, from one state of all keys that only advances.
   * The server then submits a connection's consecutive reads without waiting.
   */
  readonly ordersReads?: boolean;
  /** Reports whether a read of the key would complete at once. The server admits it even if other commands are blocked. */
  isKeyIdle?(s: S, key: KeyLike): boolean;
  /** Returns the size of a key's value, if every update replicates the whole value. It may be called during a step. */
  countValueBytes?(s: S, key: string): number;
  /** Whether the server writes the replies to a deep pipeline together. That helps Hermes, but slows down ZAB and CRAQ. */
  readonly delaysResponses?: boolean;
  /** The most writes that the server offers in the `pipeline` of a request. By default, it offers none. */
  readonly groupsWrites?: number;
  /** Messages of this frame kind or a higher one overtake those that wait for a slow link. They must be small. */
  readonly firstUrgentKind?: number;
  /** Lets the server slow down a state transfer while clients write. */
  readonly transfer?: {
    readonly messageKinds: readonly string[];
    /** Returns a number that grows with every update that reaches this node. */
    countUpdates(s: S): number;
  };
  /** Returns the number of bytes that deleted values have left allocated, and that new values can reuse. */
  countReusableBytes?(s: S): number;
  /** Returns undefined if the data is in memory. Otherwise, the server keeps the disk space for both sizes available. */
  estimateLogSizes?(s: S): LogSizes | undefined;
  /** The format version of its data directories, if that is not 1. Builds that know only earlier ones refuse to start. */
  readonly dataFormat?: number;
  /** The admin command that reports a successful `Effects.probeDisk`. A host that can probe sets the option `probesDisk`. */
  readonly healthyDiskCommand?: A;
  /** Whether the state machine supports `Config.forcedIncarnation`, and repairs a damaged log from its peers. */
  readonly repairsLogs?: true;
  /** The admin command that prepares for a graceful stop. It completes when the others no longer wait for this node. */
  readonly stopCommand?: A;
  /** The membership commands, or undefined if membership is static. */
  readonly members?: MembershipCommands;
  /** Inspects a state that has just booted. A protocol whose `init` rejects a log of other members omits this. */
  recallMembers?(s: S): MemberEvidence;
  /** One help line for each `HERMES …` admin command. */
  readonly adminHelp?: readonly string[];
  /** Parses the arguments of an admin command. Returns undefined for an unknown command. */
  admin?(words: readonly string[]): A | undefined;
  /** Returns the admin command that cancels the pending one with this id, unless its change has been proposed. */
  cancelCommand?(id: number): A;

  /** The injectable bugs. */
  readonly bugs: readonly BugInfo[];
  /** The bugs that together reproduce the protocol as published (`--rules published`), if any. */
  readonly published?: readonly string[];

  /** Formats a message as one line: its kind, then the key and timestamp if it has them, as in `INV k1 2.0 ="a"`. */
  show(message: M): string;
  /** Returns the line to log for an event at the default level, or undefined to log nothing. */
  notice?(event: ProtocolEvent): string | undefined;
  /** Reports whether that line describes a problem that needs an operator. */
  isWarning?(event: ProtocolEvent): boolean;
  /** Returns the trace annotation for an event, or undefined to omit it from traces. */
  annotate?(event: ProtocolEvent): Annotation | undefined;
  /** Explains an invariant violation in plain language, without a final full stop, given the violation message. */
  explainViolation?(invariant: string, message: string): string | undefined;
  /** Returns the value and formatted timestamp of a key at a node, for the divergence check and `HERMES PEEK`. */
  peek(
    s: S,
    key: string,
  ): { readonly value: Uint8Array | null; readonly ts: string; readonly state: string };
  /**
   * Present if the protocol supports `SCAN`. On a serving node, every key that exists must have a row, and keep it while it
   * exists. The number of rows must not decrease within an incarnation.
   */
  keyTable?(s: S): ListedTable;
  /** Present if the state machine accepts borrowed inputs. The others receive copies. */
  readonly inPlace?: InPlaceInputs<S, M>;
  /** Present instead of `inPlace` if the state machine accepts only reads as borrowed inputs. */
  readonly inPlaceReads?: InPlaceReads<S>;

  /** The protocol's transcript format and custom script commands. */
  readonly script: ScriptDialect<S>;
  /** Custom models for the explorer. The default model has clients, restarts and a lossy network. */
  readonly models?: Models;
  /** The irrelevant details of states and messages that the default model may ignore. */
  readonly abstraction?: Abstraction<S, M>;
  /**
   * The protocol without its membership service, if it has one; views then change only by admin command. Test scripts,
   * the explorer and shrunk schedules use this variant to avoid heartbeats.
   */
  readonly dataPath?: Protocol;
}

/** Returns a protocol's timing parameters multiplied by `scale` and rounded to whole µs. */
export function scaledTiming<N extends string>(
  { timing }: { readonly timing: Readonly<Record<N, TimingParameter>> },
  scale = 1,
): Readonly<Record<N, number>> {
  const entries = Object.entries<TimingParameter>(timing).map(([name, { us }]) => [
    name,
    Math.round(us * scale),
  ]);
  return Object.fromEntries(entries) as Readonly<Record<N, number>> & Timing;
}

/** Returns the options that reproduce a run which was recorded with `recorded` under an earlier or the current revision. */
export function restoreOptions(
  { options }: Pick<Protocol, 'options'>,
  recorded: Config['options'],
  revision = 0,
): Config['options'] {
  const newer = Object.keys(options).filter(
    (name) => (options[name]?.sinceRevision ?? 0) > revision,
  );
  const off = newer.map((name) => [name, options[name]?.default === true ? false : 0] as const);
  return { ...Object.fromEntries(off), ...recorded };
}

export function getFaultModel(
  { survives }: Pick<Protocol, 'survives'>,
  { durable = true }: Config['options'] = {},
): FaultModel {
  return durable ? survives : { ...survives, data: 'memory' };
}

/** Returns the options with which a protocol keeps its data as in its paper, which for Hermes and CRAQ is in memory. */
export function selectPaperStorage({ options }: Pick<Protocol, 'options'>): Config['options'] {
  return 'durable' in options ? { durable: false } : {};
}

/** Returns the named mode, or the default if no name is given. Returns undefined for an unknown name. */
export function findMode({ modes }: Pick<Protocol, 'modes'>, name?: string): Mode | undefined {
  return name === undefined ? modes[0] : modes.find((mode) => mode.name === name);
}
