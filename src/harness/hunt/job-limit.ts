/**
 * Limits how many clusters run at once. On an overloaded machine, nodes miss their heartbeats and runs make no
 * progress, so a job is added only if the idle processors and the free memory can hold one like the others.
 */
import { cpus } from 'node:os';
import type { HuntProgress } from './hunt-result.ts';

/** The processor times are cumulative. */
export interface MachineSample {
  readonly idleMs: number;
  readonly totalMs: number;
  readonly freeBytes: number;
}

/** A shorter measurement could fall entirely into the start of a cluster or an election. */
const WINDOW_MS = 15_000;
const TARGET_BUSY = 0.9;
const MAX_BUSY = 0.97;
const RESERVED_BYTES = 512 * 2 ** 20;

function sampleMachine(): MachineSample {
  const times = cpus().map((cpu) => cpu.times);
  return {
    idleMs: times.reduce((sum, { idle }) => sum + idle, 0),
    totalMs: times.flatMap((each) => Object.values(each)).reduce((sum, ms) => sum + ms, 0),
    freeBytes: process.availableMemory(),
  };
}

export class JobLimit {
  limit: number;
  readonly #initial: number;
  readonly #max: number;
  readonly #sample: () => MachineSample;
  readonly #initialFreeBytes: number;
  #window: MachineSample & { readonly startMs: number };
  #peak: number;
  #loweredAtMs = -Infinity;

  /** Only an overloaded round lowers the limit below `initial`. */
  constructor(initial: number, max: number, sample: () => MachineSample = sampleMachine) {
    this.limit = this.#peak = this.#initial = Math.min(initial, max);
    this.#max = max;
    this.#sample = sample;
    this.#window = { ...sample(), startMs: 0 };
    this.#initialFreeBytes = this.#window.freeBytes;
  }

  get state(): HuntProgress['jobs'] {
    return { limit: this.limit, max: this.#peak };
  }

  /** Adjusts the limit after a round. */
  record(round: {
    readonly startMs: number;
    readonly endMs: number;
    readonly overloaded: boolean;
  }): void {
    const { startMs, endMs, overloaded } = round;
    // A round that started before the last decrease says nothing about the current limit.
    if (startMs < this.#loweredAtMs) return;
    if (!overloaded && endMs - this.#window.startMs < WINDOW_MS) return;
    const now = this.#sample();
    const change = overloaded ? -1 : this.#chooseChange(now);
    this.#window = { ...now, startMs: endMs };
    if (change < 0) this.#loweredAtMs = endMs;
    this.limit = Math.max(1, Math.min(this.#max, this.limit + change));
    this.#peak = Math.max(this.#peak, this.limit);
  }

  #chooseChange({ idleMs, totalMs, freeBytes }: MachineSample): number {
    if (this.limit < this.#initial) return 1;
    const busy = 1 - (idleMs - this.#window.idleMs) / (totalMs - this.#window.totalMs);
    if (busy > MAX_BUSY || freeBytes < RESERVED_BYTES) return this.limit > this.#initial ? -1 : 0;
    const usedBytes = Math.max(1, this.#initialFreeBytes - freeBytes);
    // The limit at most doubles, because later clusters may be larger.
    const growth = Math.min(
      1,
      TARGET_BUSY / busy - 1,
      (freeBytes - RESERVED_BYTES) / (2 * usedBytes),
    );
    return growth > 0 ? Math.floor(this.limit * growth) : 0;
  }
}
