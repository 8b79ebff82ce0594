/** Chooses the cheapest algorithm that can check a key, and reports which one was used. */
import type { Value } from '../../base/operation.ts';
import { type Call, isIndeterminate } from '../calls.ts';
import type { Model } from '../checker.ts';
import { type Columns, isInapplicable, registerColumns, containsAdd } from '../columns.ts';
import { INTEGERS, describeSums, toUnits } from '../decimals.ts';
import { type ObjectKind, builtInModel } from '../models/models.ts';
import type { Limits } from '../verdict.ts';
import { findOutOfBounds, inUnits, isIntegerCounter, linearizeCounter } from './any-counter.ts';
import { listPositions } from './append-list.ts';
import { textPositions } from './append-text.ts';
import { type Positions, checkChain } from './chain.ts';
import { type Conflict, type SearchResult, findCulprit, notApplicable } from './conflict.ts';
import { counterPositions, isAddWithoutResult } from './counter.ts';
import { checkFrontier } from './frontier/check-frontier.ts';
import { modelTask } from './frontier/model-task.ts';
import { registerTask } from './frontier/register-task.ts';
import { findSecondHolder } from './lock-counts.ts';
import { checkQueue } from './queues.ts';
import { searchSet } from './set-search.ts';
import { checkWholeSet } from './whole-set.ts';
import { MergedOrder, type ObjectPart, selectCalls, splitObject } from './split.ts';
import { type SearchPosition, checkWgl } from './wgl.ts';
import { checkZones } from './zones.ts';
import { searchGreedily } from './greedy.ts';

/**
 * `auto` uses the cheapest applicable algorithm, and `zones` uses only the specialized algorithms, which need no
 * search. `frontier` and `wgl` force the search of that name.
 */
export type Algorithm = 'auto' | 'zones' | 'frontier' | 'wgl';

/**
 * The algorithm that checked a key. `parts` means that the key was split and each part was checked by the cheapest
 * applicable algorithm.
 */
export type AlgorithmUsed =
  | 'zones'
  | 'chain'
  | 'append-list'
  | 'matching'
  | 'bounds'
  | 'counting'
  | 'parts'
  | 'queue'
  | 'inclusion'
  | 'backtracking'
  | 'greedy'
  | 'client-order'
  | 'frontier'
  | 'wgl';

export interface KeyResult {
  readonly by: AlgorithmUsed;
  readonly result: SearchResult;
  /** The columns or positions that the algorithm checked. The self-check injects violations into copies of them. */
  readonly columns?: Columns;
  readonly positions?: Positions;
  /**
   * The key's operations, if they were checked against a built-in model. The self-check needs such a model to inject
   * violations into them.
   */
  readonly modelCheck?: {
    readonly calls: readonly Call[];
    readonly kind: ObjectKind;
    /** Checks a modified list of operations with the algorithm that checked the key. */
    check(calls: readonly Call[], limits: Limits): SearchResult;
  };
  /**
   * The peak number of configurations in the frontier search and, if it failed, the states that were still possible.
   */
  readonly widest?: number;
  readonly states?: readonly Value[];
  /** The part of the object that failed first, if the key was split. */
  readonly failure?: PartFailure;
}

export interface PartFailure {
  /** The row, in the full history, of the operation that cannot be linearized. */
  readonly op: number;
  readonly part: ObjectPart;
  /** The conflict, and the columns if the part is a register. Both refer to rows within the part. */
  readonly conflict: Conflict;
  readonly columns: Columns | undefined;
}

/** The maximum number of operations that are checked again only to improve the evidence for a violation. */
export const MAX_RECHECK_OPERATIONS = 50_000;

export interface KeyTask {
  readonly calls: readonly Call[];
  /** The kind of built-in object. It is undefined for a custom model, which only a search can check. */
  readonly kind: ObjectKind | undefined;
  readonly initial: Value;
  readonly model: Model<unknown>;
  readonly algorithm: Algorithm;
  readonly limits: Limits;
  /** Whether the key has an `add`, if that is already known. */
  readonly hasAdd?: boolean;
  /** Whether to skip building a linearization and any evidence beyond the conflict. */
  readonly verdictOnly?: boolean | undefined;
  /** A progress callback, which periodically receives the return that the search has reached. */
  readonly onReached?: ((reached: SearchPosition) => void) | undefined;
}

/** Checks one key. A valid result includes a linearization if one was requested. */
export function checkKey(task: KeyTask): KeyResult {
  const { calls, algorithm, model, limits, onReached, verdictOnly } = task;
  const wantOrder = verdictOnly !== true;
  const fastResult =
    algorithm === 'auto' || algorithm === 'zones' ? checkByFastRules(task) : undefined;
  if (
    fastResult !== undefined &&
    (algorithm === 'zones' || fastResult.result.type !== 'not-applicable')
  )
    return { ...fastResult, ...rerunHandle(task, (other) => checkByFastRules(other)?.result) };
  if (algorithm === 'auto' && task.kind === undefined) {
    const order = searchGreedily(calls, model, limits.steps);
    if (order !== undefined) return { by: 'greedy', result: { type: 'valid', order } };
  }
  if (algorithm !== 'wgl') {
    const frontierResult = runFrontier(task, { limits, wantOrder, onReached });
    const isFinal = algorithm === 'frontier' || task.kind === 'register';
    if (isFinal || frontierResult.result.type !== 'undecided')
      return { ...frontierResult, ...rerunHandle(task, refuteOrSearch) };
  }
  return {
    by: 'wgl',
    result: checkWgl(calls, model, limits, wantOrder, onReached),
    ...rerunHandle(task, (other) => checkWgl(other.calls, other.model, other.limits)),
  };
}

/** Tries to prove the history invalid with a specialized algorithm, and falls back to the frontier search. */
function refuteOrSearch(task: KeyTask): SearchResult {
  const fastResult = task.algorithm === 'auto' ? checkByFastRules(task)?.result : undefined;
  return fastResult?.type === 'invalid' ? fastResult : runFrontier(task, task).result;
}

/** Returns a handle that reruns the same algorithm on other calls for this key. */
function rerunHandle(
  { calls, kind, initial, algorithm }: KeyTask,
  run: (other: KeyTask) => SearchResult | undefined,
): Pick<KeyResult, 'modelCheck'> {
  if (kind === undefined) return {};
  const check = (other: readonly Call[], limits: Limits): SearchResult => {
    const model = builtInModel(kind, other, initial);
    const result = run({ calls: other, kind, initial, model, algorithm, limits });
    return result ?? notApplicable('the algorithm does not apply to these calls');
  };
  return { modelCheck: { calls, kind, check } };
}

const MAX_STATES_SHOWN = 10;

/**
 * Runs the frontier search. A register uses the faster columnar form where possible, and any other key uses its model.
 */
function runFrontier(
  { calls, kind, initial, model }: KeyTask,
  options: Parameters<typeof checkFrontier>[1],
): KeyResult {
  const isExact =
    kind === 'register' && (!containsAdd(calls) || describeSums(calls, initial) === INTEGERS);
  const columns = isExact ? registerColumns(calls, initial) : undefined;
  if (columns === undefined || isInapplicable(columns)) {
    const { result, widest } = checkFrontier(modelTask(calls, model), options);
    return { by: 'frontier', result, widest };
  }
  const { result, widest, states } = checkFrontier(registerTask(columns), options);
  const values = states?.flatMap((id) => columns.values[id] ?? []).slice(0, MAX_STATES_SHOWN);
  return { by: 'frontier', result, widest, columns, ...(values && { states: values }) };
}

export function checkByFastRules(task: KeyTask): KeyResult | undefined {
  const { calls, kind, initial } = task;
  switch (kind) {
    case 'register': {
      const found = checkRegister(task);
      return found.result.type === 'not-applicable' ? (checkAnyCounter(task) ?? found) : found;
    }
    case 'list':
      return checkPositions('append-list', listPositions(calls, initial));
    case 'queue':
    case 'bag':
    case 'stack':
      return { by: 'queue', result: checkQueue(calls, initial, kind) };
    case 'set': {
      const result = checkWholeSet(calls, initial);
      if (result.type !== 'not-applicable') return { by: 'inclusion', result };
      const parts = checkParts(task);
      if (parts !== undefined || task.algorithm !== 'auto')
        return parts ?? { by: 'inclusion', result };
      return { by: 'backtracking', result: searchSet(calls, initial) };
    }
    case 'multi-register':
      return checkParts(task);
    case 'reentrant': {
      const result = calls.some(isIndeterminate) ? findSecondHolder(calls) : undefined;
      return result && { by: 'counting', result };
    }
    case 'text': {
      const list = checkPositions('append-list', textPositions(calls, initial));
      return list.result.type === 'valid' ? list : undefined;
    }
    default:
      return undefined;
  }
}

function checkRegister({
  calls,
  initial,
  verdictOnly,
  hasAdd = containsAdd(calls),
}: KeyTask): KeyResult {
  if (hasAdd) {
    if (describeSums(calls, initial) !== INTEGERS)
      return { by: 'zones', result: notApplicable('the amounts have fractions') };
    const algorithm = calls.some(isAddWithoutResult) ? 'matching' : 'chain';
    const counter = checkPositions(algorithm, counterPositions(calls, initial));
    if (counter.result.type !== 'not-applicable') return counter;
  }
  const columns = registerColumns(calls, initial, hasAdd);
  if (isInapplicable(columns)) return { by: 'zones', result: notApplicable(columns.unsupported) };
  return { by: 'zones', result: checkZones(columns, verdictOnly !== true), columns };
}

function checkAnyCounter(task: KeyTask): KeyResult | undefined {
  if (!containsAdd(task.calls) || typeof (task.initial ?? 0) !== 'number') return undefined;
  const decimals = describeSums(task.calls, task.initial);
  const calls = inUnits(task.calls, decimals);
  const initial = toUnits(Number(task.initial), decimals);
  if (decimals.scale === undefined || !isIntegerCounter(calls, initial)) return undefined;
  const found = findOutOfBounds(calls, initial);
  const conflict = found && { ...found, bound: found.bound / decimals.scale };
  if (conflict !== undefined) return { by: 'bounds', result: { type: 'invalid', conflict } };
  if (task.algorithm !== 'auto') return undefined;
  return { by: 'backtracking', result: linearizeCounter(calls, initial, task.limits) };
}

/**
 * Checks each independent part of an object. The key is valid if every part is; otherwise, the result names the
 * earliest return at which a part fails.
 */
function checkParts(task: KeyTask): KeyResult | undefined {
  const { calls, kind, initial } = task;
  const parts = splitObject(kind, calls, initial);
  if (parts === undefined) return undefined;
  const merged = new MergedOrder(calls);
  let widest: number = 0;
  let undecided: SearchResult | undefined = undefined;
  let failure: PartFailure | undefined;
  for (const part of parts) {
    const { rows } = part;
    const partCalls = selectCalls(calls, rows);
    const { result, columns, ...search } = checkPart(task, part, partCalls);
    widest = Math.max(widest, search.widest ?? 0);
    if (result.type === 'valid') merged.add(rows, result.order);
    else if (result.type === 'invalid') {
      const op = rows[findCulprit(partCalls, result.conflict)] as number;
      if (failure === undefined || (calls[op] as Call).ret < (calls[failure.op] as Call).ret)
        failure = { op, part, columns, conflict: result.conflict };
    } else
      undecided ??=
        result.type === 'undecided' ? { ...result, at: rows[result.at] as number } : result;
  }
  if (failure === undefined)
    return { by: 'parts', result: undecided ?? { type: 'valid', order: merged.order() }, widest };
  const conflict = { kind: 'exhausted' as const, op: failure.op };
  return { by: 'parts', result: { type: 'invalid', conflict }, widest, failure };
}

function checkPart(
  task: KeyTask,
  { initial, asRegister, asNumbered }: ObjectPart,
  calls: readonly Call[],
): Pick<KeyResult, 'result' | 'widest' | 'columns'> {
  if (asRegister === undefined) {
    const model = builtInModel('multi-register', calls, initial);
    return checkKey({ ...task, calls, initial, model, onReached: undefined });
  }
  const columns = registerColumns(calls, initial, false, asNumbered ?? asRegister) as Columns;
  const options = { limits: task.limits, wantOrder: task.verdictOnly !== true };
  const result = checkZones(columns, options.wantOrder);
  if (result.type === 'not-applicable' && task.algorithm === 'auto')
    return { ...checkFrontier(registerTask(columns), options), columns };
  if (result.type !== 'invalid' || columns.n > MAX_RECHECK_OPERATIONS) return { result, columns };
  // Only the search identifies the first return that no order explains.
  const exact = checkFrontier(registerTask(columns), { limits: task.limits }).result;
  return { result: exact.type === 'invalid' ? exact : result, columns };
}

export function checkPositions(
  by: AlgorithmUsed,
  positions: ReturnType<typeof counterPositions>,
): KeyResult {
  if (isInapplicable(positions)) return { by, result: notApplicable(positions.unsupported) };
  if ('conflict' in positions)
    return { by, result: { type: 'invalid', conflict: positions.conflict } };
  return { by, result: checkChain(positions, true), positions };
}
