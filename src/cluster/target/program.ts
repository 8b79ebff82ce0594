/** The executables of a target, and how it starts a node's process. */
import type { NodeName } from '../../base/operation.ts';

/** Describes how to start a node's process. Its working directory is the node's data directory. */
export interface Program {
  readonly command: string;
  readonly args: readonly string[];
  /** Files that hermes writes into the node's data directory before every start at which they differ, by name. */
  readonly configFiles?: Readonly<Record<string, string>>;
  /** Files to write only before the node's first start, by name. The server may change them. */
  readonly files?: Readonly<Record<string, string>>;
  /** Commands to run in order in the node's data directory before its first start, such as `initdb`. */
  readonly before?: readonly (readonly string[])[];
  /** Commands to run in order before every start, as a service manager would, such as the removal of a stale lock file. */
  readonly beforeEach?: readonly (readonly string[])[];
  /** Additional processes that start and stop with the node, such as a Redis sentinel. */
  readonly beside?: readonly (readonly string[])[];
  /**
   * Runs the program without root's privileges. If hermes is root, the program runs as `nobody`, without supplementary
   * groups or capabilities, and owns `dataDir`. It gets no `socket`, and inherits only the search paths, the locale and
   * runtime settings such as `GODEBUG` from root's environment. That user must be able to execute it.
   */
  readonly notAsRoot?: boolean;
  readonly env?: Readonly<Record<string, string>>;
  /** The container image. The default is the runtime's own. */
  readonly image?: string;
  /** Text to write to stdin at startup. Stdin then stays open, and the program should exit when it closes. */
  readonly stdin?: string;
  /**
   * The element of `args` that names a local file to which the program appends. If the program cannot reach that file,
   * as in a container, the argument is replaced so that it writes to stdout, and hermes appends the output to the file.
   */
  readonly appendsTo?: string;
}

/** The context of one start of a node, passed to `Target.program`. */
export interface StartOptions {
  /**
   * Whether this is the first start of an initial member, with an empty data directory. It is false for restarts and
   * for nodes that join later.
   */
  readonly bootstrap: boolean;
  /** The nodes with which the cluster started, regardless of later membership changes. */
  readonly initialMembers: readonly NodeName[];
  /**
   * This is set until a new or emptied node has joined. `members` lists it and the nodes that have not left, in order.
   */
  readonly joining?: { readonly members: readonly NodeName[] };
  /** The version that the program under test reports, if it is known. */
  readonly version?: string;
  /** The `settings` of the server settings that apply to this start, and those of `--arg setting:NAME=VALUE`. */
  readonly settings?: Readonly<Record<string, string>>;
}

/** An executable that a target needs. */
export interface NeededProgram {
  readonly program: string;
  /** The name of the package that provides it. */
  readonly package: string;
  /** The repository of the package. The default is Debian. */
  readonly from?: 'conda-forge';
  /** Glob patterns of directories to search before PATH, such as `/usr/lib/postgresql/*\/bin`. */
  readonly folders?: readonly string[];
  /** The arguments that make the program print its version. */
  readonly version?: readonly string[];
}
