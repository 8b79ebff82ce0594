/** Records the events of a suite. Those that precede the start of the run are kept until then. */
import type { SuiteEvents } from '../../checkers/suite/suite-events.ts';
import type { RunControls } from '../../runner/run/run-extension.ts';

export class SuiteLog {
  /** Whether a command has failed or an assertion was violated. */
  hasFailure = false;
  #run: Pick<RunControls, 'recorder' | 'nowNs' | 'reportViolation'> | undefined;
  #isClosed = false;
  readonly #early: [f: string, value: object][] = [];

  open(run: Pick<RunControls, 'recorder' | 'nowNs' | 'reportViolation'>): void {
    this.#run = run;
    for (const [f, value] of this.#early) run.recorder.observe(f, { ...value, timeNs: 0 });
    if (this.hasFailure) run.reportViolation();
  }

  close(): void {
    this.#isClosed = true;
  }

  nowNs(): number {
    return this.#run?.nowNs() ?? 0;
  }

  record<F extends keyof SuiteEvents>(f: F, value: SuiteEvents[F]): void {
    if (this.#isClosed) return;
    if (this.#run === undefined) this.#early.push([f, value]);
    else this.#run.recorder.observe(f, value);
    if (!('outcome' in value) || (value.outcome !== 'failed' && value.outcome !== 'violated'))
      return;
    this.hasFailure = true;
    this.#run?.reportViolation();
  }
}
