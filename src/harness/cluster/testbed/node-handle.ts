/**
 * A node's program as its testbed sees it, wherever it runs: a process of this machine, a container.
 */
import type { NodeName } from '../../../base/operation.ts';
import type { Program, SystemEvent } from '../../target.ts';

export type ProcessState = 'running' | 'paused' | 'down';

/** A program that ended without having been told to, with the last lines of its log. */
export type Exit = Omit<Extract<SystemEvent, { readonly type: 'exit' }>, 'type'>;

/** A `Program` reduced to one command line. */
export interface Command extends Omit<Program, 'files' | 'before' | 'beside' | 'notAsRoot'> {
  /** Present if the program must not run as root. */
  readonly unprivileged?: Unprivileged;
}

export interface Unprivileged {
  /** The working directory, which the program must own. */
  readonly dataDir: string;
  /** The program's own command line, without the shell that may start it. */
  readonly argv: readonly string[];
}

export interface NodeHandle {
  readonly node: NodeName;
  readonly state: ProcessState;
  /** Process id; undefined: it does not run. */
  readonly pid: number | undefined;
  /** Process group of this machine that must not outlive the testbed; undefined: none. */
  readonly group: number | undefined;
  /** Name of the other machine on which it runs; undefined: this one. */
  readonly machine?: string;
  /** True: its machine is gone, and it never starts again. */
  readonly lost?: boolean;
  /** Resolves when the program that was started last has ended. */
  readonly gone: Promise<void>;
  /** Starts the program. `argv`: its command line, with what the network puts before it. Resolves once it runs. */
  start(argv: readonly string[], program: Command): Promise<void>;
  /** Stops it, or lets it go on; true once it is seen to stand still, or to run. */
  hold(paused: boolean): Promise<boolean>;
  /** Ends it without warning. False: it was down. */
  kill(): Promise<boolean>;
  /** Asks it to end, and ends it after `graceMs`. */
  stop(graceMs: number): Promise<void>;
}

/** Makes the handle of a node. `onExit`: told when its program ends without having been told to. */
export type MakeNode = (
  node: NodeName,
  logFile: string,
  onExit: (exit: Exit) => void,
) => NodeHandle;
