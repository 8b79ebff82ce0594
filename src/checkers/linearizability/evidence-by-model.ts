/** Finds evidence for any data type by using its model, splitting it into parts and weakening its operations. */
import type { Call } from '../calls.ts';
import type { Model } from '../checker.ts';
import { builtInModel } from '../models/models.ts';
import type { Limits } from '../verdict.ts';
import { refutedAgain } from './confirm.ts';
import { type Answer, type Conflict, rowsOf } from './conflict.ts';
import { counterPlaces } from './counter.ts';
import {
  type Evidence,
  byCall,
  evidenceAlone,
  judgeFromAll,
  stretchesBefore,
} from './evidence-parts.ts';
import { judgeFrontier } from './frontier/judge.ts';
import { modelTask } from './frontier/model-task.ts';
import { initialStatesOf } from './initial-states.ts';
import { type KeyAnswer, type KeyQuestion, judgePlaces } from './judge-key.ts';
import { shrinkByModel, weakeningOf } from './shrink-by-model.ts';
import { shrink } from './shrink.ts';
import { inRowsOf } from './weaken.ts';

/** The step limit for the WGL search when it confirms a reduced history. */
const CONFIRM_STEPS = 20_000;

/**
 * Finds evidence using only the model. The original algorithm drives the shrinking, and a different one confirms the
 * result.
 */
export function fromModel(
  question: KeyQuestion,
  judged: KeyAnswer,
  conflict: Conflict,
): Evidence | undefined {
  const { calls, kind, model, initial } = question;
  const elements = Array.isArray(initial) ? initial : [];
  const limits = { steps: Math.max(5000, 4 * calls.length) };
  const own = kind === 'register' ? undefined : judged.searched;
  const by = {
    kind,
    model,
    always: kind === 'multi-register' ? [] : elements.map((element) => JSON.stringify(element)),
    judge: (some: readonly Call[]): Answer =>
      own?.judge(some, limits) ?? byFrontier(some, model, limits),
    trials: Math.max(20, Math.min(200, Math.ceil(TRIED_MAX / (calls.length + 1)))),
  };
  const small = shrinkByModel(calls, byCall(rowsOf(conflict)), by);
  if (small === undefined) return undefined;
  const given = kind === undefined || kind === 'register';
  const models = [given ? model : builtInModel(kind, [], initial)];
  const confirmed = refutedAgain(small.calls, models, judged.by === 'wgl', CONFIRM_STEPS);
  return evidenceAlone(question, { ...small, models }, confirmed);
}

/** The total number of operations that may be checked while shrinking a history with its model. */
const TRIED_MAX = 200_000;

/** Finds a window of the history that is not linearizable from any initial state, if there is one. */
export function fromAnyStart(question: KeyQuestion, culprit: number): Evidence | undefined {
  const { calls, model, kind } = question;
  for (const { rows, stretch, whole } of stretchesBefore(calls, culprit)) {
    const starts = whole ? [model.init] : initialStatesOf(kind, stretch);
    if (starts === undefined) continue;
    const models = starts.map((init) => ({ ...model, init }));
    const limits = { steps: 2000 + 20 * stretch.length };
    const judge = (some: readonly Call[]): Answer =>
      judgeFromAll(models, (each) => counted(some, each.init) ?? byFrontier(some, each, limits));
    const trials = Math.min(200, Math.ceil(STRETCH_JUDGED / (models.length * stretch.length)));
    const small = shrink(stretch, [...stretch.keys()], judge, trials, weakeningOf(question));
    if (small === undefined) continue;
    const confirmed = refutedAgain(small.calls, models, false, CONFIRM_STEPS);
    return evidenceAlone(question, { ...inRowsOf(rows, small), models }, confirmed);
  }
  return undefined;
}

/** The total number of operations that may be checked while shrinking a window, across all initial states. */
const STRETCH_JUDGED = 400_000;

/** Checks a counter with the chain rule instead of a search. Returns undefined if the rule does not apply. */
function counted(calls: readonly Call[], start: unknown): Answer | undefined {
  if (typeof start !== 'number') return undefined;
  const { answer } = judgePlaces('matching', counterPlaces(calls, start));
  return answer.type === 'not-applicable' ? undefined : answer;
}

function byFrontier(calls: readonly Call[], model: Model<unknown>, limits: Limits): Answer {
  return judgeFrontier(modelTask(calls, model), { limits }).answer;
}
