/** Finds a small counterexample for any data type by shrinking the history and checking it against the model. */
import { plural } from '../../base/format.ts';
import { type Call, isDefinite } from '../calls.ts';
import type { Model } from '../checker.ts';
import { builtInModel } from '../models/models.ts';
import type { Limits } from '../verdict.ts';
import { confirmInvalid, confirmUnreachable, countLockCalls } from './confirm.ts';
import type { SearchResult, Conflict } from './conflict.ts';
import { counterPositions } from './counter.ts';
import {
  type Evidence,
  standaloneEvidence,
  checkFromAllStates,
  windowsBefore,
} from './evidence-parts.ts';
import { describeCall, describeOutcome } from './explain-conflict.ts';
import { checkFrontier } from './frontier/check-frontier.ts';
import { modelTask } from './frontier/model-task.ts';
import { mayFollowStart, possibleInitialStates } from './initial-states.ts';
import { type KeyResult, type KeyTask, checkPositions } from './check-key.ts';
import { shrinkByModel, weakeningRules } from './shrink-by-model.ts';
import { shrink } from './shrink.ts';
import { translateRows } from './weaken.ts';

/** The step limit for the WGL search when it confirms a reduced history. */
const CONFIRM_STEPS = 20_000;

/**
 * Finds a small counterexample using only the sequential model. The algorithm that found the violation checks the
 * candidates during shrinking, and a different one confirms the result.
 */
export function evidenceFromModel(
  task: KeyTask,
  keyResult: KeyResult,
  conflict: Conflict,
): Evidence | undefined {
  const { calls, kind, model, initial } = task;
  const elements = Array.isArray(initial) ? initial : [];
  const limits = { steps: Math.max(5000, 4 * calls.length) };
  const modelCheck = kind === 'register' ? undefined : keyResult.modelCheck;
  const shrinkOptions = {
    kind,
    model,
    always: kind === 'multi-register' ? [] : elements,
    check: (candidate: readonly Call[]): SearchResult =>
      modelCheck?.check(candidate, limits) ?? checkByFrontier(candidate, model, limits),
  };
  const shrunk = shrinkByModel(calls, conflict, shrinkOptions);
  if (shrunk === undefined) return undefined;
  const usesTaskModel = kind === undefined || kind === 'register';
  const models = [usesTaskModel ? model : builtInModel(kind, [], initial)];
  const confirmed = confirmInvalid(shrunk.calls, models, keyResult.by === 'wgl', CONFIRM_STEPS);
  return standaloneEvidence(task, { ...shrunk, models }, confirmed);
}

/** Blames an operation alone if it is illegal in each of `states`, which are all that the key can reach. */
export function evidenceFromStates(
  { calls, model }: KeyTask,
  culprit: number,
  states: readonly unknown[],
): Evidence | undefined {
  const call = calls[culprit] as Call;
  if (!confirmUnreachable(calls, call, model, states)) return undefined;
  const why = `${describeCall(call)} ${describeOutcome(call)}, but that is incorrect in every state that the operations can produce, in any order.`;
  return { strong: [culprit], optional: [], why, blamed: [culprit], confirmed: true };
}

/**
 * Explains an excess acquire by counting. Any indeterminate release may have taken effect late, so evidence that stands
 * alone would have to list most of the history.
 */
export function evidenceFromLockCounts(
  { calls, kind }: KeyTask,
  culprit: number,
): Evidence | undefined {
  if (kind !== 'mutex' && kind !== 'reentrant') return undefined;
  const call = calls[culprit] as Call;
  const groups = Map.groupBy(calls, ({ invoke }) =>
    kind === 'mutex' ? '' : ` ${JSON.stringify(invoke.value)}`,
  );
  const counts: string[] = [];
  let holders = 0;
  for (const [client, group] of groups) {
    const { acquires, releases } = countLockCalls(group, call.ret);
    const holds = acquires.completed - releases.invoked;
    if (holds <= 0) continue;
    holders += kind === 'mutex' ? holds : 1;
    counts.push(
      `acquire${client} had succeeded ${plural(acquires.completed, 'time')} and release${client} at most ${plural(releases.invoked, 'time')}`,
    );
  }
  if (holders < 2) return undefined;
  const why = `${describeCall(call)} ${describeOutcome(call)}. By then, ${counts.join(', while ')}, so the lock had two holders.`;
  const previous = calls.findLastIndex(
    (other) => other.invoke.f === 'acquire' && isDefinite(other) && other.ret < call.ret,
  );
  return { strong: [previous, culprit], optional: [], why, blamed: [culprit], confirmed: true };
}

/**
 * Finds a window of the history that is not linearizable from any initial state, if there is one. `reachable` lists all
 * states of the key, if they are known.
 */
export function evidenceFromAnyState(
  task: KeyTask,
  culprit: number,
  reachable?: readonly unknown[],
): Evidence | undefined {
  const { calls, model, kind } = task;
  const isVersioned = kind === 'versioned' || kind === 'revised';
  const windows = Array.from(windowsBefore(calls, culprit), ({ whole, window, rows }) => {
    const isKept = isVersioned && !whole ? mayFollowStart(window) : () => true;
    return {
      whole,
      window: window.filter(isKept),
      rows: rows.filter((_, i) => isKept(window[i] as Call)),
    };
  });
  // An earlier start can make a window smaller, because it rules out more of the old indeterminate updates.
  for (const { whole, window, rows } of windows.sort((x, y) => x.rows.length - y.rows.length)) {
    const initialStates = whole ? [model.init] : (possibleInitialStates(kind, window) ?? reachable);
    if (initialStates === undefined) continue;
    // The versioned models look ahead, and must not draw on operations that the evidence omits.
    const modelsFor = (part: readonly Call[]): Model<unknown>[] => {
      const base = isVersioned ? builtInModel(kind, part, task.initial) : model;
      return initialStates.map((init) => ({ ...base, init }));
    };
    const models = modelsFor([]);
    const limits = { steps: 2000 + 20 * window.length };
    const check = (candidate: readonly Call[]): SearchResult =>
      checkFromAllStates(
        modelsFor(candidate),
        (startModel) =>
          checkAsCounter(candidate, startModel.init) ??
          checkByFrontier(candidate, startModel, limits),
      );
    const trials = Math.min(
      200,
      Math.ceil(MAX_WINDOW_OPERATIONS / (models.length * window.length)),
    );
    const shrunk = shrink(window, [...window.keys()], check, trials, weakeningRules(task));
    if (shrunk === undefined) continue;
    const confirmed = confirmInvalid(shrunk.calls, models, false, CONFIRM_STEPS);
    return standaloneEvidence(task, { ...translateRows(rows, shrunk), models }, confirmed);
  }
  return undefined;
}

/** The total number of operations that may be checked while shrinking a window, across all initial states. */
const MAX_WINDOW_OPERATIONS = 400_000;

/**
 * Checks a counter with the chain algorithm (`chain.ts`) instead of a search. Returns undefined if it does not apply.
 */
function checkAsCounter(calls: readonly Call[], start: unknown): SearchResult | undefined {
  if (typeof start !== 'number') return undefined;
  const { result } = checkPositions('matching', counterPositions(calls, start));
  return result.type === 'not-applicable' ? undefined : result;
}

function checkByFrontier(
  calls: readonly Call[],
  model: Model<unknown>,
  limits: Limits,
): SearchResult {
  return checkFrontier(modelTask(calls, model), { limits }).result;
}
