/**
 * Limits how many clusters run at once. On an overloaded machine, nodes miss their heartbeats and runs make no
 * progress, so a job is added only if the idle processors and the free memory can hold one like the others.
 */
import { cpus } from 'node:os';

/** The processor times are cumulative. */
export interface MachineSample {
  readonly idleMs: number;
  readonly totalMs: number;
  readonly freeBytes: number;
}

/** A shorter measurement could fall entirely into the start of a cluster or an election. */
export const WINDOW_MS = 10_000;
const MAX_STARTUP_MS = 60_000;
const SPARE_BUSY = 0.8;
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
  #raisedAtMs = -Infinity;
  /** How long new clusters may take to start, judging by the first round. Until then, they may use little of the machine. */
  #startupMs: number | undefined;

  /** Only an overloaded round lowers the limit below `initial`. */
  constructor(initial: number, max: number, sample: () => MachineSample = sampleMachine) {
    this.limit = this.#peak = this.#initial = Math.min(initial, max);
    this.#max = max;
    this.#sample = sample;
    this.#window = { ...sample(), startMs: 0 };
    this.#initialFreeBytes = this.#window.freeBytes;
  }

  get state(): { readonly limit: number; readonly max: number } {
    return { limit: this.limit, max: this.#peak };
  }

  /** Adjusts the limit while rounds are running, because those of a slow system end only once a minute. */
  update(nowMs: number): void {
    if (this.#startupMs !== undefined)
      this.record({ startMs: nowMs, endMs: nowMs, overloaded: false });
  }

  /** Adjusts the limit after a round. */
  record(round: {
    readonly startMs: number;
    readonly endMs: number;
    readonly overloaded: boolean;
  }): void {
    const { startMs, endMs, overloaded } = round;
    this.#startupMs ??= Math.min(MAX_STARTUP_MS, 2 * (endMs - startMs));
    // A round that started before the last decrease says nothing about the current limit.
    if (startMs < this.#loweredAtMs) return;
    if (!overloaded && endMs - this.#window.startMs < WINDOW_MS) return;
    const now = this.#sample();
    const isStarting = endMs < this.#raisedAtMs + this.#startupMs;
    const change = overloaded ? -1 : isStarting ? 0 : this.#chooseChange(now);
    this.#window = { ...now, startMs: endMs };
    if (change < 0) this.#loweredAtMs = endMs;
    if (change > 0 && this.limit < this.#max) this.#raisedAtMs = endMs;
    this.limit = Math.max(1, Math.min(this.#max, this.limit + change));
    this.#peak = Math.max(this.#peak, this.limit);
  }

  #chooseChange({ idleMs, totalMs, freeBytes }: MachineSample): number {
    if (this.limit < this.#initial) return 1;
    const busy = 1 - (idleMs - this.#window.idleMs) / (totalMs - this.#window.totalMs);
    if (busy > MAX_BUSY || freeBytes < RESERVED_BYTES) return this.limit > this.#initial ? -1 : 0;
    const usedBytes = Math.max(1, this.#initialFreeBytes - freeBytes);
    // The estimate attributes all load to the jobs, although other programs may cause most of it.
    const estimate = Math.floor(this.limit * (TARGET_BUSY / busy - 1));
    const byProcessors = Math.max(estimate, busy < SPARE_BUSY ? 1 : 0);
    const byMemory = Math.floor((this.limit * (freeBytes - RESERVED_BYTES)) / (2 * usedBytes));
    // The limit at most doubles, because later clusters may be larger.
    // A window in which no processor time was counted gives no estimate.
    return Math.min(this.limit, byProcessors, byMemory) || 0;
  }
}
