import { parseMegabytes } from '../base/megabytes.ts';
import { MEMORY_MB } from '../checkers/analyze/check-in-worker.ts';

/** Parses `--check-memory` into megabytes. The default is a quarter of the machine's memory. */
export function parseMemoryMb(text: string | undefined): number {
  return text === undefined ? MEMORY_MB : parseMegabytes(text, '--check-memory');
}
