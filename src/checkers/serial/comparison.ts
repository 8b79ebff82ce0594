/** The result of the comparison with serial runs, as verdicts and `--json` report it. */
import type { Experiment, Trace } from '../steps/step-events.ts';
import type { Exemptions } from './serial-events.ts';

export interface Comparison {
  /** It is absent if the test does not say whether its actions must be atomic. */
  readonly atomic?: Exemptions;
  readonly actions: readonly string[];
  readonly subjects: readonly SubjectResult[];
  /** The confirmed differences. Those of state come first, and those that share a statement are adjacent. */
  readonly differences: readonly Difference[];
  readonly serialRuns: number;
  /** The paths whose values were not compared, or only in part. */
  readonly masked: readonly string[];
  /** The actions that write without changing the normalized state. */
  readonly blind: readonly string[];
  /** The server errors of races that are no differences. It is absent if there are none. */
  readonly notes?: readonly string[];
  /** The requirements that the comparison has not met, each of which makes a pass weak. */
  readonly unmet: readonly { readonly problem: string; readonly remedy: string }[];
}

/** The result of a pair of concurrent actions, or of a single action that faults interrupted. */
export interface SubjectResult {
  /** For example, `cancel + reject` or `interrupted upload`. */
  readonly name: string;
  readonly actions: readonly string[];
  readonly status: 'state' | 'outcome' | 'unconfirmed' | 'inconclusive' | 'untried' | 'serial';
  /** The number of its results that were compared with serial runs. */
  readonly compared: number;
  /** The reason why it is inconclusive, or the difference that is unconfirmed. */
  readonly why?: string;
  /** What the user can do if it is inconclusive. */
  readonly remedy?: string;
  /** The key of an execution that shows the status. */
  readonly key?: number;
}

export interface Difference {
  readonly subject: string;
  /** With `state`, no serial order leaves this state. With `outcome`, one does, but other calls succeed in it. */
  readonly kind: 'state' | 'outcome';
  readonly key: number;
  readonly schedule: Experiment;
  /** The paths at which the state differs from that of the nearest serial order. */
  readonly paths: readonly string[];
  readonly explanation: readonly string[];
  readonly replays: { readonly runs: number; readonly failures: number };
  /** The write at which an experiment caused it. Of several, it is the one that most differences share. */
  readonly statement?: string;
  readonly trace?: Trace;
}
