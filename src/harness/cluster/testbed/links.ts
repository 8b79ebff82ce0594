/**
 * The link proxy as a testbed sees it. It may be an object in this process or a remote one that responds
 * asynchronously.
 */
import type { NodeName } from '../../../base/operation.ts';
import type { Fault, Link } from '../../nemesis/fault.ts';
import type { Route } from '../proxy/link-proxy.ts';

type Counts = Readonly<Record<string, number>>;

export interface Links {
  /** Opens the listener through which `from` reaches `to`, and returns its port. The proxy reaches `to` by `route`. */
  listen(from: NodeName, to: NodeName, host: string, route: Route): Promise<number>;
  /** Applies a fault. Returns false if the proxy does not handle this kind. */
  apply(fault: Fault): boolean | Promise<boolean>;
  /** Heals a fault and returns its final counters. */
  undo(id: number): Counts | Promise<Counts>;
  /** Resets the connections between the ends of these links and returns their number. */
  disconnect(links: readonly Link[]): number | Promise<number>;
  /** Closes all listeners and connections from or to a node. */
  forget(node: NodeName): void;
  close(): void;
}
