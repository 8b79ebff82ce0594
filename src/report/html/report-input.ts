/** The content of a page. */
import type { Judgement } from '../../checkers/walk-anomaly.ts';
import type { History } from '../../history/event.ts';
import type { Plan } from '../../harness/plan/plan.ts';
import type { Results } from '../../harness/runner/results.ts';
import type { VerdictDocument } from '../../checkers/analyze/verdict-document.ts';
import type { Sample } from '../charts/run-series.ts';
import type { RunFile } from './run-links.ts';

export interface ReportInput {
  /** Name of the run's folder, or of the file. */
  readonly name: string;
  readonly history: Pick<History, 'header' | 'events' | 'nemesis'>;
  /** True: the history is large, and `history` has only the operations that the verdict names. */
  readonly evidenceOnly?: boolean;
  /** Lines of `events.jsonl`, without the samples of state; none for a history by itself. */
  readonly samples: readonly Sample[];
  readonly verdict: VerdictDocument;
  /** How the history was judged, where that is not what its header says. */
  readonly judgement?: Judgement | undefined;
  /** The other files of the run, and which of them this page is. */
  readonly links?: { readonly there: readonly string[]; readonly here: RunFile } | undefined;
  /** The results of the run; absent: it did not come to its end, or there is only a history. */
  readonly results?: Results | undefined;
  readonly plan?: Plan | undefined;
  /** The command that judges the history again, or repeats the run. */
  readonly again: string;
  /** Notes of reading and judging. */
  readonly notes?: readonly string[];
}
