/** The output of `hermes bench --json`: the measurements and the conditions under which they were taken. */
import { readFile } from 'node:fs/promises';
import { UserError } from '../base/user-error.ts';
import type { Crash } from './crash.ts';
import type { Row } from './row.ts';
import type { SimulatedResults } from './simulated/results.ts';
import type { WanResults } from './wan/wan-figures.ts';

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
  /** The simulated results of `--figures paper`. */
  readonly simulated?: SimulatedResults;
  /** The results of `--figures wan`. */
  readonly wan?: WanResults;
  /** The measurements that failed, if any, with their reasons. */
  readonly missing?: readonly string[];
}

/** Reads the JSON output of `hermes bench`. Throws a `UserError` if the file has any other format. */
export async function readDocument(path: string): Promise<BenchDocument> {
  const text = await readFile(path, 'utf8');
  try {
    const document = JSON.parse(text) as Partial<BenchDocument> | null;
    if (document?.hermesBench === 1 && Array.isArray(document.rows))
      return document as BenchDocument;
  } catch {
    // Fall through, so that invalid JSON is reported like any other file that is not a benchmark result.
  }
  throw new UserError(
    `${path} is not a benchmark result.`,
    `Create one with: hermes bench --json > ${path}`,
  );
}
