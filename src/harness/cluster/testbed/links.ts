/** The link proxy, as its testbed uses it: an object in the same process, or one elsewhere that answers later. */
import type { NodeName } from '../../../base/operation.ts';
import type { Fault, Link } from '../../nemesis/fault.ts';
import type { Route } from '../proxy/link-proxy.ts';

type Counts = Readonly<Record<string, number>>;

export interface Links {
  /** Opens the listener on which `from` finds `to`, which the proxy finds by `route`; returns its port. */
  listen(from: NodeName, to: NodeName, host: string, route: Route): Promise<number>;
  /** Applies a fault. False: it is none that the proxy can apply. */
  apply(fault: Fault): boolean | Promise<boolean>;
  /** Ends a fault; returns its last counters. */
  undo(id: number): Counts | Promise<Counts>;
  /** Resets the connections between the ends of these links. Returns how many. */
  disconnect(links: readonly Link[]): number | Promise<number>;
  /** Closes all listeners and connections from or to a node. */
  forget(node: NodeName): void;
  /** Ends everything. */
  close(): void;
}
