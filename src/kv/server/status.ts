/**
 * The response to `HERMES STATUS`, which combines the state machine's status with the host's. `client-info.ts` presents
 * the same data for users and Redis tools.
 */
import { readFileSync } from 'node:fs';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import type { NodeName, NodeStatus } from '../../base/operation.ts';

/** The version is read at load time, because a replica that has dropped root may no longer reach the file. */
const VERSION = programVersion();

/** The JSON document that `HERMES STATUS` returns. */
export interface ReplicaStatus extends NodeStatus {
  readonly name: NodeName;
  readonly protocol: string;
  readonly version: string;
  readonly pid: number;
  readonly uptimeMs: number;
  /** The longest event loop delay in the last one to two seconds, in ms. */
  readonly loopDelayMs: number;
  /** The resident set size, in bytes. */
  readonly memoryBytes: number;
  /** The memory that counts towards `maxMemoryBytes`, which is 0 if there is no limit. */
  readonly usedMemoryBytes: number;
  readonly maxMemoryBytes: number;
  readonly clients: number;
  /** The peers whose links are up, with the round-trip time of the last PING. */
  readonly links: readonly {
    readonly peer: NodeName;
    readonly incarnation: number;
    readonly roundTripUs: number | null;
  }[];
}

/** The metrics of the replica's process. */
export class ProcessStatus {
  readonly #startMs = performance.now();
  /** The event loop delays in the current second. */
  readonly #delays = monitorEventLoopDelay({ resolution: 10 });
  readonly #resetTimer: NodeJS.Timeout;
  /** The longest event loop delay in the previous second, in ms. */
  #previousMaxMs = 0;

  constructor() {
    this.#delays.enable();
    this.#resetTimer = setInterval(() => {
      this.#previousMaxMs = this.#longestMs();
      this.#delays.reset();
    }, 1000).unref();
  }

  now(): Pick<ReplicaStatus, 'version' | 'pid' | 'uptimeMs' | 'loopDelayMs' | 'memoryBytes'> {
    return {
      version: VERSION,
      pid: process.pid,
      uptimeMs: Math.floor(performance.now() - this.#startMs),
      loopDelayMs: Math.round(Math.max(this.#previousMaxMs, this.#longestMs()) * 100) / 100,
      memoryBytes: process.memoryUsage.rss(),
    };
  }

  close(): void {
    clearInterval(this.#resetTimer);
    this.#delays.disable();
  }

  #longestMs(): number {
    return this.#delays.count === 0 ? 0 : Math.max(0, this.#delays.max / 1e6 - 10);
  }
}

/** Returns the version from this program's `package.json`, whether it runs from the sources or from `dist`. */
function programVersion(): string {
  for (const relativePath of ['../../../package.json', '../../../../package.json']) {
    try {
      const file = JSON.parse(readFileSync(new URL(relativePath, import.meta.url), 'utf8')) as {
        name?: string;
        version?: string;
      };
      if (file.name === 'hermes' && file.version !== undefined) return file.version;
    } catch {
      // No readable package.json is at this path, so try the next candidate.
    }
  }
  return 'unknown';
}
