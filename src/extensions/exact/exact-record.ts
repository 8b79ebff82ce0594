/** The file `exact.json`, which holds everything but the snapshot that an exact replay needs. */
import { join } from 'node:path';
import { UserError } from '../../base/user-error.ts';
import { writeAtomically } from '../../history/write-atomically.ts';
import { readDocument } from '../../runner/run/results/read-run.ts';
import { EXACT_FORMAT, type RunMessage } from './protocol.ts';
import { attachSnapshot, type Snapshot } from './snapshot-cache.ts';

const FILE = 'exact.json';

export interface ExactRecord {
  readonly format: typeof EXACT_FORMAT;
  readonly snapshot: Snapshot;
  /** The hash of the history, the logs and the result, or null if the run did not finish. */
  readonly sha256: string | null;
  /** The guest runs the build that recorded it and must receive the same bytes, so this plan is never migrated. */
  readonly message: RunMessage;
}

export function writeExactRecord(dir: string, record: Omit<ExactRecord, 'format'>): Promise<void> {
  return writeAtomically(join(dir, FILE), [JSON.stringify({ format: EXACT_FORMAT, ...record })]);
}

/** Returns undefined for a run that was not recorded with `--exact`. */
export async function readExactRecord(runDir: string): Promise<ExactRecord | undefined> {
  const record = await readDocument<ExactRecord>(join(runDir, FILE));
  if (record === undefined || record.format === EXACT_FORMAT) return record;
  throw new UserError(
    `${join(runDir, FILE)} is not in the format ${EXACT_FORMAT}.`,
    'Replay it with the version of hermes that recorded it.',
  );
}

/** Makes an exact run independent of the cache and of this machine's programs. It ignores other runs. */
export async function keepSnapshot(runDir: string): Promise<void> {
  const record = await readExactRecord(runDir);
  if (record !== undefined) await attachSnapshot(runDir, record.snapshot);
}
