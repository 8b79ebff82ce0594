/** The limits of a frontier search. */
export interface FrontierLimits {
  /** The maximum number of configurations to examine. */
  readonly steps: number;
  readonly bytes: number;
  /** Called periodically with the operation whose return the search has reached. */
  readonly onReached?: ((at: number, open: number) => void) | undefined;
}

const BASE_STEP_LIMIT = 1_000_000;
const STEPS_PER_OPERATION = 200;

/** Returns the default number of configurations that the search of a key may examine. */
export function getDefaultStepLimit(operations: number): number {
  return BASE_STEP_LIMIT + STEPS_PER_OPERATION * operations;
}

export class LimitReached extends Error {
  readonly reason: 'budget' | 'memory';
  constructor(reason: 'budget' | 'memory') {
    super(reason);
    this.reason = reason;
  }
}
