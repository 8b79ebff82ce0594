/**
 * Finds the culprit: the operation that cannot be linearized and that the user should look at first. For every data
 * type, the history is linearizable until the culprit returns and is not linearizable afterwards.
 */
import { type Call, asIndeterminate, isDefinite } from '../calls.ts';
import type { Model } from '../checker.ts';
import { containsAdd } from '../columns.ts';
import { findCulprit } from './conflict.ts';
import {
  type StandaloneEvidence,
  type Evidence,
  sortByInvocation,
  culpritLast,
} from './evidence-parts.ts';
import { checkFrontier } from './frontier/check-frontier.ts';
import { modelTask } from './frontier/model-task.ts';
import { type KeyTask, MAX_RECHECK_OPERATIONS, checkKey } from './check-key.ts';
import { explainWindow } from './explain-conflict.ts';

/** The operation at fault is not recomputed for evidence with more operations than this limit. */
const MAX_EVIDENCE_OPERATIONS = 60;
/** The step limit for the search on each reduced history. */
const SEARCH_STEP_LIMIT = 20_000;

/**
 * Moves the operation that cannot be linearized to the end of the evidence, and restores the recorded outcomes of
 * operations that shrinking made optional.
 */
export function withCulprit(task: KeyTask, evidence: Evidence): Evidence {
  const { alone } = evidence;
  if (alone === undefined || alone.calls.length > MAX_EVIDENCE_OPERATIONS) return evidence;
  const culprit = lastFailure(alone.calls, alone.models);
  return culprit === undefined ? evidence : restoreOutcomes(task, evidence, alone, culprit);
}

function restoreOutcomes(
  { calls }: KeyTask,
  evidence: Evidence,
  { calls: shrunkCalls, rows, models, unweakened }: StandaloneEvidence,
  culprit: number,
): Evidence {
  let shownCalls = [...shrunkCalls];
  const recordedCalls = rows.map((row) => calls[row] as Call);
  const weakenedIndices = shrunkCalls.flatMap((call, i) =>
    !isDefinite(call) && isDefinite(recordedCalls[i] as Call) ? [i] : [],
  );
  // An operation is shown as completed only if the check still fails at the same operation as before. If the write that
  // explains its result is missing from the evidence, the check would fail at the restored operation instead.
  for (const indices of [weakenedIndices, ...weakenedIndices.map((i) => [i])]) {
    const restoredCalls = shownCalls.map((call, i) =>
      indices.includes(i) ? ((unweakened ?? recordedCalls)[i] as Call) : call,
    );
    if (lastFailure(restoredCalls, models) === culprit) shownCalls = restoredCalls;
  }
  const definiteRows = rows.filter((_, i) => isDefinite(shownCalls[i] as Call));
  const requiredRows = sortByInvocation([...evidence.strong, ...definiteRows]);
  return {
    ...evidence,
    strong: culpritLast(requiredRows, rows[culprit]),
    optional: evidence.optional.filter((row) => !requiredRows.includes(row)),
    ...(models.length > 1 && {
      why: explainWindow(recordedCalls.filter(isDefinite), recordedCalls[culprit] as Call),
      blamed: [rows[culprit] as number],
    }),
  };
}

/**
 * Returns the operation at whose return the search fails, taking the latest one over all initial states. Returns
 * undefined if some initial state may admit a linearization.
 */
function lastFailure(
  calls: readonly Call[],
  models: readonly Model<unknown>[],
): number | undefined {
  let last: number | undefined;
  for (const model of models) {
    // Disable the model's lookahead (`foresee`), which could make the search fail before the offending return.
    const withoutLookahead = Object.create(model, {
      foresee: { value: undefined },
    }) as Model<unknown>;
    const { result } = checkFrontier(modelTask(calls, withoutLookahead), {
      limits: { steps: SEARCH_STEP_LIMIT },
    });
    if (result.type !== 'invalid') return undefined;
    const culprit = findCulprit(calls, result.conflict);
    if (last === undefined || (calls[culprit] as Call).ret > (calls[last] as Call).ret)
      last = culprit;
  }
  return last;
}

/**
 * Returns the first of the given operations whose return makes the history non-linearizable. Returns undefined if there
 * is none, if the history was already non-linearizable before that return, or if it is too long to check again.
 */
export function culpritAmong(task: KeyTask, rows: readonly number[]): number | undefined {
  const { calls } = task;
  if (calls.length > MAX_RECHECK_OPERATIONS) return undefined;
  const returnTime = (row: number): number => (calls[row] as Call).ret;
  const isInvalidUntil = (end: number): boolean => {
    const prefix = calls
      .filter(({ call }) => call < end)
      .map((call) => (call.ret > end ? asIndeterminate(call) : call));
    return (
      checkKey({ ...task, calls: prefix, verdictOnly: true, hasAdd: containsAdd(prefix) }).result
        .type === 'invalid'
    );
  };
  const first = rows
    .toSorted((x, y) => returnTime(x) - returnTime(y))
    .find((row) => isInvalidUntil(returnTime(row)));
  return first === undefined || isInvalidUntil(returnTime(first) - 1) ? undefined : first;
}
