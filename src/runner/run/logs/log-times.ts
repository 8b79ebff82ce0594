/**
 * Timestamps the lines of the nodes' logs without changing them. During the run it only samples the size of each file,
 * which works on every runtime and costs the same however much a node writes. Afterwards it converts the sizes to line
 * numbers, which remain valid when secrets are masked.
 */
import { createReadStream, statSync } from 'node:fs';
import type { NodeName } from '../../../base/operation.ts';
import { NEWLINE } from '../../../history/columnar/characters.ts';
import type { RunDirectory } from '../../../history/store.ts';
import { writeAtomically } from '../../../history/write-atomically.ts';
import { nodeLogs } from './run-logs.ts';

/**
 * A line of `log-times.jsonl`: at `time`, in nanoseconds on the run's clock, the node's log had grown to `lines` lines.
 * A node's first record is the time at which its log appeared.
 */
export interface LogTime {
  readonly time: number;
  readonly node: NodeName;
  readonly lines: number;
}

type Size = readonly [ms: number, bytes: number];

const POLL_MS = 10;

export class LogWatcher {
  readonly #directory: RunDirectory;
  readonly #sizes = new Map<NodeName, Size[]>();
  readonly #timer: NodeJS.Timeout;
  #originMs: number | undefined;
  #saved: Promise<void> | undefined;

  constructor(directory: RunDirectory, pollMs = POLL_MS) {
    this.#timer = setInterval(() => this.#poll(), pollMs).unref();
    this.#directory = directory;
  }

  /** Sets the current time as time 0. If the workload never starts, time 0 is the end of the run. */
  begin(): void {
    this.#poll();
    this.#originMs = performance.now();
  }

  /** Stops watching and writes `log-times.jsonl`. Call it before the logs are rewritten. It is idempotent. */
  save(): Promise<void> {
    return (this.#saved ??= this.#save());
  }

  async #save(): Promise<void> {
    clearInterval(this.#timer);
    this.#poll();
    if (this.#sizes.size > 0) await writeAtomically(this.#directory.logTimes, this.#records());
  }

  #poll(): void {
    const ms = performance.now();
    for (const [node, file] of nodeLogs(this.#directory.nodes)) {
      const bytes = fileSize(file);
      const sizes = this.#sizes.getOrInsertComputed(node, (): Size[] => []);
      // A program that reopens its log may truncate it, which invalidates the earlier sizes.
      if (bytes < (sizes.at(-1)?.[1] ?? 0)) sizes.length = 0;
      if (bytes !== sizes.at(-1)?.[1]) sizes.push([ms, bytes]);
    }
  }

  async *#records(): AsyncGenerator<string> {
    const originMs = this.#originMs ?? performance.now();
    for (const [node, file] of nodeLogs(this.#directory.nodes)) {
      for await (const [ms, lines] of countLines(file, this.#sizes.get(node) ?? [])) {
        const record: LogTime = { time: Math.round((ms - originMs) * 1e6), node, lines };
        yield `${JSON.stringify(record)}\n`;
      }
    }
  }
}

function fileSize(file: string): number {
  try {
    return statSync(file).size;
  } catch {
    return 0;
  }
}

/** Converts each size to the number of lines that had begun by then, reading the file once. */
async function* countLines(
  file: string,
  sizes: readonly Size[],
): AsyncGenerator<readonly [ms: number, lines: number]> {
  let next = 0;
  let offset = 0;
  let lines = 1;
  if (sizes[0]?.[1] === 0) yield [sizes[next++]![0], 0];
  for await (const chunk of createReadStream(file) as AsyncIterable<Buffer>) {
    let newline = chunk.indexOf(NEWLINE);
    const countBefore = (end: number): void => {
      for (; newline >= 0 && newline < end; newline = chunk.indexOf(NEWLINE, newline + 1)) lines++;
    };
    for (let size = sizes[next]; size && size[1] <= offset + chunk.length; size = sizes[++next]) {
      // A newline in the last byte does not begin another line yet.
      countBefore(size[1] - offset - 1);
      yield [size[0], lines];
    }
    countBefore(chunk.length);
    offset += chunk.length;
  }
}
