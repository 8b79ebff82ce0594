/** Wraps a long-running `ssh` process and collects its error output. */
import type { ChildProcess } from 'node:child_process';
import { spawnGroup } from '../watchdog.ts';

/** The number of trailing stderr characters that are kept to explain an exit. */
const STDERR_LIMIT = 4_000;
const EXIT_TIMEOUT_MS = 3_000;

export class SshProcess {
  /** Resolves with the signal or exit code, or with undefined if `ssh` could not be started. */
  readonly ended: Promise<string | undefined>;
  readonly #child: ChildProcess;
  #stderr = '';

  constructor(command: readonly string[]) {
    const child = spawnGroup(command, { stdio: ['pipe', 'ignore', 'pipe'] });
    this.#child = child;
    child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      this.#stderr = (this.#stderr + text).slice(-STDERR_LIMIT);
    });
    this.ended = new Promise((resolve) => {
      child.once('error', () => resolve(undefined));
      child.once('close', (code, signal) => resolve(signal ?? `exit ${code}`));
    });
  }

  /** The tail of the process's stderr. */
  get stderr(): string {
    return this.#stderr;
  }

  /** Closes stdin, which also stops the remote command, and waits for `ssh` to exit. */
  async end(): Promise<void> {
    this.#child.stdin?.end();
    const timer = setTimeout(() => this.kill(), EXIT_TIMEOUT_MS);
    await this.ended;
    clearTimeout(timer);
  }

  kill(): void {
    this.#child.kill('SIGKILL');
  }
}
