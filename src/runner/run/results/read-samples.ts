/** Reads `events.jsonl` for charts. */
import { readFile } from 'node:fs/promises';

/** Returns the changes, faults and phases in order, without the status samples. A truncated line is skipped. */
export async function readSamples(path: string): Promise<Readonly<Record<string, unknown>>[]> {
  const text = await readFile(path, 'utf8');
  return text.split('\n').flatMap((line) => {
    if (line === '' || line.includes('"type":"status"')) return [];
    try {
      return [JSON.parse(line) as Record<string, unknown>];
    } catch {
      return [];
    }
  });
}
