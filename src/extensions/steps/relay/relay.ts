/** The interface of the mechanisms that lead an application's connections through hermes. */
import type { Duplex } from 'node:stream';
import type { PreparedCluster } from '../../../cluster/runtime.ts';
import type { Target } from '../../../cluster/target.ts';
import type { Route } from './link.ts';

export interface Relay {
  /** Why it relays nothing, if that is not for lack of a dependency. It may change until the start has been reviewed. */
  readonly obstacle?: string | undefined;
  wrapTarget?(target: Target): Target;
  /** Called before the services start. Returns whether there is anything to relay, or throws why that is impossible. */
  open(cluster: PreparedCluster): Promise<boolean>;
  /** Called after the preflight, or when the start has failed. The relay may then have the system started again. */
  reviewStart?(hasFailed: boolean): Promise<void>;
  /** Describes what it has changed without the test asking for it. */
  listNotes?(): string[];
  listBypasses?(): Bypass[];
  /** Stops accepting connections. */
  close(): void;
}

/** A dependency that a service has used without the relay. Both members are clauses. */
export interface Bypass {
  readonly problem: string;
  readonly remedy: string;
}

export type RelayFactory = (options: RelayOptions) => Relay;

export interface RelayOptions {
  /** The services whose connections are relayed. */
  readonly services: readonly string[];
  /** If `findOwner` is given, the route's `from` is only a guess, and that slow function returns the real one. */
  onConnection(route: Route, client: Duplex, server: Duplex, findOwner?: () => string): void;
  /** Called if the relay fails, which cuts the application off from its dependencies. */
  onLost(reason: string): void;
}
