/** Runs a program to its end, without a shell. */
import { spawn } from 'node:child_process';
import { Readable, type Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';

export interface RunOptions {
  readonly env?: NodeJS.ProcessEnv;
  /** Written to stdin, which is then closed. */
  readonly input?: string | Uint8Array | AsyncIterable<Uint8Array> | undefined;
  /** After this time the program is killed; absent: never. */
  readonly timeoutMs?: number | undefined;
  /** Open descriptors that the program gets as 3, 4, … */
  readonly descriptors?: readonly number[] | undefined;
  /** Kills the program. */
  readonly signal?: AbortSignal | undefined;
  /** Called with stdout as it comes. */
  readonly onOutput?: ((text: string) => void) | undefined;
}

/** How a program ended, and what it printed. */
export interface Ended {
  readonly stdout: string;
  readonly stderr: string;
  readonly code: number | null;
  readonly signal: string | null;
  /** Set if it could not be started, or was aborted. */
  readonly error?: Error;
}

/** Rejects only if the input cannot be read. */
export async function runProgram(
  [command = '', ...args]: readonly string[],
  { env, input = '', timeoutMs, descriptors = [], signal, onOutput }: RunOptions,
): Promise<Ended> {
  const child = spawn(command, args, {
    stdio: ['pipe', 'pipe', 'pipe', ...descriptors],
    env,
    timeout: timeoutMs,
    killSignal: 'SIGKILL',
    signal,
  });
  let [stdout, stderr] = ['', ''];
  child.stdout?.setEncoding('utf8').on('data', (text: string) => {
    stdout += text;
    onOutput?.(text);
  });
  child.stderr?.setEncoding('utf8').on('data', (text: string) => (stderr += text));
  const ended = new Promise<Ended>((resolve) => {
    child.on('error', (error) => resolve({ stdout, stderr, code: null, signal: null, error }));
    child.on('close', (code, by) => resolve({ stdout, stderr, code, signal: by }));
  });
  // Without a free descriptor there is no stdin, and `ended` says so.
  const stdin = child.stdin as Writable | undefined;
  const [how] = await Promise.all([ended, stdin && feed(stdin, input)]);
  return how;
}

/** A program that ends without reading its input says why by its exit code. */
const UNREAD = ['EPIPE', 'ECONNRESET', 'ERR_STREAM_PREMATURE_CLOSE'];

async function feed(stdin: Writable, input: NonNullable<RunOptions['input']>): Promise<void> {
  stdin.on('error', () => {});
  if (typeof input === 'string' || input instanceof Uint8Array) return void stdin.end(input);
  await pipeline(Readable.from(input, { objectMode: false }), stdin).catch(
    (error: NodeJS.ErrnoException) => {
      if (!UNREAD.includes(error.code ?? '')) throw error;
    },
  );
}
