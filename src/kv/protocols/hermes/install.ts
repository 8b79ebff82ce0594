/** Installs views in the data path (§3.4 of the paper; ). */
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import type { View } from '../membership.ts';
import { failure } from '../results.ts';
import { emitEvent, respond } from './responses.ts';
import { restartUpdate } from './coordinator.ts';
import { getGroups } from './group-state.ts';
import { restartGroups } from './groups.ts';
import {
  COUNTERS,
  type Core,
  type InstalledView,
  type KeyRecord,
  setState,
  touch,
} from './state.ts';
import { inKeyOrder, isIdle } from './records.ts';
import { adoptGeneration, enterGeneration } from './sweep.ts';
import { ZERO } from './timestamp.ts';
import { resetTurns } from './turns.ts';

/** Installs a newer view that includes this node. */
export function install(s: Core, view: View): void {
  const wasFull = s.installed?.full === true;
  const installed = deriveInstalled(s, view);
  const hasRecovered = s.installed === undefined && s.gen !== 0;
  // A shadow's deleted keys are compared like any others, and its groups may have been abandoned.
  if (hasRecovered && !installed.full) adoptGeneration(s, installed.gen);
  enterGeneration(s, installed.gen);
  if (s.installed === undefined && s.log.isEnabled) beginIncarnation(s, installed);
  s.installed = installed;
  s.hold = 'none';
  s.eager = [];
  restartGroups(s, installed);
  const wasPromoted = installed.full && !wasFull;
  for (const rec of affectedKeys(s)) resetKey(s, installed, rec, wasPromoted);
}

/** Excludes the recovery from the counters, and tells the ghost state which versions an heir holds. */
function beginIncarnation(s: Core, { full, view, gen }: InstalledView): void {
  for (const name of COUNTERS) if (name !== 'dropped') s.counters[name] = 0;
  if (!full) return;
  // An heir keeps the generation, and its log may have lost serial numbers that the others remember.
  if (view.epoch > gen) getGroups(s).lastSerial = (view.epoch - gen) * 2 ** 32;
  if (s.out.quiet === true) return;
  for (const key of s.keys.keys()) emitEvent(s, 'recover', s.keys.peek(key) as KeyRecord);
}

/** Returns the keys that a view change affects, in an order that depends only on the state. */
function affectedKeys(s: Core): KeyRecord[] {
  const records: KeyRecord[] = [];
  for (const rec of s.keys.loaded()) {
    rec.tally = undefined;
    s.keys.mayBeIdle(rec);
    if (!isIdle(rec)) records.push(rec);
  }
  return inKeyOrder(records);
}

/** Precomputes the properties of a view that the message handlers need. */
export function deriveInstalled(s: Core, view: View): InstalledView {
  const members: (NodeRef | undefined)[] = [];
  const isFull: boolean[] = [];
  for (const ref of [...view.full, ...view.shadow]) members[ref.id] = ref;
  for (const ref of view.full) isFull[ref.id] = true;
  const others = members.flatMap((ref) =>
    ref === undefined || ref.id === s.self.id ? [] : [ref.id],
  );
  const requiredAckIds = others.filter(
    (id) => isFull[id] === true || !s.bugs['shadows-not-counted'],
  );
  if (s.bugs['waits-for-the-removed'])
    requiredAckIds.push(
      ...Object.keys(view.maxInc)
        .map(Number)
        .filter((id) => id !== s.self.id),
    );
  return {
    view,
    full: isFull[s.self.id] === true,
    gen: view.gen[s.self.id] ?? view.epoch,
    members,
    isFull,
    others,
    othersLow: toBitmask(requiredAckIds, 0),
    othersHigh: toBitmask(requiredAckIds, 32),
    rank: others.filter((id) => isFull[id] === true && id < s.self.id).length,
  };
}

function toBitmask(ids: readonly NodeId[], from: number): number {
  let word = 0;
  for (const id of ids) if (id >= from && id < from + 32) word |= 1 << (id - from);
  return word;
}

/**
 * Restarts a key's pending update in the new view, and schedules its waiting requests to be re-examined.
 */
function resetKey(s: Core, installed: InstalledView, rec: KeyRecord, wasPromoted: boolean): void {
  // When this node becomes a full member, a key that the state transfer did not supply is absent and Valid.
  if (wasPromoted && s.compare(rec.ts, ZERO) === 0) setState(s, rec, 'V', undefined);
  resetTurns(rec);
  if (rec.pend !== undefined) restartUpdate(s, installed, rec, rec.pend);
  touch(s, rec);
}

/** Fails all pending requests and discards the data in memory after this node has been removed. */
export function stop(s: Core): void {
  s.leaseUntilUs = 0;
  for (const request of s.open.toArray()) {
    const definite = request.phase === 'waiting' || request.phase === 'backoff';
    respond(
      s,
      request,
      definite
        ? failure('NOTMEMBER', 'this node was removed before it was issued')
        : failure('UNKNOWN', 'this node was removed before all members acknowledged it'),
    );
  }
  s.installed = undefined;
  discardData(s, s.bugs['keep-entries']);
}

export function discardData(s: Core, keepsKeys = false): void {
  if (!keepsKeys) {
    s.keys.clear();
    s.present = 0;
  }
  s.gen = 0;
  s.queued = 0;
  s.groups = undefined;
  s.hold = 'none';
  s.eager = [];
  s.eagerRunning = 0;
  s.unsettled.length = 0;
  s.census.fill(0);
}
