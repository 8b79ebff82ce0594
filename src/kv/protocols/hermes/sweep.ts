/**
 * The data path's part of a *sweep*, which frees the records of deleted keys: it holds back new updates, waits until the
 * others are complete, and drops the records in the next view. The rules D-1 to D-6 and their proof are in
 * docs/store/protocol.md.
 */
import { cancelRetransmission } from './coordinator.ts';
import { ENTRY, writeGeneration } from './log-entries.ts';
import { type Core, STATE_NAMES, setState, touch } from './state.ts';
import { inKeyOrder } from './records.ts';
import { replayInvalidKeys } from './settle.ts';
import { ZERO } from './timestamp.ts';

const VALID = STATE_NAMES.indexOf('V');

/** D-1: more deleted keys are swept sooner, which bounds both their memory and the share of time in which updates wait. */
export function isSweepDue(s: Core, ageUs: number): boolean {
  return s.keys.deletedBytes * ageUs >= s.options.sweepBytes * 1e6;
}

/** D-3: stops issuing updates. A repeated call replays the keys that are still Invalid, whose VAL may have been lost. */
export function holdUpdates(s: Core): void {
  if (s.hold === 'none') s.hold = 'draining';
  else if (s.hold === 'draining') replayInvalidKeys(s);
}

/** D-3: reports, once per epoch, that a node which holds back updates has no incomplete one. */
export function checkDrained(s: Core): boolean {
  if (s.hold !== 'draining') return false;
  const isBusy = s.census[VALID] !== s.keys.size || (s.groups?.open.length ?? 0) > 0;
  if (isBusy && !s.bugs['sweep-without-draining']) return false;
  s.hold = 'drained';
  return true;
}

/** A new generation reveals a sweep, even to a node that has skipped its view or was down (P-8). */
export function enterGeneration(s: Core, gen: number): void {
  if (gen === s.gen) return;
  const isHeir = s.installed === undefined && s.log.isEnabled;
  if (s.gen !== 0 && !(isHeir && s.bugs['heir-skips-sweep'])) dropDeletedKeys(s);
  s.gen = gen;
  if (s.log.isEnabled) writeGeneration(s.log.beginChange(), ENTRY.generation, gen);
}

/** Sets the generation of a node that mirrors another. It frees no key, because the source decides which ones exist. */
export function adoptGeneration(s: Core, gen: number): void {
  discardGroups(s);
  s.gen = gen;
  if (s.log.isEnabled) writeGeneration(s.log.beginChange(), ENTRY.mirror, gen);
}

/** D-5: makes every key without a value equal to one that was never written. */
function dropDeletedKeys(s: Core): void {
  const count = s.keys.dropDeleted();
  s.census[VALID] = (s.census[VALID] as number) - count;
  s.digests = undefined;
  s.counters.sweeps++;
  s.counters.freedRecords += count;
  discardGroups(s);
  // A key that is in use keeps its record for its requests, and the next sweep frees that.
  for (const rec of inKeyOrder(s.keys.loaded())) {
    if (rec.hasValue || (rec.state !== 'V' && s.bugs['sweep-only-valid'])) continue;
    if (rec.pend !== undefined) cancelRetransmission(s, rec);
    setState(s, rec, 'V', undefined);
    rec.ts = ZERO;
    rec.rmw = false;
    touch(s, rec);
  }
}

/**
 * D-5: a group that is still open arrived after this node had drained, and has committed. Replicating it again would bring
 * back its timestamp for a key that the sweep frees.
 */
function discardGroups(s: Core): void {
  if (s.groups === undefined) return;
  for (const rec of s.groups.open.splice(0).flatMap(({ records }) => records)) {
    rec.locks--;
    touch(s, rec);
  }
  s.groups.closed.clear();
  s.groups.lastSerial = 0;
}
