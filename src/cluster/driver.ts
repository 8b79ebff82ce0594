/**
 * The interface between the supervisor and a kind of cluster: processes on this machine (`local/`) or on remote hosts
 * (`hosts/`), containers (`docker/`), Compose projects (`compose/`) and pods (`kubernetes/`).
 *
 * A driver provides only mechanisms. The supervisor tracks the members and builds every fault from them, so a new kind
 * of cluster needs no fault logic. `driver.case.ts` is the conformance suite.
 */
import type { ChildProcess } from 'node:child_process';
import type { Socket } from 'node:net';
import type { NodeName } from '../base/operation.ts';
import type { DiskRequest, DiskResult } from '../nemesis/disk-requests.ts';
import type { Counters, Replacement } from '../nemesis/fault-site.ts';
import type { Program } from './target/program.ts';
import type { RuntimeOptions } from './runtime.ts';
import type { SystemEvent } from './system.ts';
import type { ClockErrors } from './clock/clock-errors.ts';
import type { Remote } from './control/rpc.ts';
import type { Surroundings } from './netns/rules.ts';
import type { LinkProxy } from './proxy/link-proxy.ts';

export interface Driver {
  /**
   * Creates the addresses and data directories of members without starting them. The first call receives the initial
   * members, and each later one a member that joins. Throws a `UserError` that names the failed step.
   */
  create(members: readonly MemberSpec[]): Promise<readonly Placement[]>;
  /**
   * Starts a member that is down, and appends its output to `logDir/NODE.log`. `program` is omitted if the cluster
   * defines what its members run. `again` is the program for a later start that hermes did not ask for.
   */
  start(node: NodeName, program?: Command, again?: Command): Promise<void>;
  /** Resolves once the signal has taken effect. Returns false if the member's state does not allow it. */
  signal(node: NodeName, signal: Signal): Promise<boolean>;
  /** Forwards a client's connection to a member's port. It is omitted if members listen on this machine's loopback. */
  forward?(client: Socket, node: NodeName, port: number): void;
  /** Returns whether a running member has opened a port. Without it, `forward` is used as soon as the member has started. */
  isListening?(node: NodeName, port: number): Promise<boolean>;
  /**
   * Runs a command with NET_ADMIN in a member's network namespace, even if the member is paused or down, and returns
   * its stdout. On failure, throws an error that includes stderr.
   */
  exec(node: NodeName, argv: readonly string[], input?: string): Promise<string>;
  /** Runs a command inside a running member's container, like `exec`. It is omitted if members have no containers. */
  execInside?(node: NodeName, argv: readonly string[]): Promise<string>;
  /** Starts a program in the network of a container, as root with this group. It ends with the cluster at the latest. */
  spawn?(node: NodeName, argv: readonly string[], group: number): ChildProcess;
  /** An object whose methods the run can call in the supervisor, if the cluster has one. */
  readonly companion?: object | undefined;
  /** Opens the proxy of a link, and returns the address at which `from` reaches it. It needs `links: 'proxy'`. */
  link?(from: NodeName, to: NodeName, port?: number): Promise<Address>;
  readonly proxy?: Links | undefined;
  /** Returns whether a member writes to its data directory within a short timeout. It is omitted if that is on this machine. */
  awaitWrite?(node: NodeName): Promise<boolean>;
  /** Sends a request to a member's disk. It needs `disks`. */
  disk?(node: NodeName, request: DiskRequest): Promise<DiskResult>;
  /**
   * Replaces the clock errors of a member's processes, and returns the largest errors that they have read since the
   * previous call. Calls for the same member must not overlap.
   */
  setClocks?(node: NodeName, errors: ClockErrors): Promise<Counters>;
  /** Has the members' controllers replace them. Resolves with the affected ones once the first is shutting down. */
  replace?(nodes: readonly NodeName[], how: Replacement): Promise<readonly NodeName[]>;
  /** Resolves when a member runs again after `replace`. */
  awaitReplacement?(node: NodeName): Promise<void>;
  /** Throws a `UserError` unless the members that were ready before the test are ready again within this time. */
  awaitReadiness?(ms: number): Promise<void>;
  /** With this method, a partition that isolates a member also cuts it off from everything else. */
  describeSurroundings?(node: NodeName): Surroundings | undefined;
  /** Copies the files of a stopped member to a local directory. It is omitted if they are on this machine. */
  fetchData?(node: NodeName, directory: string): Promise<void>;
  /** Empties the data directory of a stopped member. */
  erase?(node: NodeName): Promise<void>;
  /** Removes a stopped member with its data and links, even if its creation failed halfway. */
  remove?(node: NodeName): Promise<void>;
  /** Makes `destroy` remove even the data of a cluster with a `record`. It is omitted if that is in the cluster's directory. */
  discardData?(): void;
  /** Stops and removes everything, even during another call, and returns whatever could not be removed. */
  destroy(): Promise<readonly string[]>;
}

/** The default export of a driver's module, which the supervisor loads. */
export type CreateDriver<Options> = (
  config: DriverConfig<Options>,
  emit: Emit,
) => Driver | Promise<Driver>;

export interface DriverConfig<Options = unknown> extends Pick<
  RuntimeOptions,
  'links' | 'disks' | 'seed' | 'watchesWrites' | 'detached' | 'record'
> {
  /** The cluster's directory. */
  readonly dir: string;
  readonly logDir: string;
  /** Whether a member may later be started from another build, by `Command.image` if it runs in a container. */
  readonly hasUpgrade: boolean;
  /** Selects the frame format of the links: the built-in store's, that of a user's target module, or none. */
  readonly frames: 'replica' | { readonly module: string } | null;
  /** The JSON-serializable settings of this kind of cluster. They may contain secrets, so they are never disclosed. */
  readonly options: Options;
}

export interface MemberSpec {
  readonly node: NodeName;
  /** The client port, followed by those of `Target.ports`. Each has the same number inside and outside the cluster. */
  readonly ports: readonly number[];
  /** The address that a resumed member should get again, because its data may contain it. */
  readonly previous?: { readonly host: string; readonly peerPort: number } | undefined;
}

export interface Placement {
  readonly node: NodeName;
  /** The address that the member binds to. */
  readonly host: string;
  readonly peerPort: number;
  /** The IPv4 addresses that represent the member to its peers. There are none if it has no network of its own. */
  readonly addresses: readonly string[];
  /** The member whose network stack this one shares, if any. */
  readonly networkOwner?: NodeName;
  /** The data directory, as the member's process sees it. */
  readonly dataDir: string;
  /** The path of the member's Unix socket, if that is on this machine. */
  readonly socket?: string;
  /** The remote host on which the member runs, if any. */
  readonly machine?: string;
}

/**
 * `stop` asks the process to exit, and kills it after a second at most. `shutdown` gives it as long as an operator would:
 * 10 s, unless the cluster defines another period. It returns false if the process then had to be killed.
 */
export type Signal = 'pause' | 'resume' | 'kill' | 'stop' | 'shutdown';

export type ProcessState = 'running' | 'paused' | 'down';

export type DriverEvent =
  /** A member's state has changed, whatever the cause. This precedes the response to the call that changed it. */
  | {
      readonly type: 'state';
      readonly node: NodeName;
      readonly state: ProcessState;
      readonly pid?: number | undefined;
    }
  | Extract<SystemEvent, { readonly type: 'exit' | 'excused-exit' | 'note' | 'reaction' }>
  /** A member's addresses have changed or, with `isReset`, its network has lost its packet faults. */
  | {
      readonly type: 'network';
      readonly node: NodeName;
      readonly addresses: readonly string[];
      readonly isReset: boolean;
    }
  /** The cluster cannot continue, through no fault of the system under test. */
  | { readonly type: 'lost'; readonly reason: string };

export type Emit = (event: DriverEvent) => void;

/** A member's `Program`, reduced to a single command line. */
export interface Command extends Omit<
  Program,
  'configFiles' | 'files' | 'before' | 'beforeEach' | 'beside' | 'notAsRoot'
> {
  /** The settings for dropping privileges, present if the program must not run as root. */
  readonly unprivileged?: Unprivileged;
  /** The working directory. It is omitted if the command changes to it by itself. */
  readonly directory?: string | undefined;
}

export interface Unprivileged {
  /** The working directory, which the program must own. */
  readonly dataDir: string;
  /** The program's own command line, without the shell that may start it. */
  readonly argv: readonly string[];
}

/** The commands for a member's first start and for every restart. */
export interface Programs {
  readonly first: Command;
  readonly again: Command;
}

export interface Address {
  readonly host: string;
  readonly port: number;
}

type ProxyFaults = Pick<LinkProxy, 'apply' | 'undo' | 'disconnect'>;
/** The link proxy, which runs in this process or in another one. */
export type Links = ProxyFaults | Remote<ProxyFaults>;
