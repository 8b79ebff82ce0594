/**
 * Runs external commands such as `docker` and `ssh`. Code that is shipped to containers and remote hosts cannot import
 * packages, so system tools run through `netns/tool.ts` instead.
 */
import { Readable } from 'node:stream';

export interface RunOptions {
  /** The complete environment. The default is that of this process. */
  readonly env?: NodeJS.ProcessEnv;
  /** The data for stdin, which is closed afterwards. */
  readonly input?: string | Uint8Array | AsyncIterable<Uint8Array> | undefined;
  /** The time after which the program is killed. There is no limit by default. */
  readonly timeoutMs?: number | undefined;
  /** Aborting this signal kills the program. */
  readonly signal?: AbortSignal | undefined;
  /** Called with each chunk of stdout. */
  readonly onOutput?: ((text: string) => void) | undefined;
}

/** The exit status and output of a program. */
export interface ProgramResult {
  readonly stdout: string;
  readonly stderr: string;
  /** Whether the program exited with status 0. */
  readonly succeeded: boolean;
  /** A description of how the program failed, such as `exit 1`. */
  readonly status: string;
  /** Whether the program is not installed. */
  readonly missing: boolean;
}

/** Runs a program without a shell. Failures are reported in the result. */
export async function runProgram(
  [command = '', ...args]: readonly string[],
  { env = process.env, input = '', timeoutMs = 0, signal, onOutput }: RunOptions = {},
): Promise<ProgramResult> {
  const { execa } = await import('./execa.ts');
  const isBuffered = typeof input === 'string' || input instanceof Uint8Array;
  const child = execa(command, args, {
    input: isBuffered ? input : Readable.from(input, { objectMode: false }),
    ...(signal !== undefined && { cancelSignal: signal }),
    env,
    extendEnv: false,
    timeout: timeoutMs,
    killSignal: 'SIGKILL',
    reject: false,
    stripFinalNewline: false,
    // execa would otherwise install signal handlers, and a cluster must keep running commands while it shuts down.
    cleanup: false,
  });
  if (onOutput !== undefined) child.stdout.on('data', (chunk: Buffer) => onOutput(String(chunk)));
  const result = await child;
  // There is no output if the program could not be spawned.
  const { stdout = '', stderr = '', exitCode } = result as Partial<typeof result>;
  let status = result.originalMessage || `exit ${exitCode}`;
  if (result.timedOut) status = `no response within ${timeoutMs / 1000} s`;
  else if (result.signal !== undefined) status = `killed by ${result.signal}`;
  else if (exitCode !== undefined && exitCode !== 0) status = `exit ${exitCode}`;
  const missing = exitCode === undefined && result.code === 'ENOENT';
  return { stdout, stderr, succeeded: !result.failed, status, missing };
}
