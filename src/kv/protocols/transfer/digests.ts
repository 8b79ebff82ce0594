/** Computes the digests of a data path on demand, so that updates pay nothing for them. */
import type { DataPath } from '../in-view.ts';
import { RangeDigests } from './range-digests.ts';
import type { TransferRules } from './rules.ts';

/** Hashing this many rows takes about as long as sending one. */
const HASHED_ROWS_PER_KEY = 32;

/**
 * Hashes the next slice of rows, and returns the digests once they are complete. Those that take only one slice are not kept,
 * so that the behaviour of a small table depends only on its saved state.
 */
export function advanceDigests(rules: TransferRules, core: DataPath): RangeDigests | undefined {
  const { rowCount, dataBytes } = rules.getTable(core);
  const digests = core.digests ?? new RangeDigests(rowCount, dataBytes);
  const maxRows = HASHED_ROWS_PER_KEY * rules.getChunkKeys(core);
  digests.extend(maxRows, (row, hash) => rules.hashRow(core, row, hash));
  if (digests.isComplete) return digests;
  core.digests = digests;
  return undefined;
}
