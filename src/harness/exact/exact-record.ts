/** The file `exact.json`, which holds everything but the snapshot that an exact replay needs. */
import { join } from 'node:path';
import { UserError } from '../../base/user-error.ts';
import { readDocument } from '../runner/read-run.ts';
import { EXACT_FORMAT, type RunMessage } from './protocol.ts';
import { attachSnapshot, type Snapshot } from './snapshot-cache.ts';

export interface ExactRecord {
  readonly format: typeof EXACT_FORMAT;
  readonly snapshot: Snapshot;
  /** The hash of the history, the logs and the result, or null if the run did not finish. */
  readonly sha256: string | null;
  readonly message: RunMessage;
}

export function exactFile(runDir: string): string {
  return join(runDir, 'exact.json');
}

/** Returns undefined for a run that was not recorded with `--exact`. */
export async function readExactRecord(runDir: string): Promise<ExactRecord | undefined> {
  const record = await readDocument<ExactRecord>(exactFile(runDir));
  if (record === undefined || record.format === EXACT_FORMAT) return record;
  throw new UserError(
    `${exactFile(runDir)} is not in the format ${EXACT_FORMAT}.`,
    'Replay it with the version of hermes that recorded it.',
  );
}

/** Makes an exact run independent of the cache and of this machine's programs. It ignores other runs. */
export async function keepSnapshot(runDir: string): Promise<void> {
  const record = await readExactRecord(runDir);
  if (record !== undefined) await attachSnapshot(runDir, record.snapshot);
}
