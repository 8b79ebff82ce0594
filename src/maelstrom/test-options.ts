/**
 * The options of a test, with all defaults applied. The same options and seed produce the same requests and partitions.
 */
import type { Latency } from './network/network.ts';
import type { WorkloadOptions } from './workloads/workload.ts';

export const NEMESES = ['partition', 'kill', 'pause'] as const;
export type NemesisKind = (typeof NEMESES)[number];

export interface TestOptions extends Omit<WorkloadOptions, 'topology' | 'latencyMs'> {
  readonly workload: string;
  /** The node program and its arguments. */
  readonly bin: string;
  readonly args: readonly string[];
  readonly timeLimitS: number;
  /** The total requests per second. At 0, only the final reads are made. */
  readonly rate: number;
  readonly nemesis: readonly NemesisKind[];
  readonly nemesisIntervalS: number;
  readonly latency: Latency;
  /** The minimum fraction of requests that must succeed, if there is one. */
  readonly availability: number | undefined;
  readonly topology: string;
  readonly seed: string;
}
