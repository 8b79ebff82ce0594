/**
 * The entry point of every container. It reads one JSON line from stdin that names a command, and then execs that
 * command. This hides arguments and secrets from the engine. A sandbox never receives the line.
 *
 *     {"command":"/usr/local/bin/node","args":["…"],"env":{}}
 *
 * The rest of stdin is left unread for the process. If stdin closes before the line is complete, the container exits.
 */
import { readSync } from 'node:fs';

export interface Launch {
  readonly command: string;
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

const STDIN = 0;
const NEWLINE = 10;
const POLL_INTERVAL_MS = 5;

/** Reads the first line of stdin one byte at a time, so that everything after the line stays in the pipe. */
function readFirstLine(): string | undefined {
  const bytes: number[] = [];
  for (const byte = new Uint8Array(1); byte[0] !== NEWLINE;) {
    try {
      if (readSync(STDIN, byte) === 0) return undefined;
      bytes.push(...byte);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code === 'EOF') return undefined;
      if (code !== 'EAGAIN') throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, POLL_INTERVAL_MS);
    }
  }
  return Buffer.from(bytes).toString('utf8');
}

const line = readFirstLine();
if (line === undefined) process.exit(0);
const { command, args, env } = JSON.parse(line) as Launch;
process.removeAllListeners('warning');
process.on('warning', () => {});
process.execve!(command, [command, ...args], {
  ...process.env,
  ...env,
} as NodeJS.ProcessEnv);
