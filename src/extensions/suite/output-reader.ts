/** Follows the files in which the programs of one service write their messages. */
import { closeSync, openSync, readdirSync, readSync, renameSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { StringDecoder } from 'node:string_decoder';
import { type Message, parseMessage, parseObject } from './messages.ts';

interface Position {
  offset: number;
  /** The start of a line whose end has not been written yet. */
  partial: string;
  /** The lines so far of a message that spans several. */
  pending: string;
  readonly decoder: StringDecoder;
}

/** Some suites write to `sdk.json`, which the platform accepts too. */
const MESSAGE_FILE = /\.jsonl$|^sdk\.json$/;
const LOCAL_FILE = /^local-.*\.jsonl$/;
const CHUNK_BYTES = 64 * 1024;

export class OutputReader {
  readonly #directory: string;
  readonly #service: string;
  readonly #positions = new Map<string, Position>();
  #rotations = 0;

  constructor(directory: string, service: string) {
    this.#directory = directory;
    this.#service = service;
  }

  /**
   * Renames the SDKs' local files. The process that has opened one keeps writing to it, and the next process creates a
   * new file instead of truncating that one.
   */
  rotate(): void {
    try {
      for (const name of this.#list().filter((each) => LOCAL_FILE.test(each)))
        renameSync(this.#locate(name), this.#locate(`rotated-${++this.#rotations}.jsonl`));
    } catch (error) {
      // The service may remove its files at any time.
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    }
  }

  /** Yields the new messages in batches. With `isFinal`, an incomplete message is reported instead of awaited. */
  *read(isFinal: boolean): Generator<Message[]> {
    this.rotate();
    const service = this.#service;
    if (this.#rotations > 0) yield [{ type: 'local', service }];
    for (const name of this.#list().filter((each) => MESSAGE_FILE.test(each)))
      for (const texts of this.#readMessages(name, isFinal))
        yield texts.flatMap((text) => parseMessage(text, service) ?? []);
  }

  *#readMessages(name: string, isFinal: boolean): Generator<string[]> {
    const position = this.#positions.getOrInsertComputed(name, () => ({
      offset: 0,
      partial: '',
      pending: '',
      decoder: new StringDecoder(),
    }));
    const size = statSync(this.#locate(name), { throwIfNoEntry: false })?.size ?? 0;
    // A script may overwrite its file instead of appending to it.
    if (size < position.offset) position.offset = 0;
    while (position.offset < size) {
      const chunk = readChunk(this.#locate(name), position.offset);
      if (chunk.length === 0) break;
      position.offset += chunk.length;
      const lines = (position.partial + position.decoder.write(chunk)).split('\n');
      position.partial = lines.pop() as string;
      yield [...joinLines(lines, position)];
    }
    const rest = position.pending + position.partial;
    // A script may omit the newline after its message.
    if (rest === '' || (!isFinal && parseObject(rest) === undefined)) return;
    position.pending = '';
    position.partial = '';
    yield [rest];
  }

  #list(): string[] {
    const entries = readdirSync(this.#directory, { withFileTypes: true });
    return entries.filter((entry) => entry.isFile()).map(({ name }) => name);
  }

  #locate(name: string): string {
    return join(this.#directory, name);
  }
}

/**
 * Yields the text of each complete message. The Python SDK up to 0.1.17 indents a message over several lines, also in
 * its local file, so the library cannot mark the boundaries. Only the outermost braces are not indented.
 */
function* joinLines(lines: readonly string[], position: Position): Generator<string> {
  for (const line of lines) {
    // A message that was cut short must not hide the next one.
    if (position.pending !== '' && line.startsWith('{')) {
      yield position.pending;
      position.pending = '';
    }
    const isLast = position.pending === '' ? !line.trimEnd().endsWith('{') : line.startsWith('}');
    if (isLast) yield position.pending + line;
    position.pending = isLast ? '' : `${position.pending}${line}\n`;
  }
}

function readChunk(path: string, offset: number): Buffer {
  const buffer = Buffer.allocUnsafe(CHUNK_BYTES);
  const descriptor = openSync(path, 'r');
  try {
    return buffer.subarray(0, readSync(descriptor, buffer, 0, CHUNK_BYTES, offset));
  } finally {
    closeSync(descriptor);
  }
}
