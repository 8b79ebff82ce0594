/**
 * The self-check, which tests whether the checker would have detected a violation. It injects violations that real-time
 * order makes definite into copies of the checked data (`mutate-columns.ts`, `mutate-positions.ts`, `mutate-calls.ts`)
 * and runs the same algorithm on them. If the algorithm misses one, its `valid` verdict cannot be trusted.
 */
import { type Call, asIndeterminate } from '../calls.ts';
import { type Columns, prefixColumns } from '../columns.ts';
import type { ObjectKind } from '../models/models.ts';
import { ValueIndex } from '../value-index.ts';
import { type Positions, checkChain } from './chain.ts';
import { checkFrontier } from './frontier/check-frontier.ts';
import { registerTask } from './frontier/register-task.ts';
import type { KeyResult } from './check-key.ts';
import { MUTATIONS, type Mutation, stepsToRefute } from './mutation.ts';
import { mutateCalls } from './mutate-calls.ts';
import { mutateColumns } from './mutate-columns.ts';
import { mutatePositions, prefixPositions } from './mutate-positions.ts';
import { partsTouched, projectCall } from './parts.ts';
import { checkZones } from './zones.ts';

/** The number of violations that the self-check injected, and the number that the checker detected. */
export interface Power {
  readonly planted: number;
  readonly found: number;
}

/** The total number of operations that the self-check may check again, which keeps it cheaper than the main check. */
const OPERATION_BUDGET = 100_000;
/**
 * The self-check uses a sample of about this many operations of a longer key. Each sample is linearizable if the key
 * is, so a violation in the sample stands for one in the key.
 */
const MAX_SAMPLE = 10_000;

/** A valid key whose result was discarded. Few keys are mutated, so few results have to be computed again. */
export interface DiscardedKey {
  readonly size: number;
  recompute(): KeyResult;
}

/** Injects each kind of violation once per key, largest keys first, until the budget of operations is exhausted. */
export function runSelfCheck(keys: readonly (KeyResult | DiscardedKey)[]): Power {
  return mutateInOrder(planMutations(keys.map(countOperations)), (index) => {
    const key = keys[index] as KeyResult | DiscardedKey;
    return selfCheckKey('recompute' in key ? key.recompute() : key);
  });
}

function countOperations(key: KeyResult | DiscardedKey): number {
  if ('recompute' in key) return key.size;
  return (key.columns ?? key.positions)?.n ?? key.modelCheck?.calls.length ?? 0;
}

/**
 * The order in which keys are mutated. Keys in `required` are always mutated, and the others only until one violation
 * has been injected.
 */
export interface MutationPlan {
  readonly order: readonly number[];
  readonly required: ReadonlySet<number>;
}

/**
 * Orders the keys from largest to smallest. `sizes` holds their operation counts, and `share` is the fraction of the
 * self-check's budget that these keys may use.
 */
export function planMutations(sizes: readonly number[], share = 1): MutationPlan {
  const size = (key: number): number => sizes[key] as number;
  const order = [...sizes.keys()].sort((x, y) => size(y) - size(x));
  const requiredKeys = new Set<number>();
  let remainingBudget = OPERATION_BUDGET * share;
  for (const key of order) {
    if (remainingBudget < 0) break;
    requiredKeys.add(key);
    remainingBudget -= MUTATIONS.length * Math.min(MAX_SAMPLE, size(key));
  }
  return { order, required: requiredKeys };
}

/** Applies `mutate` to the keys in the planned order, and sums the numbers of injected and detected violations. */
export function mutateInOrder(
  { order, required }: MutationPlan,
  mutate: (key: number) => Power,
): Power {
  let planted = 0;
  let found = 0;
  for (const key of order) {
    if (planted > 0 && !required.has(key)) break;
    const counts = mutate(key);
    planted += counts.planted;
    found += counts.found;
  }
  return { planted, found };
}

/**
 * Injects each applicable kind of violation into a copy of one key's history, and counts how many are detected. For a
 * long history, it uses the first sample into which any violation can be injected.
 */
export function selfCheckKey(key: KeyResult): Power {
  for (const tryMutation of samples(key)) {
    const detected = MUTATIONS.map(tryMutation).filter((found) => found !== undefined);
    if (detected.length > 0)
      return { planted: detected.length, found: detected.filter(Boolean).length };
  }
  return { planted: 0, found: 0 };
}

/**
 * Injects a violation into a sample. Returns whether it was detected, or undefined if it could not be injected or a
 * limit was reached.
 */
type MutationTest = (mutation: Mutation) => boolean | undefined;

/** Yields a test for each sample of a key, cheapest first. The last sample is the whole history. */
function* samples({ by, columns, positions, modelCheck }: KeyResult): Iterable<MutationTest> {
  if (columns !== undefined) {
    const isRefuted = by === 'zones' ? refutedByZones : refutedByFrontier;
    if (columns.n > MAX_SAMPLE) yield testColumns(prefixColumns(columns, MAX_SAMPLE), isRefuted);
    yield testColumns(columns, isRefuted);
  } else if (positions !== undefined) {
    if (positions.n > MAX_SAMPLE) yield testPositions(prefixPositions(positions, MAX_SAMPLE));
    yield testPositions(positions);
  } else if (modelCheck !== undefined) {
    const { calls, kind } = modelCheck;
    if (calls.length > MAX_SAMPLE) {
      const prefix = prefixCalls(calls, MAX_SAMPLE);
      // Most violations in a set need a read, and a set is often read only a few times.
      if (kind !== 'set' || prefix.some(({ invoke }) => invoke.f === 'read'))
        yield testCalls(modelCheck, prefix);
      const projection = projectOntoPrefix(calls, kind, prefix);
      if (projection !== undefined) yield testCalls(modelCheck, projection);
    }
    yield testCalls(modelCheck, calls);
  }
}

function testColumns(
  columns: Columns,
  isRefuted: (mutated: Columns) => boolean | undefined,
): MutationTest {
  return (mutation) => {
    const mutated = mutateColumns(columns, mutation);
    return mutated && isRefuted(mutated);
  };
}

function testPositions(positions: Positions): MutationTest {
  return (mutation) => {
    const mutated = mutatePositions(positions, mutation);
    return mutated && checkChain(mutated).type === 'invalid';
  };
}

function testCalls(
  modelCheck: NonNullable<KeyResult['modelCheck']>,
  calls: readonly Call[],
): MutationTest {
  return (mutation) => {
    let detected = tryInCalls(modelCheck, calls, mutation);
    // The search may have given up because many indeterminate operations precede the violation. A short prefix has
    // fewer of them.
    for (const length of SHORT_PREFIX_LENGTHS)
      if (detected === undefined && calls.length > length)
        detected = tryInCalls(modelCheck, prefixCalls(calls, length), mutation);
    return detected;
  };
}

/**
 * Restricts a collection to the elements that a prefix of its history touches. This yields a sample even if the
 * elements are observed only at the end. Returns undefined for other objects.
 */
function projectOntoPrefix(
  calls: readonly Call[],
  kind: ObjectKind,
  prefix: readonly Call[],
): Call[] | undefined {
  const parts = ValueIndex.of(prefix.flatMap((call) => partsTouched(kind, call) ?? []));
  if (parts.size === 0) return undefined;
  const projection: Call[] = [];
  calls.forEach((call) => {
    const projected = projectCall(kind, call, parts);
    if (projected !== undefined) projection.push(projected);
  });
  return projection;
}

const SHORT_PREFIX_LENGTHS = [200, 40, 10];

/** Returns a prefix of the calls. Operations that are still open at its end become indeterminate. */
function prefixCalls(calls: readonly Call[], length: number): Call[] {
  const end = (calls[length] as Call).call;
  return calls.slice(0, length).map((call) => (call.ret > end ? asIndeterminate(call) : call));
}

function tryInCalls(
  { kind, check }: NonNullable<KeyResult['modelCheck']>,
  calls: readonly Call[],
  mutate: Mutation,
): boolean | undefined {
  const mutated = mutateCalls(calls, kind, mutate);
  const result = mutated && check(mutated, { steps: stepsToRefute(calls.length) });
  return result?.type === 'invalid' ? true : result?.type === 'valid' ? false : undefined;
}

function refutedByZones(columns: Columns): boolean {
  return checkZones(columns).type === 'invalid';
}

function refutedByFrontier(columns: Columns): boolean | undefined {
  const { result } = checkFrontier(registerTask(columns), {
    limits: { steps: stepsToRefute(columns.n) },
    onlyInvalid: true,
  });
  return result.type === 'undecided' ? undefined : result.type === 'invalid';
}
