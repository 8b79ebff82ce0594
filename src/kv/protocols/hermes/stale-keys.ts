/** Decides when an update replaces a version that a shadow has recovered from its log (T-4). */
import { isStale, markCurrent, mayHaveSwept } from '../transfer/mirror.ts';
import { type Core, type KeyRecord, setState } from './state.ts';
import { type Ts, ZERO } from './timestamp.ts';

/**
 * Returns false if the key keeps a stale version, in which case the update must wait for the transfer. Otherwise, the caller
 * must adopt the update.
 * @param isLatest Whether the update's timestamp is known to be at least that of every committed one.
 */
export function releaseIfStale(s: Core, rec: KeyRecord, ts: Ts, isLatest: boolean): boolean {
  if (s.installed === undefined || !isStale(s, rec.row)) return true;
  const mayBeCommitted = !isLatest || (rec.state === 'V' && !mayHaveSwept(s, s.installed.view));
  if (mayBeCommitted && s.compare(ts, rec.ts) < 0) return false;
  markCurrent(s, rec.row);
  rec.ts = ZERO;
  setState(s, rec, 'I', undefined);
  return true;
}
