/** The addresses and directories of a node, as a target's methods receive them. */
import type { NodeName } from '../../base/operation.ts';
import type { TargetState } from './target-state.ts';

/** The address at which clients reach a node. */
export interface Endpoint {
  readonly name: NodeName;
  /** The host that clients connect to, on `port`. */
  readonly host: string;
  readonly port: number;
  /** The password of the cluster, if the target has a `passwordVariable`. Other users could read it on a command line. */
  readonly password?: string | undefined;
  /**
   * The node's address inside its Compose project or Kubernetes namespace, and the Unix socket through which `dial`
   * reaches any address there. `existing` is set if the nodes outlive the run.
   */
  readonly service?: {
    readonly host: string;
    readonly port: number;
    readonly gateway: string;
    readonly existing?: true;
  };
}

/** The information about a node that is passed to a target's methods. */
export interface NodeInfo extends Endpoint {
  /** The name of the run. Use it as a prefix for keys, labels and directories. */
  readonly run: string;
  /** The run that started the cluster, if this one shares it. `setup` and `teardown` are then called for each run. */
  readonly sharedWith?: string;
  /**
   * A unique cluster identity, if the nodes have one. A client that finds a different identity at the node's address
   * has reached another cluster and should throw `WrongNode`.
   */
  readonly cluster?: string;
  /** The values that the target has stored for this cluster, such as a token from its initialization. */
  readonly clusterState: TargetState;
  /** The address and ports that the node's process must bind. They may differ from those that clients use. */
  readonly listen: { readonly host: string; readonly port: number; readonly peerPort: number };
  /** The path of a Unix socket for clients, if the runtime provides one. It is shorter than 100 bytes. */
  readonly socket?: string;
  readonly dataDir: string;
  /** The addresses at which this node reaches its peers. They point to the link proxy if it is enabled. */
  readonly peers: readonly {
    readonly name: NodeName;
    readonly host: string;
    readonly port: number;
  }[];
  /** The addresses of all nodes, including this one, in order. It is present only if the target defines `ports`. */
  readonly places?: readonly NodePlace[];
  /** The nodes that `--address` names, including this one, in order. */
  readonly endpoints?: readonly Endpoint[];
}

/** The address and ports of a node within the cluster. */
export interface NodePlace {
  readonly name: NodeName;
  /** The address that the node binds and that other nodes connect to. */
  readonly host: string;
  /** The address that clients connect to. */
  readonly outside: string;
  /**
   * The node's ports by name: `client` and those in `Target.ports`. Each number is unique in the cluster and is the
   * same for nodes and clients.
   */
  readonly ports: Readonly<Record<string, number>>;
}
