/**
 * O3: followers broadcast their acknowledgements, and each validates a write locally once every other member is known
 * to have held its timestamp (§3.3 of the paper; ). Read-modify-writes still need a VAL, because a follower
 * must not expose one before its coordinator knows the outcome.
 */
import type { NodeId } from '../../../base/operation.ts';
import { emitEvent } from './responses.ts';
import { popcount } from './coordinator.ts';
import { logValidation } from './log-entries.ts';
import {
  type Core,
  type InstalledView,
  type KeyRecord,
  type WitnessSet,
  checkSynced,
  setState,
  touch,
} from './state.ts';
import { type Ts, copyTs } from './timestamp.ts';

/** Returns whether followers may validate the update without a VAL, under the paper's optimization O3. */
export function usesEarlyValidation(s: Core, rmw: boolean): boolean {
  return s.options.o3 && (!rmw || s.bugs['o3-validates-rmw']);
}

/**
 * Records that member `id` held timestamp `ts` in this epoch, because it sent an INV for it or acknowledged it without
 * reporting it as superseded (`sup`). The evidence may arrive before the update does. Only each key's highest timestamp
 * is tracked.
 */
export function recordWitness(
  s: Core,
  installed: InstalledView,
  rec: KeyRecord,
  ts: Ts,
  id: NodeId,
): void {
  const order = s.compare(ts, rec.ts);
  if (order < 0 || (order === 0 && rec.state === 'V')) return;
  let tally = rec.tally;
  if (tally === undefined || s.compare(ts, tally.ts) > 0) {
    tally = { ts: copyTs(ts), low: 0, high: 0, lsn: 0 };
    rec.tally = tally;
  }
  if (s.compare(ts, tally.ts) !== 0) return;
  if (id < 32) tally.low |= 1 << id;
  else tally.high |= 1 << id;
  validateEarly(s, installed, rec, tally);
}

export function validateEarly(
  s: Core,
  installed: InstalledView,
  rec: KeyRecord,
  tally: WitnessSet,
): void {
  if (rec.state !== 'I' || s.compare(tally.ts, rec.ts) !== 0 || !usesEarlyValidation(s, rec.rmw))
    return;
  const missingAcks =
    popcount(installed.othersLow & ~tally.low) + popcount(installed.othersHigh & ~tally.high);
  if (missingAcks > (s.bugs['o3-one-ack-too-few'] ? 1 : 0)) return;
  tally.lsn ||= s.log.commit(s.out);
  if (!checkSynced(s, tally.lsn)) return;
  rec.tally = undefined;
  setState(s, rec, 'V', rec.pend);
  logValidation(s, rec);
  emitEvent(s, 'validate', rec);
  touch(s, rec);
}
