/** Runs an exploration with limits and progress reports, and builds the counterexample if there is a violation. */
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
  /** The seed for random walks. The default is 1. */
  readonly seed?: number;
  /** Stops the exploration with an unknown verdict. */
  readonly signal?: AbortSignal;
  /** Called about once per second. */
  readonly onProgress?: (search: Search, seconds: number) => void;
}

/** The path to a state that violates an invariant. */
export interface Counterexample {
  readonly violation: Violation;
  readonly steps: readonly StepTaken[];
  /** One line of text per step. */
  readonly lines: readonly string[];
  readonly events: readonly ShownEvent[];
}

export interface Explored {
  /** The verdict, which is `unknown` if the search stopped before it visited every state. */
  readonly valid: boolean | 'unknown';
  readonly end: End | { readonly type: 'interrupted' };
  readonly search: Search;
  readonly seconds: number;
  readonly counterexample?: Counterexample;
}

/** The number of states to expand between checks of the clock. */
const SLICE = 1000;

/**
 * Explores a model until all states are visited, one violates an invariant, or a limit is reached. If the reduction
 * skipped states, a second, bounded search without it looks for a shorter counterexample.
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

/** The search for a shorter counterexample may visit this many times as many states as the first search. */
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
    // Yield to the event loop so that signals can be delivered.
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

/** Reports whether the process has exceeded `bytes` or is close to V8's heap limit. */
function isFull(bytes = Infinity): boolean {
  const { used_heap_size: used, heap_size_limit: most } = getHeapStatistics();
  return process.memoryUsage.rss() > bytes || used > 0.9 * most;
}

/** Builds the path to a violating state and removes unnecessary steps. */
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
