/** Remembers how each action behaves when it runs alone, which shows whether one of its calls is waiting. It is pure. */
import type { Call } from './call.ts';

export interface Baseline {
  /** The duration of its latest call, and one that hardly any of its calls exceed. */
  readonly latestMs: number;
  readonly longMs: number;
  /** The points of the steps that its calls have taken. */
  readonly points: ReadonlySet<string>;
}

const UNKNOWN: Baseline = { latestMs: 0, longMs: 0, points: new Set() };

export class Baselines {
  readonly #byAction = new Map<string, Baseline>();
  /** The three longest durations of each action. */
  readonly #longestMs = new Map<string, number[]>();

  add({ action, steps }: Pick<Call, 'action' | 'steps'>, latestMs: number): void {
    const longestMs = [...(this.#longestMs.get(action) ?? []), latestMs].toSorted((a, b) => b - a);
    // One call may have met a cold instance, whereas a slow input occurs in at least two.
    const longMs = longestMs[longestMs.length > 2 ? 1 : 0] as number;
    const points = new Set([...this.get(action).points, ...steps.map(({ point }) => point)]);
    this.#longestMs.set(action, longestMs.slice(0, 3));
    this.#byAction.set(action, { latestMs, longMs, points });
  }

  get(action: string): Baseline {
    return this.#byAction.get(action) ?? UNKNOWN;
  }
}
