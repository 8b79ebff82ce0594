/**
 * The self-check, which tests whether the checker would have detected a violation. It injects violations that real-time
 * order makes definite into copies of the checked data (`mutate-columns.ts`, `mutate-positions.ts`, `mutate-calls.ts`)
 * and runs the same algorithm on them. If the algorithm misses one, its `valid` verdict cannot be trusted.
 */
import { type Call, asUnknown } from '../calls.ts';
import { type Columns, firstOf } from '../columns.ts';
import { judgeChain } from './chain.ts';
import { judgeFrontier } from './frontier/judge.ts';
import { registerTask } from './frontier/register-task.ts';
import type { KeyAnswer } from './judge-key.ts';
import { PLANTS, type Plant, stepsToRefute } from './plant.ts';
import { plantInCalls } from './plants-in-calls.ts';
import { plantInColumns } from './plants-in-columns.ts';
import { plantInPlaces } from './plants-in-places.ts';
import { judgeZones } from './zones.ts';

/** The number of violations that the self-check injected, and the number that the checker detected. */
export interface Power {
  readonly planted: number;
  readonly found: number;
}

/** The total number of rows to recheck, which keeps the self-check cheaper than the check. */
const ROWS_MAX = 500_000;
/**
 * Only this many operations of a longer key are used, because a non-linearizable prefix makes the whole history
 * non-linearizable.
 */
const BEGINNING = 50_000;

/** Injects each kind of violation once per key, largest keys first, until `ROWS_MAX` is reached. */
export function measurePower(keys: readonly KeyAnswer[]): Power {
  return plantInOrder(plantingOrder(keys.map(sizeOf)), (key) => plantInto(keys[key] as KeyAnswer));
}

function sizeOf(key: KeyAnswer): number {
  return (key.columns ?? key.places)?.n ?? key.searched?.calls.length ?? 0;
}

/**
 * The order in which keys are mutated. Keys in `required` are always mutated, and the others only until one violation
 * has been injected.
 */
export interface Planting {
  readonly order: readonly number[];
  readonly sure: ReadonlySet<number>;
}

/**
 * Orders the keys from largest to smallest. `sizes` holds their operation counts, and `share` is the fraction of all
 * keys that they represent.
 */
export function plantingOrder(sizes: readonly number[], share = 1): Planting {
  const size = (key: number): number => sizes[key] as number;
  const order = [...sizes.keys()].sort((x, y) => size(y) - size(x));
  const sure = new Set<number>();
  let rows = ROWS_MAX * share;
  for (const key of order) {
    if (rows < 0) break;
    sure.add(key);
    rows -= PLANTS.length * Math.min(BEGINNING, size(key));
  }
  return { order, sure };
}

/** Applies `mutate` to the keys in order and sums the results. */
export function plantInOrder({ order, sure }: Planting, plant: (key: number) => Power): Power {
  let [planted, found] = [0, 0];
  for (const key of order) {
    if (planted > 0 && !sure.has(key)) break;
    const tried = plant(key);
    planted += tried.planted;
    found += tried.found;
  }
  return { planted, found };
}

/** Injects each kind of violation once into a key, where the key has a suitable location. */
export function plantInto(key: KeyAnswer): Power {
  const caught = PLANTS.map((plant) => tryPlant(key, plant)).filter((found) => found !== undefined);
  return { planted: caught.length, found: caught.filter(Boolean).length };
}

/**
 * Returns whether the injected violation was detected, or undefined if it could not be injected or a limit was reached.
 */
function tryPlant(key: KeyAnswer, plant: Plant): boolean | undefined {
  if (key.columns !== undefined)
    return tryInColumns(key.columns, plant, key.by === 'zones' ? refutedByZones : refuted);
  if (key.places !== undefined) {
    const changed = plantInPlaces(key.places, plant);
    return changed && judgeChain(changed).type === 'invalid';
  }
  if (key.searched === undefined) return undefined;
  const { calls } = key.searched;
  let caught =
    calls.length > BEGINNING
      ? tryInCalls(key.searched, beginning(calls, BEGINNING), plant)
      : undefined;
  caught ??= tryInCalls(key.searched, calls, plant);
  // Too many indeterminate operations may precede the violation. A short prefix has fewer of them.
  for (const length of BEGINNINGS)
    if (caught === undefined && calls.length > length)
      caught = tryInCalls(key.searched, beginning(calls, length), plant);
  return caught;
}

/** Mutates a prefix of long columns, and falls back to the whole if the prefix has no suitable location. */
function tryInColumns(
  columns: Columns,
  plant: Plant,
  found: (changed: Columns) => boolean | undefined,
): boolean | undefined {
  const tryIn = (c: Columns): boolean | undefined => {
    const changed = plantInColumns(c, plant);
    return changed && found(changed);
  };
  const short = columns.n > BEGINNING ? tryIn(firstOf(columns, BEGINNING)) : undefined;
  return short ?? tryIn(columns);
}

const BEGINNINGS = [200, 40, 10];

/** Returns a prefix of the calls. Operations that are still open at its end become indeterminate. */
function beginning(calls: readonly Call[], length: number): Call[] {
  const end = (calls[length] as Call).call;
  return calls.slice(0, length).map((call) => (call.ret > end ? asUnknown(call) : call));
}

function tryInCalls(
  { kind, judge }: NonNullable<KeyAnswer['searched']>,
  calls: readonly Call[],
  plant: Plant,
): boolean | undefined {
  const changed = plantInCalls(calls, kind, plant);
  const answer = changed && judge(changed, { steps: stepsToRefute(calls.length) });
  return answer?.type === 'invalid' ? true : answer?.type === 'valid' ? false : undefined;
}

function refutedByZones(columns: Columns): boolean {
  return judgeZones(columns).type === 'invalid';
}

function refuted(columns: Columns): boolean | undefined {
  const { answer } = judgeFrontier(registerTask(columns), {
    limits: { steps: stepsToRefute(columns.n) },
    onlyInvalid: true,
  });
  return answer.type === 'undecided' ? undefined : answer.type === 'invalid';
}
