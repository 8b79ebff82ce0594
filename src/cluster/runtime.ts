/**
 * A *runtime* decides where the nodes run, for example as plain processes, in network namespaces or in containers. It
 * turns a target into a running `System`, and neither the runtime nor the target depends on the other's details.
 */
import type { NodeName } from '../base/operation.ts';
import type { Regions } from './regions/regions.ts';
import type { ClusterRecord } from './state/cluster-record.ts';
import type { Capabilities, System } from './system.ts';
import type { Target } from './target.ts';
import type { NodeInfo } from './target/node-info.ts';

export interface Runtime {
  /** The name that plans record. Code that depends on a property of the runtime tests that property instead. */
  readonly name: string;
  /** Whether a build is a container image, in which the target locates its own executable. */
  readonly usesImages: boolean;
  /** Resolves with whether the nodes run on other machines, whose clocks differ from this one's. */
  isRemote(): Promise<boolean>;
  /**
   * Returns the build that would run, or undefined if the target names no executables. `bin` overrides the installed
   * program. Throws a `UserError` if the build does not exist.
   */
  findBuild(target: Target, bin: string | undefined): Promise<Build | undefined>;
  /** Resolves the argument of `--upgrade-to`. Throws a `UserError` if that build does not exist. */
  findUpgrade(target: Target, to: string): Promise<Upgrade>;
  /** Determines which faults this machine can inject into the target, without starting a cluster. */
  probe(target: Target): Promise<Capabilities>;
  open(
    target: Target,
    options: RuntimeOptions,
    onPhase: (phase: string) => void,
    signal: AbortSignal,
  ): Promise<System>;
}

export interface RuntimeOptions {
  readonly name: string;
  readonly nodes: readonly NodeName[];
  /** The base of the client ports. The default is 7100, or the next free block of 20. */
  readonly basePort?: number | undefined;
  readonly links: 'proxy' | 'direct';
  /** The round-trip times that delay the links between nodes for the life of the cluster. */
  readonly regions?: Regions | undefined;
  /** The directory for node logs. The default is inside the cluster's state directory. */
  readonly logDir?: string | undefined;
  /** How disk faults reach the nodes' data directories: `mounted` on FUSE, or `plain` if files are only damaged. */
  readonly disks?: 'mounted' | 'plain' | undefined;
  /** The new build of a rolling upgrade: an image, or the target configured with another executable. */
  readonly upgrade?: { readonly image: string } | { readonly target: Target } | undefined;
  /** The target with which the nodes restart after a fault with the parameter `defaults`. */
  readonly defaults?: Target | undefined;
  /** The seed of the random numbers that the programs of a test suite draw. */
  readonly seed?: number | undefined;
  /** Called once the nodes have their addresses, and before their programs are chosen. */
  readonly beforeStart?: ((cluster: PreparedCluster) => Promise<void>) | undefined;
  /** Whether the cluster outlives the process that starts it. It then rejects other local users. */
  readonly detached?: boolean | undefined;
  /** Makes the data outlive the supervisor. With a `state`, the cluster resumes, and its nodes start only if it is `detached`. */
  readonly record?: ClusterRecord | undefined;
  /** Whether the supervisor loads the target in advance. That can take seconds, which would delay the first kill. */
  readonly preloadsTarget?: boolean;
  /** Whether a fault will wait for a node's disk write, so that the driver should be ready to observe those. */
  readonly watchesWrites?: boolean | undefined;
  /** How long a client waits for a response, in milliseconds. The default is 1,500. */
  readonly clientTimeoutMs?: number | undefined;
  /** The factor of `--time-scale`. Above 1, it gives the nodes more time to start and to restart. */
  readonly timeScale?: number | undefined;
}

export type Timing = Pick<RuntimeOptions, 'clientTimeoutMs' | 'timeScale'>;

/** Identifies the build of a system that was tested. */
export interface Build {
  /** The path of the executable, or the name of the container image. */
  readonly path: string;
  /** The version that the program reports, if any. */
  readonly version?: string;
  readonly sha256: string;
}

/** The build that replaces the nodes' own in a rolling upgrade. */
export interface Upgrade extends Build {
  /** The nodes to upgrade and their current image, if the user's deployment defines them. */
  readonly nodes?: readonly NodeName[];
  readonly from?: string;
}

/** A cluster whose network exists, and whose nodes have not started. */
export interface PreparedCluster {
  listNodes(): Promise<readonly PreparedNode[]>;
  /** Starts a program in a container's network, and returns the path of a socket that leads to its standard streams. */
  spawn(node: NodeName, argv: readonly string[], group: number): Promise<string>;
}

export interface PreparedNode extends NodeInfo {
  readonly addresses: readonly string[];
}
