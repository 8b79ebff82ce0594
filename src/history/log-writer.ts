/** Stores the output of programs with its secrets masked, so that even a run that is killed leaves none. */
import { randomUUID } from 'node:crypto';
import { appendFileSync, mkdirSync, openSync, readSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { redactLog } from '../base/secrets.ts';

const MAX_LINE_BYTES = 1_048_576;
/** A program that floods its log must not starve the other work of this process, so each poll reads at most this much. */
const CHUNK_BYTES = 262_144;
const OVERLAP_BYTES = 64;
const POLL_MS = 10;

/** Appends only complete lines to a log, because a program may write a secret in several parts. */
export class LogWriter {
  readonly #file: string;
  #pending = Buffer.alloc(0);

  constructor(file: string) {
    this.#file = file;
    mkdirSync(dirname(file), { recursive: true });
    appendFileSync(file, '');
  }

  write(chunk: Buffer | string): void {
    const bytes = Buffer.concat([this.#pending, Buffer.from(chunk)]);
    const end =
      bytes.length > MAX_LINE_BYTES
        ? Math.max(bytes.lastIndexOf('\n'), bytes.lastIndexOf(' ')) + 1 || bytes.length
        : bytes.lastIndexOf('\n') + 1;
    this.#pending = bytes.subarray(end);
    this.#append(bytes.subarray(0, end));
  }

  /** Stores the unfinished line of a program that has exited. */
  flush(): void {
    this.#append(this.#pending);
    this.#pending = Buffer.alloc(0);
  }

  #append(bytes: Buffer): void {
    if (bytes.length === 0) return;
    const text = bytes.toString();
    const masked = redactLog(text);
    try {
      appendFileSync(this.#file, masked === text ? bytes : masked);
    } catch {
      // A full disk or a removed run must not stop the process that controls the nodes.
    }
  }
}

/**
 * Copies a node's output to its log through an unlinked file, for as long as this process lives. A pipe would block the
 * node while hermes is busy, and Node.js drops what it has queued for a pipe when it exits.
 */
export class OutputCapture {
  /** The file to which the node writes. It holds the output without masks. */
  readonly descriptor: number;
  readonly #writer: LogWriter;
  readonly #buffer = Buffer.alloc(CHUNK_BYTES);
  #position = 0;
  /** The bytes before `#position`. They change if a script truncates the file, as `echo > /dev/stderr` does. */
  #overlap = Buffer.alloc(0);

  constructor(file: string) {
    this.#writer = new LogWriter(file);
    const path = `${file}.${randomUUID()}`;
    this.descriptor = openSync(path, 'ax+', 0o600);
    rmSync(path);
    setInterval(() => this.#copyChunk(), POLL_MS).unref();
  }

  /** Stores all output of a node that has exited. */
  flush(): void {
    while (this.#copyChunk());
    this.#writer.flush();
  }

  /** Returns whether more output may be waiting. */
  #copyChunk(): boolean {
    const skipped = this.#overlap.length;
    const length = readSync(this.descriptor, this.#buffer, { position: this.#position - skipped });
    const bytes = this.#buffer.subarray(0, length);
    if (!bytes.subarray(0, skipped).equals(this.#overlap)) {
      this.#position = 0;
      this.#overlap = Buffer.alloc(0);
      return true;
    }
    if (length === skipped) return false;
    this.#position += length - skipped;
    this.#overlap = Buffer.from(bytes.subarray(-OVERLAP_BYTES));
    this.#writer.write(bytes.subarray(skipped));
    return length === CHUNK_BYTES;
  }
}
