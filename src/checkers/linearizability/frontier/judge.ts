/**
 * Runs the frontier search in tiers, cheapest first. Each tier reports only what it can prove: one that drops
 * configurations can prove validity, one that over-approximates the object can prove invalidity, and only an exact one
 * can prove both.
 */
import type { Limits } from '../../verdict.ts';
import { DEFAULT_BYTES, type Reached } from '../wgl.ts';
import type { Answer } from '../conflict.ts';
import { DepthFirst } from './depth-first.ts';
import type { FrontierLimits } from './limits.ts';
import type { Comparison } from './multisets.ts';
import { type Lost, Search, type SearchOptions, type Searched } from './search.ts';
import { type Task, hasLost } from './task.ts';
import { unroll } from './unroll.ts';

export interface FrontierOptions {
  readonly limits?: Limits | undefined;
  /** Whether to build a linearization. */
  readonly wantOrder?: boolean;
  readonly onReached?: ((reached: Reached) => void) | undefined;
  /** Whether to look only for a proof of invalidity, which allows indeterminate operations to be applied repeatedly. */
  readonly onlyInvalid?: boolean;
}

export type RungName = 'depth' | 'widening' | 'exact' | 'when needed' | 'relaxed' | 'ranked';

export interface FrontierAnswer {
  readonly answer: Answer;
  /** The largest number of configurations that the deciding search kept at once. */
  readonly widest: number;
  /** Whether any tier ran out of memory, even if a later one reached a result. */
  readonly short?: true;
  /** For an invalid result, the states that were still possible when the offending operation returned. */
  readonly states?: readonly number[];
}

interface Rung {
  readonly name: RungName;
  readonly lost: Lost;
  /** The beam widths. The first applies at every return, and the others near returns that cannot be passed. */
  readonly beams: readonly number[];
  readonly comparison: Comparison;
  /**
   * `valid` says whether a surviving configuration proves validity, and `invalid` says when having none proves
   * invalidity.
   */
  readonly valid: boolean;
  readonly invalid: 'always' | 'if nothing was cut' | 'never';
}

/** The default number of configurations that a tier may examine, and the additional allowance per operation. */
const STEPS = 1_000_000;
const STEPS_EACH = 200;

const NARROW = [8, 32, 128, 1024];

/** The tier for models that are observed late. It runs before the breadth-first tiers. */
const DEPTH = rung('depth', { lost: 'once', valid: true, invalid: 'always' });

const PLAIN: readonly Rung[] = [
  rung('widening', { beams: [...NARROW, Infinity], valid: true, invalid: 'if nothing was cut' }),
  rung('exact', { valid: true, invalid: 'always' }),
];

const WITH_LOST: readonly Rung[] = [
  rung('when needed', { lost: 'when needed', beams: NARROW, comparison: 'size', valid: true }),
  rung('relaxed', { lost: 'freely', beams: [...NARROW, Infinity], invalid: 'if nothing was cut' }),
  rung('ranked', { lost: 'once', beams: [512], comparison: 'size', valid: true }),
  rung('exact', { lost: 'once', valid: true, invalid: 'always' }),
];

function rung(name: RungName, more: Partial<Rung>): Rung {
  return {
    name,
    lost: 'never',
    beams: [Infinity],
    comparison: 'exact',
    valid: false,
    invalid: 'never',
    ...more,
  };
}

/**
 * Returns the tiers for a task. An indeterminate operation that can be applied repeatedly, such as an add, may produce
 * infinitely many states. `relaxed` is therefore limited to registers, which have no more states than values.
 */
function rungsOf(task: Task): readonly Rung[] {
  if (task.late === true) return [DEPTH, ...rungsOf({ ...task, late: false })];
  if (!hasLost(task)) return PLAIN;
  if (task.moves.register !== undefined) return WITH_LOST;
  return WITH_LOST.filter(({ lost }) => lost !== 'freely');
}

/** Checks one task. Tests use `only` to run a single tier. */
export function judgeFrontier(
  task: Task,
  options: FrontierOptions = {},
  only?: RungName,
): FrontierAnswer {
  const rungs = rungsOf(task);
  const refuting = rungs.filter((r) => r.invalid !== 'never');
  const cheap = refuting.filter((r) => r.lost !== 'once');
  const wanted = options.onlyInvalid !== true ? rungs : cheap.length > 0 ? cheap : refuting;
  let undecided: FrontierAnswer | undefined;
  let short = {};
  for (const each of wanted) {
    if (only !== undefined && each.name !== only) continue;
    const found = { ...tryRung(task, each, options), ...short };
    if (found.answer.type !== 'undecided') return found;
    if (found.answer.reason === 'memory') short = { short: true };
    undecided = { ...found, ...short };
  }
  return undecided as FrontierAnswer;
}

function tryRung(task: Task, each: Rung, options: FrontierOptions): FrontierAnswer {
  const { limits = {}, wantOrder = false, onReached } = options;
  const limited: FrontierLimits & Pick<SearchOptions, 'trails'> = {
    steps: limits.steps ?? STEPS + STEPS_EACH * task.n,
    bytes: limits.bytes ?? DEFAULT_BYTES,
    trails: wantOrder && each.valid,
    onReached: onReached && ((at, open) => onReached({ at: task.row[at] as number, width: open })),
  };
  const { lost, beams, comparison } = each;
  const search =
    each === DEPTH
      ? new DepthFirst(task, limited)
      : new Search(task, { ...limited, lost, beams, comparison });
  const searched = search.run();
  const answer = answerBy(task, each, searched, wantOrder);
  const states = answer.type === 'invalid' && searched.type === 'died' && searched.states;
  return { answer, widest: search.widest, ...(states && { states }) };
}

/** Converts the outcome of a search into the result that the tier can prove. */
function answerBy(
  task: Task,
  { valid, invalid }: Rung,
  searched: Searched,
  wantOrder: boolean,
): Answer {
  if (searched.type === 'survived' && valid)
    return { type: 'valid', order: wantOrder ? unroll(task, searched.path) : [] };
  const at = task.row[searched.type === 'survived' ? task.n - 1 : searched.at] as number;
  if (searched.type === 'gave up')
    return { type: 'undecided', reason: searched.reason, at, width: searched.open };
  const proved =
    searched.type === 'died' &&
    (invalid === 'always' || (invalid === 'if nothing was cut' && !searched.cut));
  return proved
    ? { type: 'invalid', conflict: { kind: 'exhausted', op: at } }
    : { type: 'undecided', reason: 'budget', at, width: 0 };
}
