/** Runs a program to completion without a shell. */
import { spawn } from 'node:child_process';
import { Readable, type Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';

export interface RunOptions {
  readonly env?: NodeJS.ProcessEnv;
  /** The data for stdin, which is closed afterwards. */
  readonly input?: string | Uint8Array | AsyncIterable<Uint8Array> | undefined;
  /** The time after which the program is killed. There is no limit by default. */
  readonly timeoutMs?: number | undefined;
  /** Open file descriptors that the program inherits as 3, 4 and so on. */
  readonly descriptors?: readonly number[] | undefined;
  /** Kills the program when aborted. */
  readonly signal?: AbortSignal | undefined;
  /** Called with each chunk of stdout. */
  readonly onOutput?: ((text: string) => void) | undefined;
}

/** The exit status and output of a program. */
export interface Ended {
  readonly stdout: string;
  readonly stderr: string;
  readonly code: number | null;
  readonly signal: string | null;
  /** The error, if the program could not be started or was aborted. */
  readonly error?: Error;
}

/** Runs a program and resolves with its result. It rejects only if the input cannot be read. */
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
  // If no file descriptor is free, there is no stdin, and `exited` reports the error.
  const stdin = child.stdin as Writable | undefined;
  const [how] = await Promise.all([ended, stdin && feed(stdin, input)]);
  return how;
}

/** These errors mean that the program exited without reading its input. Its exit code explains why. */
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
