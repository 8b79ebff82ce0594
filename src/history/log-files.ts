/** Reads and masks stored logs. They are streamed, because a long run can write gigabytes. */
import { createReadStream, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { redactLog } from '../base/secrets.ts';
import { NEWLINE } from './columnar/characters.ts';
import { writeAtomically } from './write-atomically.ts';

/** Rewrites the logs in which a server or a client program has printed a secret. */
export async function redactLogs(directory: string): Promise<void> {
  for (const name of listLogs(directory)) {
    const file = join(directory, name);
    if (await hasSecret(file))
      await writeAtomically(
        file,
        redactedLines(file, (line) => `${line}\n`),
      );
  }
}

async function hasSecret(file: string): Promise<boolean> {
  for await (const line of readLines(file)) if (redactLog(line) !== line) return true;
  return false;
}

export async function* redactedLines(
  file: string,
  format: (line: string) => string,
): AsyncGenerator<string> {
  for await (const line of readLines(file)) yield format(redactLog(line));
}

/**
 * Yields the lines of a file after the first `skip`. Only a newline ends a line. `readline` also splits at a carriage
 * return, so its line numbers would differ from those in `log-times.jsonl`.
 */
export async function* readLines(file: string, skip = 0): AsyncGenerator<string> {
  let parts: Buffer[] = [];
  let line = 0;
  for await (const chunk of createReadStream(file) as AsyncIterable<Buffer>) {
    let start = 0;
    for (let end; (end = chunk.indexOf(NEWLINE, start)) >= 0; start = end + 1) {
      if (line++ < skip) continue;
      if (parts.length === 0) yield chunk.toString('utf8', start, end);
      else yield Buffer.concat([...parts, chunk.subarray(start, end)]).toString();
      parts = [];
    }
    if (line >= skip && start < chunk.length) parts.push(chunk.subarray(start));
  }
  if (parts.length > 0) yield Buffer.concat(parts).toString();
}

/** Symbolic links are skipped, because a link in an imported run could put any local file into its report. */
export function listLogs(directory: string): string[] {
  try {
    return readdirSync(directory, { withFileTypes: true })
      .flatMap((entry) => (entry.isFile() && entry.name.endsWith('.log') ? entry.name : []))
      .toSorted();
  } catch {
    return [];
  }
}
