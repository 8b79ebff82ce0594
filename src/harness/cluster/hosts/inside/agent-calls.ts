/** Calls to the agent on a host, and the events that it sends. */
import type { NodeName } from '../../../../base/operation.ts';
import type { Command, Exit } from '../../testbed/node-handle.ts';

export interface AgentCalls {
  /** Tells the agent that the connection is still alive. */
  beat: { args: Record<never, never>; result: void };
  /**
   * Gives the host's `own` nodes networks of their own, and takes the addresses of the `others`, which are on other
   * hosts.
   */
  lay: { args: { own: readonly NodeName[]; others: readonly NodeName[] }; result: void };
  /** Undoes `lay` for one node. */
  clear: { args: { node: NodeName; own: boolean }; result: void };
  /** Runs a program that the host has, as `tool` does. */
  run: { args: { argv: readonly string[]; input: string }; result: string };
  /** Finds `count` free ports. */
  ports: { args: { count: number }; result: readonly number[] };
  /** Opens a port on the host (0: any). Connections to it are forwarded to this machine, with the label `way`. */
  listen: { args: { host: string; port: number; way: string }; result: number };
  start: {
    args: { node: NodeName; argv: readonly string[]; program: Command; folder: string };
    result: number | null;
  };
  hold: { args: { node: NodeName; paused: boolean }; result: boolean };
  kill: { args: { node: NodeName }; result: boolean };
  stop: { args: { node: NodeName; graceMs: number }; result: void };
  /** Removes a folder of a program that is down. */
  empty: { args: { folder: string }; result: void };
}

export type AgentEvent =
  | { readonly log: string; readonly node: NodeName }
  | { readonly exit: Exit };

/** Label of a connection to a host: what to dial there. */
export interface WayDown {
  readonly host: string;
  readonly port: number;
  /** Address to dial from; absent: any. */
  readonly localAddress?: string;
}

/** Label of a connection from a host. Without `way`, the connection carries the calls to the agent. */
export interface WayUp {
  readonly way?: string;
  /** Address of the program that dialled. */
  readonly by?: string;
}
