/** Types and replies for the commands that the host handles itself. Error texts match those of Redis where possible. */
import type { Command, NodeName } from '../../base/operation.ts';
import type { Reply } from '../../cluster/wire/resp.ts';
import type { ListedTable } from '../protocols/listed-table.ts';
import { DATA_LOST_MESSAGE } from '../protocols/membership.ts';
import type { WriteResults } from '../resp/resp-results.ts';
import type { ClientSession } from './client-session.ts';
import type { Verbosity } from './log.ts';
import type { ReplicaStatus } from './status.ts';

/**
 * The replica interface that is available to the commands that bypass the state machine, such as `INFO` and
 * `HERMES STATUS`.
 */
export interface Replica {
  /** The unique id of the cluster, shared by all its replicas. */
  readonly cluster: string;
  readonly name: NodeName;
  /** Whether the replica runs a user-defined state machine instead of the key-value store. */
  readonly hasStateMachine: boolean;
  /** Reports whether the replica lacks the data, and must therefore fail readiness probes. */
  isLoading(): boolean;
  status(): ReplicaStatus;
  /** Returns only the `state` of the status, which takes less time. */
  state(): ReplicaStatus['state'];
  /** See `Protocol.keyTable`. */
  keyTable(): ListedTable | undefined;
  /** The offset of this incarnation's `SCAN` cursors. */
  readonly cursorBase: number;
  /** Returns the local value, timestamp and state of a key. */
  peek(key: string): {
    readonly value: Uint8Array | null;
    readonly ts: string;
    readonly state: string;
  };
  setVerbosity(verbosity: Verbosity): void;
  /** Starts or stops tracing and returns the path of the trace file. Throws file system errors. */
  setTrace(on: boolean): string;
  /**
   * Executes a protocol-specific `HERMES …` command, for a client that is gone once `ended` resolves. Returns undefined if
   * the protocol has no such command.
   */
  admin(words: readonly string[], ended: Promise<void>): Promise<Reply> | undefined;
  /** One help line per protocol-specific command. */
  readonly adminHelp: readonly string[];
  /** Executes `HERMES FAULT …`. Returns undefined if fault injection is disabled. */
  fault(words: readonly string[]): Promise<Reply> | undefined;
  sessions(): readonly ClientSession[];
  readonly port: number | undefined;
}

/**
 * The result of a command that the server handles without the state machine. `close` replies with OK and then closes
 * the connection. `submit` passes a command to the state machine after all, and replies with the resulting value.
 * `commands` does so for one or more commands, whose reply `write` encodes.
 */
export type HostResult =
  | Reply
  | Promise<Reply>
  | 'close'
  | { readonly submit: Command }
  | { readonly commands: readonly Command[]; readonly write: WriteResults };

/** Handles a host command. `name` must be the lower-case name of a known command. */
export type HostCommandHandler = (
  session: ClientSession,
  name: string,
  args: readonly Uint8Array[],
) => HostResult;

/** A command that the server handles without the state machine, together with its replica and client session. */
export interface HostRequest {
  readonly replica: Replica;
  readonly session: ClientSession;
  readonly args: readonly Uint8Array[];
  /** The arguments decoded as text. */
  readonly words: readonly string[];
}

export function simple(text: string): Reply {
  return { type: 'simple', text };
}

export function error(message: string, code = 'ERR'): Reply {
  return { type: 'error', code, message: message.replace(/[^ -~]/g, '?') };
}

export function notServing(state: ReplicaStatus['state']): Reply {
  if (state === 'lost') return error(DATA_LOST_MESSAGE, 'LOST');
  return error(`this replica is ${state}: try another one`, 'NOTSERVING');
}

export function arityError(name: string): Reply {
  return error(`wrong number of arguments for '${name}' command`);
}

export function unknownSubcommand(command: string, words: readonly string[]): Reply {
  return error(`unknown subcommand '${(words[0] ?? '').slice(0, 128)}'. Try ${command} HELP.`);
}
