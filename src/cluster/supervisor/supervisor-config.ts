/** Defines a supervisor's configuration, its description of the cluster and the calls on its control socket. */
import type { SecretLists } from '../../base/secrets.ts';
import type { NodeName } from '../../base/operation.ts';
import type { DiskRequest, DiskResult } from '../../nemesis/disk-requests.ts';
import type { Injection, FaultReport } from '../../nemesis/fault.ts';
import type { Capabilities } from '../system.ts';
import type { NodeInfo } from '../target/node-info.ts';
import type { RuntimeOptions } from '../runtime.ts';
import type { TargetSecret, TargetSpec } from '../target/target-spec.ts';
import type { Layout } from '../roles/layout.ts';
import type { Command, DriverConfig, Placement, ProcessState, Programs } from '../driver.ts';
import type { DeclaredExit } from '../exits/declared-exits.ts';

/**
 * The configuration that a supervisor reads from the first line of its stdin. When stdin closes, the supervisor cleans
 * up and exits, unless `keep` was called.
 */
export interface SupervisorConfig
  extends DriverConfig, Pick<RuntimeOptions, 'name' | 'nodes' | 'basePort' | 'regions'> {
  /** The runtime's name, which is only displayed. */
  readonly runtime: string;
  /** The module that exports the `CreateDriver` function, relative to the cluster directory and without an extension. */
  readonly driver: string;
  /** Where the members run, such as `in containers`. */
  readonly location: string;
  /** The roles of the members, if the user's own deployment defines them. */
  readonly layout?: Layout | undefined;
  /** The reason why the members have no networks of their own, and hence no packet faults. */
  readonly noPacketsReason: string | undefined;
  /** The names of each member's additional ports. */
  readonly ports: readonly string[] | undefined;
  /** The number of port blocks to skip while searching, because other clusters may be about to take them. */
  readonly skipBlocks: number;
  readonly capabilities: Capabilities;
  /** The target's `dataFiles`, and whether it has `faults`. The supervisor cannot reload every target. */
  readonly dataFiles?: readonly string[] | undefined;
  readonly hasFaultPoints: boolean;
  readonly hasStartHook?: boolean;
  readonly mayExit?: readonly DeclaredExit[];
  /** The factor of `--time-scale`. */
  readonly timeScale?: number | undefined;
  /** Describes how the supervisor and later commands can reload the target. */
  readonly target: TargetSpec;
  /** The secret that the supervisor needs to start additional nodes. It is never disclosed. */
  readonly secret?: TargetSecret | undefined;
  /** The value of `NodeInfo.password`. */
  readonly password?: string | undefined;
  readonly maskedValues: SecretLists;
}

/** A supervisor's description of its cluster, as returned by `describe`. */
export interface ClusterDescription extends Pick<
  SupervisorConfig,
  | 'name'
  | 'runtime'
  | 'location'
  | 'layout'
  | 'timeScale'
  | 'links'
  | 'target'
  | 'capabilities'
  | 'dir'
  | 'logDir'
> {
  readonly pid: number;
  /** The start time in milliseconds since the Unix epoch. */
  readonly startedAt: number;
  /** How long the nodes took to become ready. It is absent during startup. */
  readonly startupMs?: number;
  /** Whether the cluster outlives the process that started it. */
  readonly kept: boolean;
  readonly basePort: number;
  readonly nodes: readonly MemberDescription[];
  /** The initial members, including any that were replaced since. */
  readonly founders: readonly NodeName[];
  /** The nodes that left the cluster and whose process was then stopped. */
  readonly left: readonly NodeName[];
  /** The nodes that a fault is adding or removing. */
  readonly absent: readonly NodeName[];
  readonly faults: readonly Injection[];
}

export interface MemberDescription extends NodeInfo, Pick<Placement, 'addresses' | 'machine'> {
  readonly state: ProcessState;
  readonly pid: number | null;
  /** The number of times that the member has started. */
  readonly starts: number;
  /** Whether the member's host was lost. */
  readonly lost?: boolean;
}

/** The calls on the control socket, with their arguments and results. */
export interface ControlCalls {
  describe: { args: Record<never, never>; result: ClusterDescription };
  /** Creates the network. The process that started the supervisor calls this once. */
  prepare: { args: Record<never, never>; result: readonly NodeInfo[] };
  start: {
    args: {
      /** The members to start. The default is all. */
      nodes?: readonly NodeName[] | undefined;
      programs: Readonly<Record<NodeName, Programs>>;
      upgrades: Readonly<Record<NodeName, Command>>;
    };
    result: void;
  };
  /** Makes the later starts of these members use other programs, and those of new members another target. */
  reconfigure: {
    args: { programs: Readonly<Record<NodeName, Programs>>; target: TargetSpec };
    result: void;
  };
  /** Records how long the nodes took to become ready, for the runs that use the cluster later. */
  recordStartup: { args: { ms: number }; result: void };
  /** Makes everything on the nodes' mounted disks durable. */
  flush: { args: Record<never, never>; result: void };
  disk: { args: { node: NodeName; request: DiskRequest }; result: DiskResult };
  /** Returns true at the next write to a member's data directory, and false if there is none within a short timeout. */
  awaitWrite: { args: { node: NodeName }; result: boolean };
  /** Returns whether a member serves, even if no client connects to it. */
  serves: { args: { node: NodeName }; result: boolean };
  /** Fails with the last error of the target's `afterStart`, unless that has succeeded since the member's latest start. */
  checkStart: { args: { node: NodeName }; result: void };
  /** Stores a value of `NodeInfo.clusterState`. The caller's copy is updated before the response. */
  setState: { args: { name: string; value: string }; result: void };
  loadTarget: { args: Record<never, never>; result: void };
  /** Starts the members of a resumed cluster on their data. */
  resume: { args: Record<never, never>; result: void };
  keep: { args: Record<never, never>; result: void };
  /** Runs a command in a member's network namespace, and returns its stdout. */
  exec: { args: { node: NodeName; argv: readonly string[] }; result: string };
  /** Runs a command beside a member's process, with its files, and returns its stdout. */
  execInside: { args: { node: NodeName; argv: readonly string[] }; result: string };
  /** Returns the path of a socket whose first connection becomes the stdin and stdout of `Driver.spawn`. */
  spawn: { args: { node: NodeName; argv: readonly string[]; group: number }; result: string };
  /** Calls a method of the driver's `companion`. */
  companion: { args: { method: string; args: unknown }; result: unknown };
  /** Shuts the members down, and copies their data into the cluster's directory, unless it is there already. */
  fetchData: { args: Record<never, never>; result: void };
  /** Removes the files of a member that is down. */
  erase: { args: { node: NodeName }; result: void };
  /** Injects a fault. If its id is 0, the supervisor assigns one and returns it in the report. */
  inject: { args: { fault: Injection }; result: FaultReport };
  undo: { args: { id: number }; result: FaultReport };
  /** Fails unless the runtime reports the members as ready again within this time. */
  awaitReadiness: { args: { ms: number }; result: void };
  /** Restarts a node with its existing data. Returns false if it is already running. */
  restart: { args: { node: NodeName }; result: boolean };
  /** Restarts a node that has crashed, once no fault keeps it down. */
  restartWhenFree: { args: { node: NodeName }; result: void };
  /** Sends the caller the events of the manual faults that are already active. */
  repeatManualFaults: { args: object; result: void };
  /** Creates and starts a new node. */
  add: { args: Record<never, never>; result: NodeInfo };
  /** Stops a node permanently and removes its resources and data. */
  remove: { args: { node: NodeName }; result: void };
  /** Stops the process of a node that has left. `restart` starts it again. */
  retire: { args: { node: NodeName }; result: void };
  /** Restarts a node with an empty data directory, as if it had lost its disk. */
  wipe: { args: { node: NodeName }; result: void };
  /** Stops all nodes, empties their data directories and starts them as a new cluster. */
  refound: { args: Record<never, never>; result: readonly NodeInfo[] };
  /** Subscribes this connection to the cluster's events. */
  events: { args: Record<never, never>; result: void };
  down: { args: Record<never, never>; result: { left: readonly string[] } };
}
