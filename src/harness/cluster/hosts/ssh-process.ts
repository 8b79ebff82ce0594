/** An ssh client that keeps running: its process, and its messages. */
import type { ChildProcess } from 'node:child_process';
import { type OnGroup, spawnGroup } from '../testbed/spawn-group.ts';

/** How many characters of ssh's messages are kept, to explain why it ended. */
const WORDS = 4_000;
const ENDS_WITHIN_MS = 3_000;

export class SshProcess {
  /** Resolves with how it ended; undefined: there is no ssh. */
  readonly ended: Promise<string | undefined>;
  readonly #child: ChildProcess;
  #said = '';

  constructor(command: readonly string[], onGroup: OnGroup) {
    const child = spawnGroup(command, { stdio: ['pipe', 'ignore', 'pipe'] }, onGroup);
    this.#child = child;
    child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      this.#said = (this.#said + text).slice(-WORDS);
    });
    this.ended = new Promise((resolve) => {
      child.once('error', () => resolve(undefined));
      child.once('close', (code, signal) => resolve(signal ?? `exit ${code}`));
    });
  }

  /** The end of its standard error. */
  get said(): string {
    return this.#said;
  }

  /** Closes its stdin, which also ends the program on the host. Resolves when ssh has ended. */
  async end(): Promise<void> {
    this.#child.stdin?.end();
    const late = setTimeout(() => this.kill(), ENDS_WITHIN_MS);
    await this.ended;
    clearTimeout(late);
  }

  kill(): void {
    this.#child.kill('SIGKILL');
  }
}
