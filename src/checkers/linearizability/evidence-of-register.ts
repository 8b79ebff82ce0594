/**
 * Finds evidence for registers, in the form of weakened histories or short windows that are not linearizable from any
 * initial value.
 */
import type { Value } from '../../base/operation.ts';
import type { Call } from '../calls.ts';
import { type Columns, isUnfit, registerColumns, seesAdd } from '../columns.ts';
import { builtInModel } from '../models/models.ts';
import { confirmReason } from './confirm.ts';
import { type Answer, notApplicable } from './conflict.ts';
import { type Evidence, evidenceAlone, judgeFromAll, stretchesBefore } from './evidence-parts.ts';
import { judgeFrontier } from './frontier/judge.ts';
import { registerTask } from './frontier/register-task.ts';
import type { KeyQuestion } from './judge-key.ts';
import { shrink } from './shrink.ts';
import { inRowsOf } from './weaken.ts';
import { judgeWgl } from './wgl.ts';
import { judgeZones } from './zones.ts';

/**
 * Checks a subset of a key's operations in columnar form. `hasAdd` means that the key has an add, so an absent value is
 * equivalent to 0.
 */
function byColumns(
  calls: readonly Call[],
  initial: Value,
  sees: boolean,
  judge: (columns: Columns) => Answer,
): Answer {
  const columns = registerColumns(calls, initial, sees);
  return isUnfit(columns) ? notApplicable(columns.unfit) : judge(columns);
}

export function zones(calls: readonly Call[], { initial, calls: all }: KeyQuestion): Answer {
  return byColumns(calls, initial, seesAdd(all), (columns) => judgeZones(columns));
}

/**
 * Shrinks a history by weakening it, or returns undefined if the violation cannot be reproduced. `first` lists the rows
 * to try first. `searched` means that the WGL search found the conflict and therefore cannot confirm it.
 */
export function fromShrinking(
  question: KeyQuestion,
  first: readonly number[],
  judge: (calls: readonly Call[]) => Answer,
  { searched = false, trials = 400 } = {},
): Evidence | undefined {
  const { calls, model } = question;
  const small = shrink(calls, first, judge, trials);
  if (small === undefined) return undefined;
  const models = [model];
  const confirmed = confirmReason(calls, small, models, searched);
  return evidenceAlone(question, { ...small, models }, confirmed);
}

/** The total step budget for shrinking a history with a search. */
const SHRINK_STEPS = 8_000_000;

/** Shrinks the prefix of the history that ends at the offending return. */
export function fromWhole(
  question: KeyQuestion,
  prefix: readonly number[],
  by: 'frontier' | 'wgl',
): Evidence | undefined {
  const { calls, model, initial } = question;
  const steps = Math.max(20_000, 3 * calls.length);
  const sees = seesAdd(calls);
  const searched = by === 'wgl';
  const judge = (some: readonly Call[]): Answer =>
    searched ? judgeWgl(some, model, { steps }) : refute(some, initial, sees, steps);
  const trials = Math.ceil(SHRINK_STEPS / steps);
  return fromShrinking(question, prefix, judge, { searched, trials });
}

/** The step limit for searching a window, and the number of trials for shrinking it. */
const STRETCH_STEPS = 50_000;
const STRETCH_TRIALS = 200;

/** Finds a window of the history that is not linearizable from any initial value, if there is one. */
export function fromStretch(question: KeyQuestion, culprit: number): Evidence | undefined {
  const { calls, initial, model } = question;
  const sees = seesAdd(calls);
  for (const { rows, stretch, whole } of stretchesBefore(calls, culprit)) {
    const starts = whole ? [initial] : startsOf(stretch, initial);
    const judge = (some: readonly Call[]): Answer =>
      judgeFromAll(starts, (start) => refute(some, start, sees, STRETCH_STEPS));
    if (judge(stretch).type !== 'invalid') continue;
    const small = shrink(stretch, [...stretch.keys()], judge, STRETCH_TRIALS);
    if (small === undefined) return undefined;
    const models = starts.map((start) =>
      start === initial ? model : builtInModel('register', stretch, start),
    );
    const confirmed = confirmReason(stretch, small, models);
    return evidenceAlone(question, { ...inRowsOf(rows, small), models }, confirmed);
  }
  return undefined;
}

/** Returns the possible initial values of a window: every value that occurs in it, plus one that does not. */
function startsOf(stretch: readonly Call[], initial: Value): Value[] {
  const columns = registerColumns(stretch, initial);
  return isUnfit(columns) ? [] : [...columns.values, [['any other']]];
}

/** Runs the frontier search only to prove that no linearization exists. */
function refute(calls: readonly Call[], initial: Value, sees: boolean, steps: number): Answer {
  const options = { limits: { steps }, onlyInvalid: true };
  return byColumns(
    calls,
    initial,
    sees,
    (columns) => judgeFrontier(registerTask(columns), options).answer,
  );
}
