/** Writes `jepsen.log` in Jepsen's format, with a timestamp, thread and logger on each line. */
import { GrowingFile } from './growing-file.ts';

export class TestLog {
  readonly #file: GrowingFile;
  readonly #isJson: boolean;

  /** Writes JSON Lines instead of text if `isJson` is set. */
  constructor(path: string, isJson: boolean) {
    this.#file = new GrowingFile(path);
    this.#isJson = isJson;
  }

  add(thread: string, speaker: string, message: string, level: 'INFO' | 'WARN' = 'INFO'): void {
    const at = new Date().toISOString();
    this.#file.add(
      this.#isJson
        ? `${JSON.stringify({ timestamp: at, level, thread, logger: speaker, message })}\n`
        : `${at.slice(0, 10)} ${at.slice(11, 23).replace('.', ',')}{GMT}\t${level}\t[${thread}] ${speaker}: ${message}\n`,
    );
  }

  close(): void {
    this.#file.close();
  }
}
