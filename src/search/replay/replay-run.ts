/**
 * Implements `hermes replay RUN`, which repeats a recorded run. A simulated run is reproduced exactly; a real one has
 * the same plan and seed but different timing.
 */
import { existsSync } from 'node:fs';
import { buildInfo } from '../../runner/setup/build-info.ts';
import { fuzzRun } from '../../runner/fuzz-run.ts';
import type { FuzzObserver, FuzzResult, FuzzRunOptions } from '../../runner/fuzz-types.ts';
import { readRunToRepeat } from '../../runner/run/results/read-run.ts';
import type { Results } from '../../runner/run/results/results.ts';
import { requireReplayable } from '../../extensions/restore-request.ts';
import { restoreSetup } from '../../extensions/extensions.ts';
import { locateFiles } from './locate-files.ts';

export interface ReplayRequest {
  /** The run to replay, as a path or any other reference that `hermes check` accepts. */
  readonly run: string | undefined;
  readonly store: string;
  /** The path of the target, if it has moved since the run. */
  readonly system: string | undefined;
  /** Confirms that faults may be injected into running pods. */
  readonly yes?: boolean | undefined;
  /** Receives the files and builds that the replay uses before it starts, because one of them may keep it from finishing. */
  readonly note?: ((line: string) => void) | undefined;
}

export interface ReplayResult {
  readonly result: FuzzResult;
  /** The directory of the original run. */
  readonly of: string;
  /** The recorded verdict, or null if the original run did not finish. */
  readonly before: boolean | 'unknown' | null;
  /** Whether a simulated run was reproduced exactly. It is null for a real run or if there is no hash to compare. */
  readonly same: boolean | null;
  /** Whether the run may have been recorded by another version, whose protocols or simulator may behave differently. */
  readonly otherVersion: boolean;
  readonly notes: readonly string[];
}

/**
 * Repeats a recorded run and compares the result with the original. Throws a `UserError` if the run or its target
 * cannot be loaded.
 */
export async function replayRun(
  request: ReplayRequest,
  options: Omit<FuzzRunOptions, 'plan' | 'store'>,
  observer: FuzzObserver,
): Promise<ReplayResult> {
  const { directory, plan: stored, results } = await readRunToRepeat(request.run, request.store);
  requireReplayable(stored, request.system);
  const { plan, notes } = await locateFiles(stored, request.system);
  for (const line of notes) request.note?.(line);
  const setup = await restoreSetup(plan, request.system, request.yes);
  const { store } = request;
  // The replay becomes the latest run, which `hermes diagram` draws by default.
  const trace = options.trace ?? (existsSync(directory.trace) && 'if possible');
  // The plan does not record `--stop-on-violation`, but the trace of a simulated run depends on it.
  const stopOnViolation = plan.sim !== undefined && results?.onlineViolation?.stopped === true;
  const runOptions = { ...options, store, plan, trace, stopOnViolation };
  const result = await fuzzRun(setup, plan.seed, runOptions, observer);
  // An exact run gets here only with another target, whose history is expected to differ.
  const recorded = plan.exact ? undefined : getCompleteHash(results);
  const replayedHash = getCompleteHash(result.results);
  const { version, commit } = await buildInfo();
  const isKnownOther = plan.version !== version || plan.commit !== commit;
  const same =
    recorded === undefined || replayedHash === undefined ? null : recorded === replayedHash;
  // Installed packages record no commit, and different builds of them can have the same version.
  const otherVersion = isKnownOther || (commit === '' && same === false);
  return {
    result,
    of: directory.dir,
    before: results?.valid ?? null,
    same,
    otherVersion,
    notes: isKnownOther
      ? [
          ...notes,
          `the run was recorded by version ${plan.version} (${plan.commit || 'no commit'}); this is ${version} (${commit || 'no commit'})`,
        ]
      : notes,
  };
}

/** Ctrl-C ends a run at an arbitrary event, so the hash of an interrupted run cannot be compared. */
function getCompleteHash(results: Results | undefined): string | undefined {
  return results?.interrupted ? undefined : results?.traceHash;
}

/** Formats the comparison with the original run, which is printed next to the verdict. */
export function formatReplay(replayed: ReplayResult): string {
  const { of, before, same, otherVersion, result, notes } = replayed;
  const comparison =
    same === true
      ? `✔ identical to ${of} (trace ${result.results.traceHash})`
      : same === false
        ? otherVersion
          ? `? differs from ${of}, which another version may have recorded`
          : `✘ differs from ${of}: the trace hashes do not match`
        : `  replay of    ${of}: ${before === null ? 'it had no verdict' : `it was ${before === true ? 'valid' : before === false ? 'invalid' : 'unknown'}`}`;
  return [comparison, ...notes.map((note) => `  note         ${note}`)].join('\n');
}
