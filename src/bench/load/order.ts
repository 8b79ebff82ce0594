/** The messages between the benchmark and a load generator. */
import type { Histogram } from '../../base/histogram.ts';
import type { Address } from '../../cluster/driver.ts';
import type { Mix } from '../mix.ts';

/** The wire protocol of a store. */
export type WireProtocol =
  /**
   * The Redis protocol, RESP. With `primaryOnly`, requests go only to the Redis primary. `copies` is the number of
   * replicas that WAIT requires for each write. With `unordered`, the built-in store executes the requests of a
   * connection in any order, as if each came from its own session.
   */
  | {
      readonly type: 'resp';
      readonly primaryOnly?: true;
      readonly copies?: number;
      readonly unordered?: true;
    }
  /** ZooKeeper's protocol. With `sync`, each read is preceded by a sync, without which it may be stale. */
  | { readonly type: 'zookeeper'; readonly sync: boolean }
  /** etcd's gRPC protocol. With `serializable`, reads are served from the node's local copy and may be stale. */
  | { readonly type: 'etcd'; readonly serializable: boolean };

export interface LoadOrder {
  readonly wireProtocol: WireProtocol;
  readonly mix: Mix;
  /** The address for each connection. */
  readonly lines: readonly Address[];
  /** The nodes that a client tries, in round-robin order, after losing its connection. */
  readonly nodes: readonly Address[];
  /** The maximum number of requests in flight per connection. */
  readonly depth: number;
  /**
   * The open-loop rate in requests per second, or `recorded` to follow the trace's timestamps. If undefined, the loop
   * is closed: each response triggers the next request.
   */
  readonly rate: number | 'recorded' | undefined;
  /** The index of this generator and the number of generators. */
  readonly share: number;
  readonly shares: number;
  /** Either `fill`, which writes each key once, or the warm-up and measurement durations. */
  readonly work: 'fill' | { readonly warmMs: number; readonly measureMs: number };
}

export interface LoadReport {
  /** The number of responses in the measurement period. */
  readonly responses: number;
  /** The number of requests that were rejected or lost with a connection. */
  readonly failed: number;
  /** The error of the first failed request, if any. */
  readonly error: string | undefined;
  /** The latencies from scheduled time to response, in ns, for each of `REQUEST_KINDS`. */
  readonly latencies: readonly Pick<Histogram, 'counts' | 'count' | 'max'>[];
  /** The number of responses in each interval of `STEP_MS`. */
  readonly steps: Uint32Array;
  /** The generator's event-loop utilization, from 0 to 1. */
  readonly busy: number;
}

/** The length of the intervals in which throughput over time is reported, in ms. */
export const STEP_MS = 10;

export type ToGenerator =
  | { readonly type: 'order'; readonly order: LoadOrder }
  /** Starts the run at a time on `process.hrtime`, which all processes on a machine share. */
  | { readonly type: 'go'; readonly atNs: bigint };

export type FromGenerator =
  | { readonly type: 'ready' }
  | { readonly type: 'report'; readonly report: LoadReport }
  | { readonly type: 'failed'; readonly message: string };
