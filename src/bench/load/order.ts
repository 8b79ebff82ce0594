/** What a generator of load is told, and what it tells. */
import type { Histogram } from '../../base/histogram.ts';
import type { Address } from '../../harness/cluster/testbed/network.ts';
import type { Mix } from '../mix.ts';

/** How a store is spoken to. */
export type Speech =
  /**
   * Of Redis: `primaryOnly`: no other server is asked. `copies`: so many replicas must have a write before it
   * counts (WAIT).
   */
  | { readonly type: 'resp'; readonly primaryOnly?: true; readonly copies?: number }
  /** `sync`: before each read, without which it may be old. */
  | { readonly type: 'zookeeper'; readonly sync: boolean }
  /** `serializable`: reads of the node's own copy, which may be old. */
  | { readonly type: 'etcd'; readonly serializable: boolean };

export interface LoadOrder {
  readonly speech: Speech;
  readonly mix: Mix;
  /** Where each of its connections goes. */
  readonly lines: readonly Address[];
  /** Where a connection goes whose node is lost: to the next one. */
  readonly nodes: readonly Address[];
  /** Open requests of a connection, at most. */
  readonly depth: number;
  /**
   * Open loop: so many requests a second fall due, or as they were recorded, whether answers come or not. Undefined: a
   * closed loop, in which an answer makes the next request due.
   */
  readonly rate: number | 'recorded' | undefined;
  /** Which of so many generators this is. */
  readonly share: number;
  readonly shares: number;
  /** `fill`: writes each key once, when told to go. Else clients ask for so many ms, then are measured for so many. */
  readonly work: 'fill' | { readonly warmMs: number; readonly measureMs: number };
}

export interface LoadReport {
  /** Answered within the measured time. */
  readonly answered: number;
  /** Refused, or lost with a connection. */
  readonly failed: number;
  /** The first error. */
  readonly error: string | undefined;
  /** Nanoseconds from when a request was due to its answer. */
  readonly latency: Pick<Histogram, 'counts' | 'count' | 'max'>;
  /** Answers by steps of `STEP_MS`. */
  readonly steps: Uint32Array;
  /** Share of the measured time in which it had work to do: 1 is its limit. */
  readonly busy: number;
}

/** Throughput over time is told by steps of so many ms. */
export const STEP_MS = 10;

export type ToGenerator =
  | { readonly type: 'order'; readonly order: LoadOrder }
  /** On the clock that all processes of a machine share (`process.hrtime`). */
  | { readonly type: 'go'; readonly atNs: bigint };

export type FromGenerator =
  | { readonly type: 'ready' }
  | { readonly type: 'report'; readonly report: LoadReport }
  | { readonly type: 'failed'; readonly message: string };
