/** The input from which a report is rendered. */
import type { CheckSettings } from '../../checkers/walk-anomaly.ts';
import type { History } from '../../history/event.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { LogExcerpt } from '../../runner/run/logs/log-excerpt.ts';
import type { Results } from '../../runner/run/results/results.ts';
import type { VerdictDocument } from '../../checkers/analyze/verdict-document.ts';
import type { Sample } from '../charts/run-series.ts';
import type { RunFile } from './run-links.ts';

export interface ReportInput {
  /** The name of the run directory or the history file. */
  readonly name: string;
  readonly history: Pick<History, 'header' | 'events' | 'nemesis' | 'observer'>;
  /** Whether `history` holds only the operations cited by the verdict, because the full history is too large. */
  readonly evidenceOnly?: boolean;
  /** The lines of `events.jsonl`, excluding state samples. It is empty for a standalone history. */
  readonly samples: readonly Sample[];
  readonly verdict: VerdictDocument & { readonly succeeded?: number };
  /** The checker settings, if they differ from the history's header. */
  readonly checkSettings?: CheckSettings | undefined;
  /** The files that exist in the run directory (`there`), and the file of the page being rendered (`here`). */
  readonly links?: { readonly there: readonly string[]; readonly here: RunFile } | undefined;
  /** The run's results. They are missing for an unfinished run or a standalone history. */
  readonly results?: Results | undefined;
  readonly plan?: Plan | undefined;
  /** The nodes' logs around the anomaly, or around the end of a run whose verdict is unknown. */
  readonly logs?: LogExcerpt | undefined;
  /** The command that repeats the check or the run. */
  readonly again: string;
  /** The notes from reading and checking the history. */
  readonly notes?: readonly string[];
}
