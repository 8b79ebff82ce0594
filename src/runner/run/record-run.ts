/** Runs a plan on a started system, and writes its history and its node events. */
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { raceAbort } from '../../base/aborted.ts';
import { redactCommand } from '../../base/secrets.ts';
import { OnlineChecker } from '../../checkers/online/online-checker.ts';
import { openWriter } from '../../history/batch-writer.ts';
import type { History } from '../../history/event.ts';
import { formatRecording, openRecorder, type RecorderOptions } from '../../history/recorder.ts';
import { redactEvent, redactHistory } from '../../history/redact-history.ts';
import type { RunDirectory } from '../../history/store.ts';
import type { Plan } from '../plan/plan.ts';
import { BestEffort } from './best-effort.ts';
import { buildHeader } from '../plan/history-header.ts';
import type { LogWatcher } from './logs/log-times.ts';
import type { LoopDelay } from './results/results.ts';
import { acceptCrash } from './verdict/review-logs.ts';
import { RunClock } from './run-clock.ts';
import type { OnlineViolation, Progress, RunRecord } from './run-record.ts';
import { Runner, type RunnerOptions } from './runner.ts';
import type { StopSignals } from './stop-signals.ts';
import { writeAtomically } from '../../history/write-atomically.ts';
import type { PlanContext } from '../plan/plan-context.ts';
import type { OpenRun } from './run-extension.ts';

/** Callbacks that report the progress of a recording. */
export interface RecordingObserver {
  /** Called when a set-up step starts. */
  onPhase?(phase: string, detail?: string): void;
  /** Called if the current set-up step could not confirm what it checks. */
  onUnconfirmed?(): void;
  /** Called just before the first operation, with a function that returns the current progress. */
  onRunning?(look: () => Progress): void;
  /** Called when the online check finds a violation, which makes the run invalid. */
  onViolation?(seen: OnlineViolation): void;
  /** Called with a finding that the user should see before the run ends. */
  onAnnouncement?(lines: readonly string[]): void;
}

export interface RunToRecord extends Pick<RecorderOptions, 'beforeEvent'> {
  readonly setup: { readonly context: PlanContext; readonly isolatesRuns: boolean };
  readonly plan: Plan;
  readonly warnings: readonly string[];
  readonly directory: RunDirectory;
  readonly options: StopSignals &
    Pick<RunnerOptions, 'stopOnViolation' | 'earlierSteps'> & {
      readonly knownSignatures?: readonly string[] | undefined;
      readonly shared?: Pick<RunnerOptions, 'createNemesis'>;
    };
  readonly observer: RecordingObserver;
  readonly logWatcher: LogWatcher | undefined;
  /** Leaves out the online check and the measurement of delays where possible. */
  readonly savesCpu?: boolean;
}

export interface Recording {
  readonly runRecord: RunRecord;
  readonly history: History;
  /** The history with its secrets, if `history` masks them. It must never be printed or stored. */
  readonly unmasked?: History;
  readonly loopDelay: LoopDelay;
  /** The monotonic time at which the run started, in microseconds. */
  readonly beganUs: number;
  /** Whether the whole history reached the disk. */
  readonly complete: boolean;
  readonly attempts: BestEffort;
  /** A hash that is equal for identical runs, if the run is deterministic. */
  readonly traceHash: string | undefined;
}

export async function recordRun(
  { system, extensions }: OpenRun,
  run: RunToRecord,
): Promise<Recording> {
  const { plan, directory, options, observer, setup } = run;
  const clock = new RunClock(system);
  // A simulated system has seen nothing of the outside.
  const hasUserData = plan.sim === undefined;
  const recorder = await openRecorder({
    path: directory.history,
    header: buildHeader(plan, setup.context.workload, setup.context.extensions),
    nowNs: () => clock.nowNs(),
    toStored: hasUserData ? redactEvent : undefined,
    beforeEvent: run.beforeEvent,
    onError: () => runner.interrupt(),
  });
  const events = await openWriter(directory.events);
  const { workload } = setup.context;
  const { knownSignatures: known = [] } = options;
  const runner = new Runner({
    plan,
    system,
    workload,
    extensions,
    clock,
    recorder,
    onlineChecker:
      run.savesCpu && !options.stopOnViolation
        ? undefined
        : new OnlineChecker(recorder.history.header),
    warnings: run.warnings,
    independentKeys: setup.context.subject.independentKeys,
    stopOnViolation: options.stopOnViolation,
    earlierSteps: options.earlierSteps,
    acceptCrash: known.length === 0 ? undefined : (exits) => acceptCrash(run, known, exits),
    createNemesis: options.shared?.createNemesis,
    sample: (line) => events.push(line),
    onProgress: (look) => {
      run.logWatcher?.begin();
      observer.onRunning?.(look);
    },
    onUnconfirmed: () => observer.onUnconfirmed?.(),
    onAnnouncement: (lines) => observer.onAnnouncement?.(lines.map(redactCommand)),
    onViolation: (seen) => observer.onViolation?.(seen),
  });
  const delay = monitorEventLoopDelay({ resolution: 5 });
  // There is no event loop delay in virtual time.
  if (!run.savesCpu && plan.sim === undefined) delay.enable();
  if (plan.initialCheck !== undefined) observer.onPhase?.('initial check of the client');
  const attempts = new BestEffort();
  const removeAbortListener = onAbort(options, runner);
  const mask = (): History => (hasUserData ? redactHistory(recorder.history) : recorder.history);
  let history: History | undefined;
  try {
    const runRecord = await raceAbort(runner.run(), options.abort);
    const beganUs = Number(process.hrtime.bigint() / 1000n) - Math.round(clock.nowNs() / 1000);
    const complete = await attempts.succeeds('writing the history', () => recorder.close());
    await attempts.try('writing the node events', () => events.close());
    history = mask();
    return {
      runRecord,
      history,
      ...(history !== recorder.history && { unmasked: recorder.history }),
      traceHash: system.traceHash,
      loopDelay: summarizeDelay(delay),
      beganUs,
      complete,
      attempts,
    };
  } finally {
    removeAbortListener();
    delay.disable();
    await Promise.allSettled([recorder.close(), events.close()]);
    // A value may have been recognized as a secret only after earlier events with it were written.
    const masked = history ?? mask();
    if (masked !== recorder.history)
      await attempts.try('masking secrets in the history', () =>
        writeAtomically(directory.history, formatRecording(masked)),
      );
  }
}

function onAbort({ interrupt, completesChecks }: StopSignals, runner: Runner): () => void {
  const stop = (): void => runner.interrupt(completesChecks);
  if (interrupt.aborted) stop();
  interrupt.addEventListener('abort', stop, { once: true });
  return () => interrupt.removeEventListener('abort', stop);
}

/**
 * Summarizes the event loop delay. The monitor samples every 5 ms, so that interval is subtracted from each
 * measurement.
 */
function summarizeDelay(delay: { percentile(p: number): number; readonly max: number }): LoopDelay {
  const ms = (ns: number): number => Math.max(0, Math.round(ns / 1e4 - 500) / 100);
  return { p50Ms: ms(delay.percentile(50)), p99Ms: ms(delay.percentile(99)), maxMs: ms(delay.max) };
}
