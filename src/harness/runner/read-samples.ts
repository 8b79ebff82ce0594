/** Reads `events.jsonl` for drawings. */
import { readFile } from 'node:fs/promises';

/** Changes, faults and phases in order, without samples of state. A line that breaks off is skipped. */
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
