/** Runs an exploration, with progress and limits, and finds the path to a wrong state. */
import { setImmediate } from 'node:timers/promises';
import { getHeapStatistics } from 'node:v8';
import type { ShownEvent } from '../../base/trace-event.ts';
import type { Model, Violation } from '../protocols/model/model.ts';
import { shortest, stepsAlong } from './path.ts';
import { stepText, traceOf } from './path-trace.ts';
import { type End, type Limits, type Order, Search } from './search.ts';
import { Space, type StepTaken } from './space.ts';

export interface ExploreOptions {
  readonly order?: Order;
  readonly limits?: Limits;
  /** Seed of random walks. Default 1. */
  readonly seed?: number;
  /** Aborted: it stops, and the verdict is unknown. */
  readonly signal?: AbortSignal;
  /** Called about each second. */
  readonly onProgress?: (search: Search, seconds: number) => void;
}

/** The path to a wrong state. */
export interface Counterexample {
  readonly violation: Violation;
  readonly steps: readonly StepTaken[];
  /** The steps as lines. */
  readonly lines: readonly string[];
  readonly events: readonly ShownEvent[];
}

export interface Explored {
  /** True: all states are right; `unknown`: not all were seen. */
  readonly valid: boolean | 'unknown';
  readonly end: End | { readonly type: 'interrupted' };
  readonly search: Search;
  readonly seconds: number;
  readonly counterexample?: Counterexample;
}

/** Number of states expanded between two looks at the clock. */
const SLICE = 1000;

/**
 * Explores a model until all states were seen, one is wrong, or a limit is reached. If the reduction left out states,
 * it then looks for a shorter path to a wrong state among all of them, unless they are too many.
 */
export async function explore(model: Model, options: ExploreOptions = {}): Promise<Explored> {
  const found = await run(model, options);
  const { counterexample, search } = found;
  if (counterexample === undefined || model.reduce !== true || search.order !== 'bfs') return found;
  const states = Math.min(options.limits?.states ?? Infinity, WHOLE * search.distinct + 10_000);
  const limits = { ...options.limits, states, depth: counterexample.steps.length - 1 };
  const whole = await run({ ...model, reduce: false }, { ...options, limits });
  return { ...found, counterexample: whole.counterexample ?? counterexample };
}

/** How many times more states may be explored to find a shorter counterexample. */
const WHOLE = 4;

async function run(model: Model, options: ExploreOptions): Promise<Explored> {
  const begun = performance.now();
  const seconds = (): number => (performance.now() - begun) / 1000;
  const search = new Search(
    new Space(model),
    options.order ?? 'bfs',
    options.limits,
    options.seed ?? 1,
  );
  let told = 0;
  while (!search.advance(SLICE) && options.signal?.aborted !== true) {
    // Signals come between two turns of the event loop.
    await setImmediate();
    if (seconds() - told < 1) continue;
    told = seconds();
    options.onProgress?.(search, told);
    if (isFull(options.limits?.bytes)) search.end = { type: 'limit', limit: 'bytes' };
  }
  const end = search.end ?? { type: 'interrupted' };
  const valid = end.type === 'complete' ? true : end.type === 'violation' ? false : 'unknown';
  const common = { valid, end, search, seconds: seconds() } as const;
  return end.type === 'violation'
    ? { ...common, counterexample: counterexampleOf(search, end.state, end.violation) }
    : common;
}

/** True: the process uses this much memory, or nearly all that the engine allows. */
function isFull(bytes = Infinity): boolean {
  const { used_heap_size: used, heap_size_limit: most } = getHeapStatistics();
  return process.memoryUsage.rss() > bytes || used > 0.9 * most;
}

/** The path to a wrong state, without unnecessary steps. */
export function counterexampleOf(
  search: Search,
  state: number,
  violation: Violation,
): Counterexample {
  const { space } = search;
  const path = stepsAlong(space, search.path(state));
  const bad = (end: Uint32Array): boolean => space.wrong(end)?.name === violation.name;
  const steps = shortest(space, path, bad);
  const lines = steps.map((step) => stepText(space, step));
  return { violation, steps, lines, events: traceOf(space, steps) };
}
