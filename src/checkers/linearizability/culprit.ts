/**
 * Finds the culprit: the operation that cannot be linearized and that the user should look at first. For every data
 * type, the history is linearizable until the culprit returns and is not linearizable afterwards.
 */
import { type Call, asIndeterminate, isDefinite } from '../calls.ts';
import type { Model } from '../checker.ts';
import { findCulprit } from './conflict.ts';
import {
  type StandaloneEvidence,
  type Evidence,
  sortByInvocation,
  culpritLast,
} from './evidence-parts.ts';
import { checkFrontier } from './frontier/check-frontier.ts';
import { modelTask } from './frontier/model-task.ts';
import { type KeyTask, checkKey } from './check-key.ts';
import { explainConflict, explainWindow } from './explain-conflict.ts';

/** Evidence with more operations than this is left unchanged. */
const MAX_EVIDENCE_OPERATIONS = 60;
/** The step limit for the search on each reduced history. */
const STEPS = 20_000;
/** Prefixes are not rechecked for keys with more operations than this. */
const MAX_RECHECK_OPERATIONS = 50_000;

/** Moves the culprit to the end of the evidence, and stops marking completed operations as optional. */
export function withCulprit(task: KeyTask, evidence: Evidence): Evidence {
  const { alone } = evidence;
  if (alone === undefined || alone.calls.length > MAX_EVIDENCE_OPERATIONS) return evidence;
  const at = lastFailure(alone.calls, alone.models);
  return at === undefined ? evidence : restoreOutcomes(task, evidence, alone, at);
}

function restoreOutcomes(
  { calls }: KeyTask,
  evidence: Evidence,
  { calls: small, rows, models, conflict }: StandaloneEvidence,
  at: number,
): Evidence {
  let shown = [...small];
  const known = rows.map((row) => calls[row] as Call);
  const weak = small.flatMap((call, i) =>
    !isDefinite(call) && isDefinite(known[i] as Call) ? [i] : [],
  );
  // An operation is shown as completed only if the check still fails at the same operation. If its own cause is
  // missing from the evidence, the check would fail at it instead.
  for (const some of [weak, ...weak.map((i) => [i])]) {
    const more = shown.map((call, i) => (some.includes(i) ? (known[i] as Call) : call));
    if (lastFailure(more, models) === at) shown = more;
  }
  const happened = rows.filter((_, i) => isDefinite(shown[i] as Call));
  const strong = sortByInvocation([...evidence.strong, ...happened]);
  return {
    ...evidence,
    strong: culpritLast(strong, rows[at]),
    optional: evidence.optional.filter((row) => !strong.includes(row)),
    why:
      conflict.kind === 'exhausted'
        ? explainCulprit(known, at, models.length > 1, calls)
        : evidence.why,
  };
}

function explainCulprit(
  known: readonly Call[],
  at: number,
  anyStart: boolean,
  calls: readonly Call[],
): string {
  return anyStart
    ? explainWindow(known.filter(isDefinite), known[at] as Call)
    : explainConflict(known, { kind: 'exhausted', op: at }, calls);
}

/**
 * Returns the return that no linearization can pass from any initial state, or undefined if some initial state may
 * admit a linearization.
 */
function lastFailure(
  calls: readonly Call[],
  models: readonly Model<unknown>[],
): number | undefined {
  let last: number | undefined;
  for (const model of models) {
    // With `foresee`, the search could fail earlier than the offending return.
    const withoutLookahead = Object.create(model, {
      foresee: { value: undefined },
    }) as Model<unknown>;
    const { result } = checkFrontier(modelTask(calls, withoutLookahead), {
      limits: { steps: STEPS },
    });
    if (result.type !== 'invalid') return undefined;
    const at = findCulprit(calls, result.conflict);
    if (last === undefined || (calls[at] as Call).ret > (calls[last] as Call).ret) last = at;
  }
  return last;
}

/**
 * Finds the culprit among operations that are invalid only in combination with others. It is the first one whose return
 * makes the prefix non-linearizable. Returns undefined if the prefix was already non-linearizable.
 */
export function culpritAmong(task: KeyTask, rows: readonly number[]): number | undefined {
  const { calls } = task;
  if (calls.length > MAX_RECHECK_OPERATIONS) return undefined;
  const ret = (row: number): number => (calls[row] as Call).ret;
  const isInvalidUntil = (end: number): boolean => {
    const until = calls
      .filter(({ call }) => call < end)
      .map((call) => (call.ret > end ? asIndeterminate(call) : call));
    return checkKey({ ...task, calls: until, verdictOnly: true }).result.type === 'invalid';
  };
  const first = rows.toSorted((x, y) => ret(x) - ret(y)).find((row) => isInvalidUntil(ret(row)));
  return first === undefined || isInvalidUntil(ret(first) - 1) ? undefined : first;
}
