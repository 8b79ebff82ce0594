/**
 * Measures whether the checker would have found a violation. Violations are planted into copies of what was judged
 * (`plants-in-columns.ts`, `plants-in-places.ts`, `plants-in-calls.ts`), each certain because of real time, and the
 * same algorithm judges the copies. If it misses one, its `valid` is worth nothing.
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

/** How many violations were planted, and how many of them were found. */
export interface Power {
  readonly planted: number;
  readonly found: number;
}

/** At most this many rows are judged again in all, so that the trial costs less than the check. */
const ROWS_MAX = 500_000;
/** Only this many operations of longer keys are used: if the beginning has no order, the whole has none. */
const BEGINNING = 50_000;

/** Plants each kind once into each key, the largest keys first, until `ROWS_MAX` is reached. */
export function measurePower(keys: readonly KeyAnswer[]): Power {
  return plantInOrder(plantingOrder(keys.map(sizeOf)), (key) => plantInto(keys[key] as KeyAnswer));
}

function sizeOf(key: KeyAnswer): number {
  return (key.columns ?? key.places)?.n ?? key.searched?.calls.length ?? 0;
}

/** Keys in the order in which they get violations: `sure` ones in any case, others only while nothing was planted. */
export interface Planting {
  readonly order: readonly number[];
  readonly sure: ReadonlySet<number>;
}

/** The largest keys first; `sizes`: how many operations each has; `share`: of all keys, where these are some. */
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

/** The sum of what `plant` did to the keys. */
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

/** Plants each kind once into one key, if the key has a place for it. */
export function plantInto(key: KeyAnswer): Power {
  const caught = PLANTS.map((plant) => tryPlant(key, plant)).filter((found) => found !== undefined);
  return { planted: caught.length, found: caught.filter(Boolean).length };
}

/** Was the planted violation found? Undefined: the key has no place for it, or a limit was reached. */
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
  // There may be too many operations of unknown outcome before it; at the beginning there are few.
  for (const length of BEGINNINGS)
    if (caught === undefined && calls.length > length)
      caught = tryInCalls(key.searched, beginning(calls, length), plant);
  return caught;
}

/** Plants into the beginning of long columns, and into the whole only if the beginning has no place. */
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

/** The first operations; those still open at the end of them stay open. */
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
