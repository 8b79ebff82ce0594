/**
 * Finds evidence for registers, in the form of weakened histories or short windows that are not linearizable from any
 * initial value.
 */
import type { Value } from '../../base/operation.ts';
import type { Call } from '../calls.ts';
import { type Columns, isInapplicable, registerColumns, containsAdd } from '../columns.ts';
import { builtInModel } from '../models/models.ts';
import { confirmReason } from './confirm.ts';
import { type SearchResult, notApplicable } from './conflict.ts';
import {
  type Evidence,
  standaloneEvidence,
  checkFromAllStates,
  windowsBefore,
} from './evidence-parts.ts';
import { checkFrontier } from './frontier/check-frontier.ts';
import { registerTask } from './frontier/register-task.ts';
import type { KeyTask } from './check-key.ts';
import { shrink } from './shrink.ts';
import { translateRows } from './weaken.ts';
import { checkWgl } from './wgl.ts';
import { checkZones } from './zones.ts';

/**
 * Checks a subset of a key's operations in columnar form. `hasAdd` means that the key has an add, so an absent value is
 * equivalent to 0.
 */
function checkAsColumns(
  calls: readonly Call[],
  initial: Value,
  hasAdd: boolean,
  check: (columns: Columns) => SearchResult,
): SearchResult {
  const columns = registerColumns(calls, initial, hasAdd);
  return isInapplicable(columns) ? notApplicable(columns.unsupported) : check(columns);
}

/** Returns a function that checks a subset of the key's operations with the zones algorithm. */
export function createZonesCheck({
  initial,
  calls,
  hasAdd = containsAdd(calls),
}: KeyTask): (subset: readonly Call[]) => SearchResult {
  return (subset) => checkAsColumns(subset, initial, hasAdd, (columns) => checkZones(columns));
}

/**
 * Shrinks a history by weakening it, or returns undefined if the violation cannot be reproduced. `first` lists the
 * operations to try first. `foundByWgl` means that the WGL search found the conflict and therefore cannot confirm it.
 */
export function evidenceFromShrinking(
  task: KeyTask,
  first: readonly number[],
  check: (calls: readonly Call[]) => SearchResult,
  { foundByWgl = false, trials = 400 } = {},
): Evidence | undefined {
  const { calls, model } = task;
  const shrunk = shrink(calls, first, check, trials);
  if (shrunk === undefined) return undefined;
  const models = [model];
  const confirmed = confirmReason(calls, shrunk, models, foundByWgl);
  return standaloneEvidence(task, { ...shrunk, models }, confirmed);
}

/** The total step budget for shrinking a history with a search. */
const SHRINK_STEPS = 8_000_000;

/** Shrinks the prefix of the history that ends at the offending return. */
export function evidenceFromPrefix(
  task: KeyTask,
  prefix: readonly number[],
  by: 'frontier' | 'wgl',
): Evidence | undefined {
  const { calls, model, initial } = task;
  const steps = Math.max(20_000, 3 * calls.length);
  const hasAdd = containsAdd(calls);
  const foundByWgl = by === 'wgl';
  const check = (candidate: readonly Call[]): SearchResult =>
    foundByWgl ? checkWgl(candidate, model, { steps }) : refute(candidate, initial, hasAdd, steps);
  const trials = Math.ceil(SHRINK_STEPS / steps);
  return evidenceFromShrinking(task, prefix, check, { foundByWgl, trials });
}

/** The step limit for searching a window of the history, and the maximum number of checks while shrinking it. */
const WINDOW_STEPS = 50_000;
const WINDOW_TRIALS = 200;

/** Finds a window of the history that is not linearizable from any initial value, if there is one. */
export function evidenceFromWindow(task: KeyTask, culprit: number): Evidence | undefined {
  const { calls, initial, model } = task;
  const hasAdd = containsAdd(calls);
  for (const { rows, window, whole } of windowsBefore(calls, culprit)) {
    const initialValues = whole ? [initial] : possibleInitialValues(window, initial);
    const check = (candidate: readonly Call[]): SearchResult =>
      checkFromAllStates(initialValues, (start) => refute(candidate, start, hasAdd, WINDOW_STEPS));
    if (check(window).type !== 'invalid') continue;
    const shrunk = shrink(window, [...window.keys()], check, WINDOW_TRIALS);
    if (shrunk === undefined) return undefined;
    const models = initialValues.map((start) =>
      start === initial ? model : builtInModel('register', window, start),
    );
    const confirmed = confirmReason(window, shrunk, models);
    return standaloneEvidence(task, { ...translateRows(rows, shrunk), models }, confirmed);
  }
  return undefined;
}

/** Returns the possible initial values of a window: every value that occurs in it, plus one that does not. */
function possibleInitialValues(window: readonly Call[], initial: Value): Value[] {
  const columns = registerColumns(window, initial);
  return isInapplicable(columns) ? [] : [...columns.values, [['any other']]];
}

/** Runs the frontier search only to prove that no linearization exists. */
function refute(
  calls: readonly Call[],
  initial: Value,
  hasAdd: boolean,
  steps: number,
): SearchResult {
  const options = { limits: { steps }, onlyInvalid: true };
  return checkAsColumns(
    calls,
    initial,
    hasAdd,
    (columns) => checkFrontier(registerTask(columns), options).result,
  );
}
