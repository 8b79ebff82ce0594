/** Chooses the cheapest algorithm that can check a key, and reports which one was used. */
import type { Value } from '../../base/operation.ts';
import type { Call } from '../calls.ts';
import type { Model } from '../checker.ts';
import { type Columns, isUnfit, registerColumns, seesAdd } from '../columns.ts';
import { type ObjectKind, builtInModel } from '../models/models.ts';
import type { Limits } from '../verdict.ts';
import { listPlaces } from './append-list.ts';
import { type Places, judgeChain } from './chain.ts';
import { type Answer, culpritOf, notApplicable } from './conflict.ts';
import { counterPlaces, isSilent } from './counter.ts';
import { judgeFrontier } from './frontier/judge.ts';
import { modelTask } from './frontier/model-task.ts';
import { registerTask } from './frontier/register-task.ts';
import { judgeQueue } from './queues.ts';
import { judgeWholeSet } from './whole-set.ts';
import { type ObjectPart, partsOfObject, woven } from './split.ts';
import { type Reached, judgeWgl } from './wgl.ts';
import { judgeZones } from './zones.ts';

/**
 * `auto` uses the cheapest applicable algorithm, and `zones` uses only the fast rules. `frontier` and `wgl` force that
 * search.
 */
export type Algorithm = 'auto' | 'zones' | 'frontier' | 'wgl';

/**
 * The algorithm that checked a key. `parts` means that the key was split and each part was checked by the cheapest
 * applicable algorithm.
 */
export type JudgedBy =
  | 'zones'
  | 'chain'
  | 'append-list'
  | 'matching'
  | 'parts'
  | 'queue'
  | 'inclusion'
  | 'frontier'
  | 'wgl';

export interface KeyAnswer {
  readonly by: JudgedBy;
  readonly answer: Answer;
  /** The input that zones, the chain rule or the frontier search checked. The self-check mutates copies of it. */
  readonly columns?: Columns;
  readonly places?: Places;
  /** The calls, if they were checked directly against a built-in model. Only then can the self-check mutate them. */
  readonly searched?: {
    readonly calls: readonly Call[];
    readonly kind: ObjectKind;
    /** Runs the same algorithm on other calls. */
    judge(calls: readonly Call[], limits: Limits): Answer;
  };
  /**
   * The peak number of configurations in the frontier search and, if it failed, the states that were still possible.
   */
  readonly widest?: number;
  readonly states?: readonly Value[];
}

export interface KeyQuestion {
  readonly calls: readonly Call[];
  /** This is undefined for a custom model, which only a search can check. */
  readonly kind: ObjectKind | undefined;
  readonly initial: Value;
  readonly model: Model<unknown>;
  readonly algorithm: Algorithm;
  readonly limits: Limits;
  /** Whether to skip building a linearization and any evidence beyond the conflict. */
  readonly verdictOnly?: boolean | undefined;
  /** Called periodically with the position of the search. */
  readonly onReached?: ((reached: Reached) => void) | undefined;
}

/** Checks one key. A valid result includes a linearization if one was requested. */
export function judgeKey(question: KeyQuestion): KeyAnswer {
  const { calls, algorithm, model, limits, onReached, verdictOnly } = question;
  const wantOrder = verdictOnly !== true;
  const fast = algorithm === 'auto' || algorithm === 'zones' ? judgeFast(question) : undefined;
  if (fast !== undefined && (algorithm === 'zones' || fast.answer.type !== 'not-applicable'))
    return { ...fast, ...again(question, (other) => judgeFast(other)?.answer) };
  if (algorithm !== 'wgl') {
    const found = frontierAnswer(question, { limits, wantOrder, onReached });
    const final = algorithm === 'frontier' || question.kind === 'register';
    if (final || found.answer.type !== 'undecided')
      return { ...found, ...again(question, refutedOrSearched) };
  }
  return {
    by: 'wgl',
    answer: judgeWgl(calls, model, limits, wantOrder, onReached),
    ...again(question, (other) => judgeWgl(other.calls, other.model, other.limits)),
  };
}

/** Tries to refute the history with the fast rules, and falls back to the search. */
function refutedOrSearched(question: KeyQuestion): Answer {
  const fast = question.algorithm === 'auto' ? judgeFast(question)?.answer : undefined;
  return fast?.type === 'invalid' ? fast : frontierAnswer(question, question).answer;
}

/** Returns a handle that reruns the same algorithm on other calls for this key. */
function again(
  { calls, kind, initial, algorithm }: KeyQuestion,
  ask: (other: KeyQuestion) => Answer | undefined,
): Pick<KeyAnswer, 'searched'> {
  if (kind === undefined) return {};
  const judge = (other: readonly Call[], limits: Limits): Answer => {
    const model = builtInModel(kind, other, initial);
    const answer = ask({ calls: other, kind, initial, model, algorithm, limits });
    return answer ?? notApplicable('the algorithm does not apply to these calls');
  };
  return { searched: { calls, kind, judge } };
}

const STATES_SHOWN = 10;

/** Runs the frontier search, on columns if the key is a register that fits them, and on the model otherwise. */
function frontierAnswer(
  { calls, kind, initial, model }: KeyQuestion,
  options: Parameters<typeof judgeFrontier>[1],
): KeyAnswer {
  const columns = kind === 'register' ? registerColumns(calls, initial) : undefined;
  if (columns === undefined || isUnfit(columns)) {
    const { answer, widest } = judgeFrontier(modelTask(calls, model), options);
    return { by: 'frontier', answer, widest };
  }
  const { answer, widest, states } = judgeFrontier(registerTask(columns), options);
  const values = states?.flatMap((id) => columns.values[id] ?? []).slice(0, STATES_SHOWN);
  return { by: 'frontier', answer, widest, columns, ...(values && { states: values }) };
}

function judgeFast(question: KeyQuestion): KeyAnswer | undefined {
  const { calls, kind, initial } = question;
  const parts = kind && partsOfObject(kind, calls, initial);
  if (parts !== undefined) return judgeParts(question, parts);
  switch (kind) {
    case 'register':
      return judgeRegister(question);
    case 'list':
      return judgePlaces('append-list', listPlaces(calls, initial));
    case 'queue':
    case 'bag':
    case 'stack':
      return { by: 'queue', answer: judgeQueue(calls, initial, kind) };
    case 'set':
      return { by: 'inclusion', answer: judgeWholeSet(calls, initial) };
    default:
      return undefined;
  }
}

function judgeRegister({ calls, initial, verdictOnly }: KeyQuestion): KeyAnswer {
  if (seesAdd(calls)) {
    const by = calls.some(isSilent) ? 'matching' : 'chain';
    const counter = judgePlaces(by, counterPlaces(calls, initial));
    if (counter.answer.type !== 'not-applicable') return counter;
  }
  const columns = registerColumns(calls, initial);
  if (isUnfit(columns)) return { by: 'zones', answer: notApplicable(columns.unfit) };
  return { by: 'zones', answer: judgeZones(columns, verdictOnly !== true), columns };
}

/** The key is valid if every part is. Otherwise, this reports the earliest return at which a part fails. */
function judgeParts(question: KeyQuestion, parts: readonly ObjectPart[]): KeyAnswer {
  const { calls } = question;
  const orders: number[][] = [];
  let [failed, undecided, widest]: [number, Answer | undefined, number] = [-1, undefined, 0];
  for (const { kind, initial, calls: some, rows } of parts) {
    const model = builtInModel(kind, some, initial);
    const part = { ...question, kind, initial, calls: some, model, onReached: undefined };
    const judged = judgeKey(part);
    widest = Math.max(widest, judged.widest ?? 0);
    const { answer } = judged;
    if (answer.type === 'valid')
      orders.push(Array.from(answer.order, (row) => rows[row] as number));
    else if (answer.type === 'invalid') {
      const { answer: exact } = frontierAnswer(part, { limits: question.limits });
      const { conflict } = exact.type === 'invalid' ? exact : answer;
      const at = rows[culpritOf(some, conflict)] as number;
      if (failed === -1 || (calls[at] as Call).ret < (calls[failed] as Call).ret) failed = at;
    } else
      undecided ??=
        answer.type === 'undecided' ? { ...answer, at: rows[answer.at] as number } : answer;
  }
  const answer: Answer =
    failed !== -1
      ? { type: 'invalid', conflict: { kind: 'exhausted', op: failed } }
      : (undecided ?? { type: 'valid', order: woven(calls, orders) });
  return { by: 'parts', answer, widest };
}

export function judgePlaces(by: JudgedBy, places: ReturnType<typeof counterPlaces>): KeyAnswer {
  if (isUnfit(places)) return { by, answer: notApplicable(places.unfit) };
  if ('conflict' in places) return { by, answer: { type: 'invalid', conflict: places.conflict } };
  return { by, answer: judgeChain(places, true), places };
}
