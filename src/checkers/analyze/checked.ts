/** What a check is asked, and what it answers. */
import type { CheckRequest } from '../check.ts';
import type { Verdict } from '../verdict.ts';
import type { History } from '../../history/event.ts';
import type { ColumnMap } from '../../history/formats/fields.ts';
import type { Independent } from '../../history/independent.ts';
import type { Initials } from '../../history/initial-writes.ts';
import type { TimedOut } from '../../history/timed-out.ts';

export interface CheckJob {
  readonly path: string;
  /** Without functions: it is copied to the worker. */
  readonly request: Omit<CheckRequest, 'model' | 'onProgress'> & {
    /** Regular expressions. No line in the nodes' logs beside the history may match one. */
    readonly logPatterns?: readonly string[] | undefined;
  };
  /** Paths of users' checkers; they judge beside the built-in checks. */
  readonly ownCheckers?: readonly string[] | undefined;
  /** Neither the linearization nor planted violations are asked for. */
  readonly verdictOnly?: boolean | undefined;
  /** Are keys in the values of the operations (`[key value]`)? Default: by their shape, in foreign files. */
  readonly independent?: Independent | undefined;
  /** The file is a table: which column is what. */
  readonly map?: ColumnMap | undefined;
  /** Keys that begin with values of their own. */
  readonly initials?: Initials | undefined;
  /** What a failure by time-out says. Default: that it failed. */
  readonly timedOut?: TimedOut | undefined;
  /** A built-in model, or the path of a file with one. Default: the history's, else by its operations. */
  readonly model?: string | undefined;
}

export interface Checked {
  readonly verdict: Verdict;
  /** Notes on how the file was read and how the model was chosen. */
  readonly notes: readonly string[];
  /** That of a queue, which took a search to choose: whoever reads the history again names it. */
  readonly queueModel?: string | undefined;
  /** The part of the history that a report of the verdict shows. */
  readonly shown: History;
}
