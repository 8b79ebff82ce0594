/** The limits of a frontier search. */
export interface FrontierLimits {
  /** The maximum number of configurations to examine. */
  readonly steps: number;
  readonly bytes: number;
  /** Called periodically with the operation whose return the search has reached. */
  readonly onReached?: ((at: number, open: number) => void) | undefined;
}

export class LimitReached extends Error {
  readonly reason: 'budget' | 'memory';
  constructor(reason: 'budget' | 'memory') {
    super(reason);
    this.reason = reason;
  }
}
