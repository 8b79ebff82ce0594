/** Measures the time of a phase. An application that starts slowly must not get fewer faults, so restarts do not count. */
import type { Clock } from './clock.ts';

export interface TimeLimits {
  /** The time for the phase, without restarts. */
  readonly budgetMs: number;
  /** The limit on its whole time. The default is the budget. */
  readonly limitMs?: number | undefined;
  /** Whether the essential work continues until that limit. */
  readonly allowsOvertime?: boolean | undefined;
}

/** The waits of a phase end this long after its limit, so that its last fault is usually still observed. */
export const GRACE_MS = 10_000;

export class Budget {
  readonly #limits: TimeLimits;
  readonly #clock: Pick<Clock, 'nowMs'>;
  readonly #services: { readonly restartMs: number };
  readonly #startMs: number;
  readonly #earlierRestartMs: number;

  constructor(
    limits: TimeLimits,
    clock: Pick<Clock, 'nowMs'>,
    services: { readonly restartMs: number },
  ) {
    this.#limits = limits;
    this.#clock = clock;
    this.#services = services;
    this.#startMs = clock.nowMs();
    this.#earlierRestartMs = services.restartMs;
  }

  get usedMs(): number {
    return this.#clock.nowMs() - this.#startMs;
  }

  /** The time until the limit, which is negative afterwards. */
  get leftMs(): number {
    const { budgetMs, limitMs = budgetMs } = this.#limits;
    return limitMs - this.usedMs;
  }

  /** The longest time that a wait may still take. */
  get waitMs(): number {
    return Math.max(0, this.leftMs + GRACE_MS);
  }

  /** Returns a new budget, whose limit is a share of the time that is left. */
  takeShare(share: number): Budget {
    const limitMs = share * this.leftMs;
    const budgetMs = Math.min(this.#limits.budgetMs, limitMs);
    return new Budget({ ...this.#limits, budgetMs, limitMs }, this.#clock, this.#services);
  }

  /** Returns whether less than a share of the budget has been used. */
  hasTime(share = 1): boolean {
    const restartMs = this.#services.restartMs - this.#earlierRestartMs;
    return this.leftMs > 0 && this.usedMs - restartMs < share * this.#limits.budgetMs;
  }

  hasEssentialTime(share = 1): boolean {
    const { budgetMs, limitMs = budgetMs, allowsOvertime } = this.#limits;
    return allowsOvertime === true ? this.usedMs < share * limitMs : this.hasTime(share);
  }
}
