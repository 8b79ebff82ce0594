/** Types and replies for the commands that the host answers. Error texts are those of Redis where it has any. */
import type { NodeName } from '../../base/operation.ts';
import type { Reply } from '../../harness/wire/resp.ts';
import type { ClientSession } from './client-session.ts';
import type { Verbosity } from './log.ts';
import type { ReplicaStatus } from './status.ts';

/** What these commands need from the replica. */
export interface Replica {
  /** An identifier of the cluster that all its replicas have, and no others. */
  readonly cluster: string;
  readonly name: NodeName;
  status(): ReplicaStatus;
  /** Value, timestamp and state of a key as this replica holds it. */
  peek(key: string): {
    readonly value: Uint8Array | null;
    readonly ts: string;
    readonly state: string;
  };
  setVerbosity(verbosity: Verbosity): void;
  /** Begins or ends the trace; returns its file. Throws errors of the file system. */
  setTrace(on: boolean): string;
  /** Carries out a command of `HERMES …` that the protocol defines; undefined: it has no such command. */
  admin(words: readonly string[]): Promise<Reply> | undefined;
  /** A line of help for each of these commands. */
  readonly adminHelp: readonly string[];
  /** Carries out `HERMES FAULT …`; undefined: faults are not allowed here. */
  fault(words: readonly string[]): Promise<Reply> | undefined;
  sessions(): readonly ClientSession[];
  readonly port: number | undefined;
}

/** `close`: answered with OK, then the connection ends. */
export type Answer = Reply | Promise<Reply> | 'close';

/** Answers a command of the host. `name` is in lower case and in the table. */
export type AnswerCommand = (
  session: ClientSession,
  name: string,
  args: readonly Uint8Array[],
) => Answer;

/** A command that is to be answered. */
export interface Asked {
  readonly replica: Replica;
  readonly session: ClientSession;
  readonly args: readonly Uint8Array[];
  /** `args` as text. */
  readonly words: readonly string[];
}

export function simple(text: string): Reply {
  return { type: 'simple', text };
}

export function error(message: string, code = 'ERR'): Reply {
  return { type: 'error', code, message: message.replace(/[^ -~]/g, '?') };
}

export function arity(name: string): Reply {
  return error(`wrong number of arguments for '${name}' command`);
}

export function unknownSubcommand(command: string, words: readonly string[]): Reply {
  return error(`unknown subcommand '${(words[0] ?? '').slice(0, 128)}'. Try ${command} HELP.`);
}
