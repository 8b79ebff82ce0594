/** The output of `hermes bench --json`: the measurements and the conditions under which they were taken. */
import { readFile } from 'node:fs/promises';
import { UserError } from '../base/user-error.ts';
import type { Crash } from './crash.ts';
import type { Row } from './row.ts';

export interface BenchDocument {
  /** The format version. */
  readonly hermesBench: 1;
  readonly command: string;
  readonly at: string;
  readonly machine: string;
  /** The one-minute load average before the benchmark started. */
  readonly loadBefore: number;
  /**
   * True if all nodes had equal CPU shares, false if that was not requested, or the reason that it was not possible.
   */
  readonly equalCpu: boolean | string;
  readonly rows: readonly Row[];
  readonly crashes: readonly Crash[];
  /** The measurements that failed, if any, with their reasons. */
  readonly missing?: readonly string[];
}

/** Reads a benchmark result. Throws a `UserError` if the file is not one. */
export async function readDocument(path: string): Promise<BenchDocument> {
  const text = await readFile(path, 'utf8');
  try {
    const found = JSON.parse(text) as Partial<BenchDocument> | null;
    if (found?.hermesBench === 1 && Array.isArray(found.rows)) return found as BenchDocument;
  } catch {
    // Invalid JSON gets the same error as a wrong format.
  }
  throw new UserError(
    `${path} is not a benchmark result.`,
    `Create one with: hermes bench --json > ${path}`,
  );
}
