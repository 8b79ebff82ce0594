/**
 * Decides whether a replica is too full to admit writes. All replicas hold the same data, so without a limit they would run
 * out of memory together.
 */
import { totalmem } from 'node:os';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { FaultModel } from '../protocols/protocol.ts';

/** The default limit as a share of the available memory. A snapshot takes several copies of the data, and a fuzzy checkpoint none. */
const DEFAULT_SHARE = { withoutSnapshots: 0.6, withSnapshots: 0.125 } as const;
/** An empty replica already uses up to 30 MB. */
const MIN_DEFAULT_BYTES = 40 * 1024 * 1024;
/** Fragmentation is not counted as used, so the process and its heap are also kept below this share of their maximum. */
const MAX_SHARE = 0.85;
const CHECK_MS = 25;
/** A full replica collects garbage after this time, or after this much growth. */
const RECOLLECT_MS = 1000;
const RECOLLECT_BYTES = 8 * 1024 * 1024;

/** Returns the memory of the machine or the limit of the process's cgroup, whichever is less. */
function getAvailableBytes(): number {
  return Math.min(totalmem(), process.constrainedMemory() || Infinity);
}

export function defaultMaxMemory({ data, rejoinsEmpty }: FaultModel): number {
  const share =
    DEFAULT_SHARE[data === 'memory' || rejoinsEmpty ? 'withoutSnapshots' : 'withSnapshots'];
  return Math.max(MIN_DEFAULT_BYTES, Math.floor(getAvailableBytes() * share));
}

export class MemoryLimit {
  isExceeded = false;
  /** The limit, or 0 if there is none. */
  readonly maxBytes: number;
  readonly #maxResidentBytes = MAX_SHARE * getAvailableBytes();
  readonly #getReusableBytes: () => number;
  #timer: NodeJS.Timeout | undefined;
  #collection = { endMs: -Infinity, tookMs: 0, usedBytes: 0 };

  constructor(maxBytes: number, getReusableBytes: () => number) {
    this.maxBytes = maxBytes;
    this.#getReusableBytes = getReusableBytes;
  }

  /** Unlike the resident set size, this decreases when values are deleted. */
  get usedBytes(): number {
    const heap = getHeapStatistics();
    return heap.used_heap_size + heap.external_memory - this.#getReusableBytes();
  }

  start(): void {
    if (this.maxBytes > 0) this.#timer = setInterval(() => this.#check(), CHECK_MS).unref();
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  /** Garbage must not count, so the limit is exceeded only if a collection does not help. */
  #check(): void {
    if (!this.#isAboveLimit()) this.isExceeded = false;
    else if (this.#isCollectionDue()) {
      const startMs = performance.now();
      collectGarbage();
      const endMs = performance.now();
      this.#collection = { endMs, tookMs: endMs - startMs, usedBytes: this.usedBytes };
      this.isExceeded = this.#isAboveLimit();
    }
  }

  #isAboveLimit(): boolean {
    const heap = getHeapStatistics();
    return (
      this.usedBytes > this.maxBytes ||
      heap.used_heap_size > MAX_SHARE * heap.heap_size_limit ||
      process.memoryUsage.rss() > this.#maxResidentBytes
    );
  }

  #isCollectionDue(): boolean {
    const { endMs, tookMs, usedBytes } = this.#collection;
    const idleMs = performance.now() - endMs;
    const hasGrown = this.usedBytes > usedBytes + RECOLLECT_BYTES;
    return idleMs > (hasGrown ? tookMs : Math.max(RECOLLECT_MS, 20 * tookMs));
  }
}

let gc: NodeJS.GCFunction | undefined;

function collectGarbage(): void {
  if (gc === undefined) setFlagsFromString('--expose-gc');
  gc ??= runInNewContext('gc') as NodeJS.GCFunction;
  gc();
  // Buffers are freed in the background, and the next collection waits for that.
  gc({ type: 'minor' });
}
