/** Checks the history of a run that has just ended. */
import { isDeepStrictEqual } from 'node:util';
import { runInNewContext } from 'node:vm';
import { locateException } from '../../../base/modules/user-exception.ts';
import { redactValue } from '../../../base/secrets.ts';
import {
  type CheckLimits,
  checkFile,
  MEMORY_MB,
} from '../../../checkers/analyze/check-in-worker.ts';
import { hasCustomChecks } from '../../../checkers/check-names.ts';
import { checkHistory } from '../../../checkers/check.ts';
import { getCustomChecks } from '../../../checkers/custom-checks.ts';
import { unknownVerdict } from '../../../checkers/undecided.ts';
import type { Anomaly, Limits, Verdict } from '../../../checkers/verdict.ts';
import type { History } from '../../../history/event.ts';
import { formatRecording } from '../../../history/recorder.ts';
import { writeAtomically } from '../../../history/write-atomically.ts';
import type { Workload } from '../../clients/workload.ts';
import type { Recording, RunToRecord } from '../record-run.ts';

interface RunToCheck extends Pick<RunToRecord, 'setup' | 'directory'> {
  readonly options: {
    readonly check: CheckLimits;
    readonly shared?: { readonly checkFile: typeof checkFile };
  };
}

/** The limits for an in-process check, which has no worker that could be terminated. */
const IN_MEMORY: Limits = { steps: 5_000_000 };

/** Returns the part of a verdict that masking must not change. */
function summarizeVerdict(verdict: Verdict): Verdict['valid'] | Set<string> {
  if (verdict.valid !== false) return verdict.valid;
  return new Set(verdict.anomalies.map(({ type }) => type));
}

/**
 * Prefers the verdict on the masked history, because evidence may truncate a secret beyond recognition. Masks preserve only
 * equality, so a check that looks inside a value may need the real one. The stored history then says so.
 */
export async function checkRecording(recording: Recording, run: RunToCheck): Promise<Verdict> {
  const { history, unmasked, attempts } = recording;
  const verdict = await checkStored(recording, run);
  // The assertions of a test have already seen the real values, and its serial runs are compared by equality.
  const isObserved = history.observer !== undefined && !hasCustomChecks(history.header);
  if (unmasked === undefined || isObserved) return verdict;
  const real = checkInThisThread(unmasked, run.setup.context.workload, run.options.check);
  if (isDeepStrictEqual(summarizeVerdict(real), summarizeVerdict(verdict))) return verdict;
  const marked = { ...history, header: { ...history.header, dependsOnSecrets: true } };
  await attempts.try('marking the history', () =>
    writeAtomically(run.directory.history, formatRecording(marked)),
  );
  return redactVerdict(real);
}

/** Checks the history on disk, or the one in memory if the file is incomplete or the workload has its own checks. */
async function checkStored(
  { history, complete, attempts }: Recording,
  { setup, directory, options }: RunToCheck,
): Promise<Verdict> {
  if (hasCustomChecks(history.header))
    return checkInThisThread(history, setup.context.workload, options.check);
  const result = complete
    ? await attempts.try('reading the history back', () =>
        (options.shared?.checkFile ?? checkFile)(
          { path: directory.history, request: {} },
          options.check,
        ),
      )
    : undefined;
  return result?.verdict ?? checkHistory(history, { limits: IN_MEMORY });
}

function redactVerdict(verdict: Verdict): Verdict {
  if (verdict.valid === true) return verdict;
  if (verdict.valid === 'unknown') return redactReason(verdict);
  return { ...verdict, anomalies: verdict.anomalies.map(redactReason) };
}

function redactReason<T extends Pick<Anomaly, 'why' | 'detail'>>(reason: T): T {
  const { why, detail } = reason;
  return { ...reason, ...redactValue({ why, ...(detail && { detail }) }) };
}

/**
 * Functions cannot be sent to a worker. `node:vm` serves only to terminate a check that exceeds its time limit or is
 * interrupted, because no timer or signal handler runs until the check returns.
 */
function checkInThisThread(
  history: History,
  workload: Workload,
  { timeLimitS, memoryMb = MEMORY_MB }: CheckLimits,
): Verdict {
  const limits = { bytes: (memoryMb * 2 ** 20) / 2 };
  const request = { ...getCustomChecks(workload), limits, locateException };
  const startTime = performance.now();
  try {
    const verdict = runInNewContext(
      'check()',
      { check: () => checkHistory(history, request) },
      { timeout: timeLimitS && Math.ceil(timeLimitS * 1000), breakOnSigint: true },
    ) as Verdict;
    return { ...verdict, checkMs: performance.now() - startTime };
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ERR_SCRIPT_EXECUTION_TIMEOUT')
      return unknownVerdict(
        'time',
        `The check exceeded its time limit of ${timeLimitS} s. Raise --check-time-limit, or look for an endless loop in your checker or model.`,
      );
    if (code !== 'ERR_SCRIPT_EXECUTION_INTERRUPTED') throw error;
    // The command must also see the signal, so that it starts no further run.
    process.kill(process.pid, 'SIGINT');
    return unknownVerdict('time', 'The check was interrupted.');
  }
}
