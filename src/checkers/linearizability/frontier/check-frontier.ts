/**
 * Runs the frontier search in tiers, cheapest first. Each tier reports only what it can prove: one that drops
 * configurations can prove validity, one that over-approximates the object can prove invalidity, and only an exact one
 * can prove both.
 */
import type { Limits } from '../../verdict.ts';
import { DEFAULT_BYTES, type SearchPosition } from '../wgl.ts';
import type { SearchResult } from '../conflict.ts';
import { DepthFirst } from './depth-first.ts';
import { type FrontierLimits, getDefaultStepLimit } from './limits.ts';
import type { Comparison } from './multisets.ts';
import {
  type IndeterminateMode,
  Search,
  type SearchOptions,
  type SearchOutcome,
} from './search.ts';
import { type Task, hasIndeterminate } from './task.ts';
import { unroll } from './unroll.ts';

export interface FrontierOptions {
  readonly limits?: Limits | undefined;
  /** Whether to build a linearization. */
  readonly wantOrder?: boolean;
  readonly onReached?: ((reached: SearchPosition) => void) | undefined;
  /** Whether to look only for a proof of invalidity, which allows indeterminate operations to be applied repeatedly. */
  readonly onlyInvalid?: boolean;
}

export type TierName = 'depth' | 'widening' | 'exact' | 'when needed' | 'relaxed' | 'ranked';

export interface FrontierResult {
  readonly result: SearchResult;
  /** The largest number of configurations that the deciding search kept at once. */
  readonly widest: number;
  /** Whether any search strategy ran out of memory, even if a later one reached a result. */
  readonly short?: true;
  /** For an invalid result, the states that were still possible when the offending operation returned. */
  readonly states?: readonly number[];
}

interface Tier {
  readonly name: TierName;
  readonly lost: IndeterminateMode;
  /**
   * The beam widths. The first applies at every return, and the wider ones near returns that no configuration survives.
   */
  readonly beams: readonly number[];
  readonly comparison: Comparison;
  /**
   * What this search can prove: `valid` says whether a surviving configuration proves validity, and `invalid` says when
   * the absence of one proves invalidity.
   */
  readonly valid: boolean;
  readonly invalid: 'always' | 'if nothing was cut' | 'never';
}

const NARROW_BEAMS = [8, 32, 128, 1024];

/** The depth-first search, which runs first for models such as stacks, whose order of operations shows only later. */
const DEPTH_FIRST_TIER = createTier('depth', { lost: 'once', valid: true, invalid: 'always' });

const DEFAULT_TIERS: readonly Tier[] = [
  createTier('widening', {
    beams: [...NARROW_BEAMS, Infinity],
    valid: true,
    invalid: 'if nothing was cut',
  }),
  createTier('exact', { valid: true, invalid: 'always' }),
];

const INDETERMINATE_TIERS: readonly Tier[] = [
  createTier('when needed', {
    lost: 'when needed',
    beams: NARROW_BEAMS,
    comparison: 'size',
    valid: true,
  }),
  createTier('relaxed', {
    lost: 'freely',
    beams: [...NARROW_BEAMS, Infinity],
    invalid: 'if nothing was cut',
  }),
  createTier('ranked', { lost: 'once', beams: [512], comparison: 'size', valid: true }),
  createTier('exact', { lost: 'once', valid: true, invalid: 'always' }),
];

function createTier(name: TierName, overrides: Partial<Tier>): Tier {
  return {
    name,
    lost: 'never',
    beams: [Infinity],
    comparison: 'exact',
    valid: false,
    invalid: 'never',
    ...overrides,
  };
}

/**
 * Returns the search strategies to try for a task, in order. An indeterminate operation that can be applied repeatedly,
 * such as an add, may produce infinitely many states. The `relaxed` strategy is therefore limited to registers, which
 * have no more states than values, and to models whose states were enumerated.
 */
function selectTiers(task: Task): readonly Tier[] {
  if (task.late === true) return [DEPTH_FIRST_TIER, ...selectTiers({ ...task, late: false })];
  if (!hasIndeterminate(task)) return DEFAULT_TIERS;
  if (task.moves.register !== undefined || task.moves.isFinite === true) return INDETERMINATE_TIERS;
  return INDETERMINATE_TIERS.filter(({ lost }) => lost !== 'freely');
}

/** Checks whether the operations of a task are linearizable. Tests use `only` to run a single search strategy. */
export function checkFrontier(
  task: Task,
  options: FrontierOptions = {},
  only?: TierName,
): FrontierResult {
  const tiers = selectTiers(task);
  const refutingTiers = tiers.filter((r) => r.invalid !== 'never');
  const cheapTiers = refutingTiers.filter((r) => r.lost !== 'once');
  const selectedTiers =
    options.onlyInvalid !== true ? tiers : cheapTiers.length > 0 ? cheapTiers : refutingTiers;
  let undecided: FrontierResult | undefined;
  let memoryFlag = {};
  for (const tier of selectedTiers) {
    if (only !== undefined && tier.name !== only) continue;
    const tierResult = { ...runTier(task, tier, options), ...memoryFlag };
    if (tierResult.result.type !== 'undecided') return tierResult;
    if (tierResult.result.reason === 'memory') memoryFlag = { short: true };
    undecided = { ...tierResult, ...memoryFlag };
  }
  return undecided as FrontierResult;
}

function runTier(task: Task, tier: Tier, options: FrontierOptions): FrontierResult {
  const { limits = {}, wantOrder = false, onReached } = options;
  const searchLimits: FrontierLimits & Pick<SearchOptions, 'trails'> = {
    steps: limits.steps ?? getDefaultStepLimit(task.n),
    bytes: limits.bytes ?? DEFAULT_BYTES,
    trails: wantOrder && tier.valid,
    onReached: onReached && ((at, open) => onReached({ at: task.row[at] as number, width: open })),
  };
  const { lost, beams, comparison } = tier;
  const search =
    tier === DEPTH_FIRST_TIER
      ? new DepthFirst(task, searchLimits)
      : new Search(task, { ...searchLimits, lost, beams, comparison });
  const outcome = search.run();
  const result = interpretOutcome(task, tier, outcome, wantOrder);
  const states = result.type === 'invalid' && outcome.type === 'died' && outcome.states;
  return { result, widest: search.widest, ...(states && { states }) };
}

/**
 * Converts the outcome of a search into a result, which is `undecided` if the search strategy cannot prove the outcome.
 */
function interpretOutcome(
  task: Task,
  { valid, invalid }: Tier,
  outcome: SearchOutcome,
  wantOrder: boolean,
): SearchResult {
  if (outcome.type === 'survived' && valid)
    return { type: 'valid', order: wantOrder ? unroll(task, outcome.path) : [] };
  const at = task.row[outcome.type === 'survived' ? task.n - 1 : outcome.at] as number;
  if (outcome.type === 'gave up')
    return { type: 'undecided', reason: outcome.reason, at, width: outcome.open };
  const provesInvalid =
    outcome.type === 'impossible' ||
    (outcome.type === 'died' &&
      (invalid === 'always' || (invalid === 'if nothing was cut' && !outcome.cut)));
  return provesInvalid
    ? { type: 'invalid', conflict: { kind: 'exhausted', op: at } }
    : { type: 'undecided', reason: 'budget', at, width: 0 };
}
