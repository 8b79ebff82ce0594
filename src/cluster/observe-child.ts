import type { ChildProcess } from 'node:child_process';
import type { Readable } from 'node:stream';
import { waitAtMost } from '../base/timers.ts';

/** The number of characters to keep from the end of the output, where a failure is explained. */
const MAX_OUTPUT = 16_384;

export interface ObservedChild {
  /** Resolves with the signal or with a text such as `exit 1`, or with undefined if the program could not be started. */
  readonly ended: Promise<string | undefined>;
  /** Returns the end of the output so far. */
  output(): string;
  /** Closes stdin, and kills the process if it has not exited after `graceMs`. */
  end(graceMs: number): Promise<void>;
}

/** Follows a process until its exit, and records the given streams. */
export function observeChild(
  child: ChildProcess,
  streams: readonly (Readable | null)[] = [child.stderr],
): ObservedChild {
  let output = '';
  const record = (text: string): void => void (output = (output + text).slice(-MAX_OUTPUT));
  for (const stream of streams) stream?.setEncoding('utf8').on('data', record);
  const ended = new Promise<string | undefined>((resolve) => {
    child.on('error', ({ message }) => record(message)).on('error', () => resolve(undefined));
    child.once('close', (code, signal) => resolve(signal ?? `exit ${code}`));
  });
  const end = async (graceMs: number): Promise<void> => {
    child.stdin?.end();
    await waitAtMost(graceMs, ended);
    child.kill('SIGKILL');
    await ended;
  };
  return { ended, output: () => output, end };
}
