/** The configuration of a holder, its description of the cluster, and the calls on its control socket. */
import type { NodeName } from '../../../base/operation.ts';
import type { Fault, FaultReport } from '../../nemesis/fault.ts';
import type { Capabilities, NodeInfo } from '../../target.ts';
import type { DockerConfig } from '../docker/docker-config.ts';
import type { Privilege } from '../netns/unshare.ts';
import type { TestbedConfig, TestbedNode, Programs } from '../testbed/testbed.ts';
import type { TargetSecret, TargetSpec } from '../../target/target-spec.ts';

/** The first line on a holder's stdin. When stdin ends, the holder cleans up and ends, unless `keep` was called. */
export interface HolderConfig extends Omit<TestbedConfig, 'clientPorts'> {
  readonly name: string;
  /** First client port of the block; null: the holder finds one. */
  readonly basePort: number | null;
  /** How many blocks of ports to skip when the holder finds one, since others may be about to take them. */
  readonly skipBlocks: number;
  readonly capabilities: Capabilities;
  /** netns: who makes the namespaces. */
  readonly privilege?: Privilege | undefined;
  /** docker: which engine and image. */
  readonly docker?: DockerConfig;
  /** How to make the target again: for commands that come later, and for the holder's own use. */
  readonly target: TargetSpec;
  /** What else the holder needs to start the programs of later nodes. It does not pass this on to anybody. */
  readonly secret?: TargetSecret | undefined;
}

/** A holder's description of its cluster (`describe`). */
export interface Description {
  readonly name: string;
  readonly runtime: HolderConfig['runtime'];
  readonly links: HolderConfig['links'];
  readonly target: TargetSpec;
  readonly capabilities: Capabilities;
  readonly dir: string;
  readonly logDir: string;
  readonly pid: number;
  /** Wall clock, ms since 1970. */
  readonly startedAt: number;
  /** True: it stays when the process that started it ends. */
  readonly kept: boolean;
  readonly basePort: number;
  readonly nodes: readonly (NodeInfo & TestbedNode)[];
  /** The nodes with which the cluster began. Some may have been replaced since. */
  readonly founders: readonly NodeName[];
  /** Nodes that have left, and whose program was then ended. */
  readonly left: readonly NodeName[];
  readonly faults: readonly Fault[];
}

/** Calls on the control socket: arguments and answers. */
export interface ControlCalls {
  describe: { args: Record<never, never>; result: Description };
  /** Makes the network. Once, by the process that started the holder. */
  prepare: { args: Record<never, never>; result: readonly NodeInfo[] };
  start: { args: { programs: Readonly<Record<NodeName, Programs>> }; result: void };
  keep: { args: Record<never, never>; result: void };
  /** If its id is 0, the holder gives the fault an id, which is in the report. */
  inject: { args: { fault: Fault }; result: FaultReport };
  undo: { args: { id: number }; result: FaultReport };
  /** Starts the program of a node again, on its old data. False: it runs. */
  restart: { args: { node: NodeName }; result: boolean };
  /** Makes a brand-new node and starts its program. */
  add: { args: Record<never, never>; result: NodeInfo };
  /** Ends a node for good, and removes all that it has. */
  remove: { args: { node: NodeName }; result: void };
  /** Ends the program of a node that has left; `restart` starts it again. */
  retire: { args: { node: NodeName }; result: void };
  /** Starts a node again on an empty data folder, as if it had lost its disk. */
  wipe: { args: { node: NodeName }; result: void };
  /** Ends all programs, empties all data folders, and starts the nodes as a new cluster. */
  refound: { args: Record<never, never>; result: readonly NodeInfo[] };
  /** From now on this connection gets the cluster's events. */
  events: { args: Record<never, never>; result: void };
  down: { args: Record<never, never>; result: { left: readonly string[] } };
}

/** True: the holder itself listens on the nodes' client ports, and forwards to the nodes. */
export function hasDoors({ runtime, hosts }: Pick<HolderConfig, 'runtime' | 'hosts'>): boolean {
  return runtime !== 'process' || hosts !== undefined;
}
