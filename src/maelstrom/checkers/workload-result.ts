/** The result of a workload's checker. */
import type { Anomaly } from '../../checkers/verdict.ts';
import type { Body } from '../../cluster/wire/node-protocol/message.ts';
import type { HistoryEvent } from '../../history/event.ts';

export interface WorkloadResult {
  /** The workload's section of Maelstrom's `results.edn`. */
  readonly results: Readonly<Record<string, unknown>> & { readonly 'valid?': boolean | 'unknown' };
  /** The problems found, most informative first. */
  readonly problems: readonly Problem[];
  /** Notes for the user that do not affect the verdict. */
  readonly remarks?: readonly string[];
  /** The anomalies for which the reports draw a diagram. */
  readonly evidence?: readonly Evidence[];
  /** Additional files that Maelstrom writes next to the results, by name. */
  readonly documents?: Readonly<Record<string, unknown>>;
}

/** An anomaly reported by one of hermes's checkers, with the history in which it was found. */
export interface Evidence {
  readonly anomaly: Anomaly;
  readonly events: readonly HistoryEvent[];
}

export interface Problem {
  /** The type of problem, which a shrunk test must reproduce. */
  readonly kind: string;
  readonly why: string;
  /** The history indices of the invocations that are involved in the problem, in order. */
  readonly operations: readonly number[];
  /**
   * Selects the inter-node messages that concern the problem. By default only the operations' own messages are shown.
   */
  readonly about?: (body: Body) => boolean;
}
