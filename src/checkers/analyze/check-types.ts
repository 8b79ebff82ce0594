/** The input and result types of a file check. */
import type { CheckRequest } from '../check.ts';
import type { Verdict } from '../verdict.ts';
import type { History } from '../../history/event.ts';
import type { ColumnMap } from '../../history/import/importer.ts';
import type { Independent } from '../../history/independent.ts';
import type { Initials } from '../../history/initial-writes.ts';
import type { JepsenRun } from '../../history/jepsen-run.ts';
import type { TimeoutPolicy } from '../../history/timed-out.ts';

/** The answers to questions about a file, by the names that `--assume` uses. */
export type Assumptions = Readonly<Record<string, string>>;

export interface CheckJob {
  readonly path: string;
  /** The options of the check. They must not contain functions, because they are cloned into a worker thread. */
  readonly request: Omit<
    CheckRequest,
    'model' | 'customCheckers' | 'onProgress' | 'locateException'
  > & {
    /** Regular expressions that must not match any line of the node logs stored with the history. */
    readonly logPatterns?: readonly string[] | undefined;
  };
  /** The paths of custom checkers, which run in addition to the built-in ones. */
  readonly customCheckers?: readonly string[] | undefined;
  /** Whether to skip building a linearization and running the self-check. */
  readonly verdictOnly?: boolean | undefined;
  /**
   * Whether operation values are `[key value]` tuples. For external files, this is inferred from their shape by
   * default.
   */
  readonly independent?: Independent | undefined;
  /** The mapping from operation fields to the file's columns. */
  readonly map?: ColumnMap | undefined;
  readonly assumptions?: Assumptions | undefined;
  /** The initial values of individual keys. */
  readonly initials?: Initials | undefined;
  /** How to interpret an operation that failed with a timeout. By default, it counts as failed. */
  readonly timedOut?: TimeoutPolicy | undefined;
  /**
   * The name of a built-in model or the path of a custom one. Defaults to the model in the history's header, or else is
   * inferred from the operations.
   */
  readonly model?: string | undefined;
  /** What the other files of a Jepsen test directory say about the history. The flags take precedence. */
  readonly jepsenRun?: JepsenRun | undefined;
  /** The files that hold the clients of one run, if there are several. `path` is then the first. */
  readonly parts?: readonly string[] | undefined;
}

export interface OutcomeCounts {
  invoked: number;
  succeeded: number;
}

export interface CheckResult {
  readonly verdict: Verdict;
  /** The counts for the whole history. They are absent if the check was terminated. */
  readonly outcomes?: Readonly<OutcomeCounts>;
  readonly hasTransactions?: boolean;
  /** Notes on how the file was read and how the model was chosen. */
  readonly notes: readonly string[];
  /** A summary of how a file from another tool was understood. It is absent if the file has a hermes header. */
  readonly reading?: string | undefined;
  /** The answers that select the reading that the verdict shows, for callers that read the history again. */
  readonly answers?: Assumptions;
  /** If set, the verdict refers to the events as `orderClient` arranges them for this client. */
  readonly orderedClient?: number | string | undefined;
  /**
   * The reason why the history could not be checked in columnar form (the fast path). It is absent if the fast path was
   * used.
   */
  readonly declined?: string;
  /** The part of the history that the report shows. */
  readonly shown: History;
}
