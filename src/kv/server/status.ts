/**
 * The answer to `HERMES STATUS`: the machine's own status, and what only the host knows. `client-info.ts` has the same
 * for people and Redis tools.
 */
import { readFileSync } from 'node:fs';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import type { NodeName, NodeStatus } from '../../base/operation.ts';

/** The version is read at load time, because a replica that has dropped root may no longer reach the file. */
const VERSION = programVersion();

/** The document of `HERMES STATUS`. */
export interface ReplicaStatus extends NodeStatus {
  readonly name: NodeName;
  readonly protocol: string;
  readonly version: string;
  readonly pid: number;
  readonly uptimeMs: number;
  /** Longest delay of the event loop in the last one to two seconds, ms. */
  readonly loopDelayMs: number;
  /** Resident set, bytes. */
  readonly memoryBytes: number;
  readonly clients: number;
  /** Peers to which a link is up, with the round-trip time of a PING. */
  readonly links: readonly {
    readonly peer: NodeName;
    readonly incarnation: number;
    readonly roundTripUs: number | null;
  }[];
}

/** The figures of the replica's process. */
export class ProcessStatus {
  readonly #startMs = performance.now();
  /** Of the event loop, in the present second. */
  readonly #delays = monitorEventLoopDelay({ resolution: 10 });
  readonly #roll: NodeJS.Timeout;
  /** Longest delay in the second before. */
  #beforeMs = 0;

  constructor() {
    this.#delays.enable();
    this.#roll = setInterval(() => {
      this.#beforeMs = this.#longestMs();
      this.#delays.reset();
    }, 1000).unref();
  }

  now(): Pick<ReplicaStatus, 'version' | 'pid' | 'uptimeMs' | 'loopDelayMs' | 'memoryBytes'> {
    return {
      version: VERSION,
      pid: process.pid,
      uptimeMs: Math.floor(performance.now() - this.#startMs),
      loopDelayMs: Math.round(Math.max(this.#beforeMs, this.#longestMs()) * 100) / 100,
      memoryBytes: process.memoryUsage.rss(),
    };
  }

  close(): void {
    clearInterval(this.#roll);
    this.#delays.disable();
  }

  #longestMs(): number {
    return this.#delays.count === 0 ? 0 : Math.max(0, this.#delays.max / 1e6 - 10);
  }
}

/** Version in the `package.json` of this program, from sources and from `dist` alike. */
function programVersion(): string {
  for (const up of ['../../../package.json', '../../../../package.json']) {
    try {
      const file = JSON.parse(readFileSync(new URL(up, import.meta.url), 'utf8')) as {
        name?: string;
        version?: string;
      };
      if (file.name === 'hermes' && file.version !== undefined) return file.version;
    } catch {
      // Try the other path.
    }
  }
  return 'unknown';
}
