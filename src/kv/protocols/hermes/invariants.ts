/**
 * The invariants of the data path, which are checked after every step. "Full member" means a full member, in the same
 * incarnation, of the latest view that any node has installed.
 */
import { nodeName } from '../../../base/node-name.ts';
import type { Bytes, Key } from '../../../base/operation.ts';
import type { InvariantTriggers, Invariant, GlobalState } from '../machine.ts';
import { sameBytes } from '../../../base/memory.ts';
import { type View, includesRef } from '../membership.ts';
import { isStale } from '../transfer/mirror.ts';
import {
  type GhostKey,
  type HermesGhost,
  isClean,
  isSwept,
  highestView,
  latestView,
} from './ghost.ts';
import { grantName, refName } from './membership-ghost.ts';
import type { HermesMessage, Inv } from './messages.ts';
import { formatValue } from '../script/operation-syntax.ts';
import { type Core, type KeyRecord, isOperational, stateName } from './state.ts';
import { type Ts, ZERO, compareTs, copyTs, formatTs } from './timestamp.ts';

/** Any state that contains a data path, such as that of a replica. */
export interface CoreHolder {
  readonly core: Core;
}

type Check = Invariant<CoreHolder, { readonly kind: string }, HermesGhost>;
type HermesGlobalState = GlobalState<CoreHolder, { readonly kind: string }, HermesGhost>;

/**
 * Returns an invariant that reports the violation, if any, that the ghost state recorded under `id` while processing
 * events.
 */
function recordedViolation(id: string): Check {
  return (world) => world.ghost.broken.get(id);
}

/** I1: all full members at which a key is Valid hold the same timestamp and value. */
const sameValue: Check = (world) => {
  const members = fullMembers(world);
  for (const key of world.changes?.keys ?? world.ghost.keys.keys()) {
    let first: Core | undefined;
    for (const { core } of members) {
      if (!isValid(core, key)) continue;
      first ??= core;
      if (!holdSameVersion(world.ghost, first, core, key))
        return `${key} is Valid with ${show(first, key)} and ${show(core, key)}`;
    }
  }
  return undefined;
};

/** I2: a timestamp has the same value and RMW flag at all nodes and in all messages. */
const oneValue: Check = (world) => {
  const violation = findRecord(world, checkRecordValue);
  if (violation !== undefined) return violation;
  for (const message of world.messages) {
    if (message.kind !== 'INV') continue;
    const { key, ts, value, rmw } = message as HermesMessage as Inv;
    const mismatch = checkAgainstIssued(world.ghost, String(key), ts, value, rmw);
    if (mismatch !== undefined) return `${mismatch} in a message`;
  }
  return world.ghost.broken.get('I2');
};

function checkRecordValue(
  { key, ts, value, rmw }: KeyRecord,
  core: Core,
  g: HermesGhost,
): string | undefined {
  const violation = checkAgainstIssued(g, String(key), ts, value, rmw);
  return violation && `${violation} at ${nodeName(core.self.id)}`;
}

function checkAgainstIssued(
  g: HermesGhost,
  key: Key,
  ts: Ts,
  value: Bytes | null,
  rmw: boolean,
): string | undefined {
  if (compareTs(ts, ZERO) === 0 || isSwept(g, key, ts)) return undefined;
  const update = g.keys.get(key)?.updates.get(formatTs(ts));
  if (update?.value === value && update.rmw === rmw) return undefined;
  const name = `${key} ${formatTs(ts)}`;
  if (update === undefined) return `${name} was never issued`;
  if (!sameBytes(update.value, value)) return `${name} has two different values`;
  return update.rmw === rmw ? undefined : `${name} changed its rmw flag`;
}

/** Invariant I3: key records are well formed. The ghost state separately checks that timestamps never decrease. */
const wellFormed: Check = (world) =>
  findRecord(world, checkRecordShape) ?? world.ghost.broken.get('I3');

function checkRecordShape(rec: KeyRecord, core: Core): string | undefined {
  const violation = describeMalformed(rec);
  return violation && `${rec.key} at ${nodeName(core.self.id)}: ${violation}`;
}

function describeMalformed(rec: KeyRecord): string | undefined {
  const { pend, state } = rec;
  const doomed = rec.waiting?.doomed;
  const order = pend === undefined ? -1 : compareTs(pend.ts, rec.ts);
  if (order > 0) return 'the pending update has a higher timestamp than the key';
  if ((state === 'W' || state === 'R') !== (order === 0))
    return `state ${state} does not match the pending update`;
  if (order === 0 && (state === 'R') !== (pend?.kind === 'replay'))
    return 'states W and R are swapped';
  if (pend !== undefined && order < 0 && pend.kind !== 'write')
    return `a superseded ${pend.kind} is still pending`;
  if (doomed === undefined) return undefined;
  if (state === 'V') return 'the key is Valid but still has a doomed read-modify-write';
  if (pend?.kind === 'rmw') return 'a read-modify-write is pending alongside a doomed one';
  return compareTs(doomed.ts, rec.ts) < 0
    ? undefined
    : 'a read-modify-write is doomed without a higher timestamp';
}

/** I4: every full member holds every completed update, or a later one. */
const noLostUpdates: Check = (world) => findLostUpdate(world, fullMembers(world));

function findLostUpdate(
  world: HermesGlobalState,
  members: readonly CoreHolder[],
): string | undefined {
  return findKey(world, members, (key, { done }, core) => {
    const ts = getTs(world.ghost, core.keys.peek(key));
    if (compareTs(ts, done) >= 0) return undefined;
    return `${key} ${formatTs(done)} completed, but ${nodeName(core.self.id)} has ${formatTs(ts)}`;
  });
}

/** I16: returns the highest timestamp of the key that has completed or is Valid. */
export function findRequiredTs(
  { ghost, nodes }: GlobalState<CoreHolder, unknown, HermesGhost>,
  key: Key,
): Ts {
  let required = ghost.keys.get(key)?.done ?? ZERO;
  for (const { core } of nodes) {
    const rec = core.keys.peek(key);
    const isValid = rec?.state === 'V' && isCurrent(core, rec);
    if (isValid && compareTs(getTs(ghost, rec), required) > 0) required = copyTs(rec.ts);
  }
  return required;
}

export function describeIfMissing(g: HermesGhost, s: Core, key: Key, ts: Ts): string | undefined {
  const isMissing = !isSwept(g, key, ts) && compareTs(getTs(g, s.keys.peek(key)), ts) < 0;
  return isMissing ? formatTs(ts) : undefined;
}

/** The invariants on keys ignore what a node has recovered from its log, until it has been reconciled. */
function isCurrent(core: Core, rec: KeyRecord): boolean {
  return !isRecovering(core) && !isStale(core, rec.row);
}

function isRecovering({ installed, log }: Core): boolean {
  return installed === undefined && log.offers.length > 0;
}

/** I5: every Valid timestamp has been held by all members of some view. */
const validIsCommitted: Check = (world) => findRecord(world, checkCommitted);

function checkCommitted(rec: KeyRecord, core: Core, g: HermesGhost): string | undefined {
  if (rec.state !== 'V' || compareTs(getTs(g, rec), ZERO) === 0) return undefined;
  const key = g.keys.get(rec.key) as GhostKey;
  const update = key?.updates.get(formatTs(rec.ts));
  if (update !== undefined && isClean(g, key, update)) return undefined;
  return `${rec.key} ${formatTs(rec.ts)} is Valid at ${nodeName(core.self.id)}, but not committed`;
}

/** I8: a node that may serve reads holds every update that was completed or read. */
const freshReads: Check = (world) =>
  findKey(world, world.nodes, (key, { seen }, core) => {
    const keyRecord = core.keys.peek(key);
    const ts = getTs(world.ghost, keyRecord);
    if (compareTs(ts, seen) >= 0 || (keyRecord !== undefined && keyRecord.state !== 'V'))
      return undefined;
    if (!isLeased(world, core) || !isOperational(core, 0)) return undefined;
    return `${key} ${formatTs(seen)} was observed, but ${nodeName(core.self.id)} would return ${formatTs(ts)}`;
  });

function isLeased(world: HermesGlobalState, { self, leaseUntilUs }: Core): boolean {
  return leaseUntilUs === Infinity || world.trueUs(self.id, leaseUntilUs) > world.atUs;
}

/**
 * Invariant I11: only full members coordinate or replay updates. The ghost state separately detects reads at other
 * nodes.
 */
const onlyMembersAct: Check = (world) =>
  findRecord(world, checkFullMember) ?? world.ghost.broken.get('I11');

function checkFullMember(rec: KeyRecord, core: Core): string | undefined {
  if (rec.pend === undefined || core.installed?.full === true) return undefined;
  return `${nodeName(core.self.id)} is not a full member, but has ${rec.key} in state ${stateName(rec)}`;
}

/** I15: a key that one node has freed is deleted at every member, and each drops it with the same sweep. */
const freedEverywhere: Check = (world) => {
  if (world.ghost.sweptIn === undefined) return undefined;
  const violation = findKey(
    world,
    fullMembers(world),
    (key, { freedIn = 0 }, { keys, installed, self }) => {
      const rec = keys.peek(key);
      if (rec === undefined || rec.v === 0 || rec.g >= freedIn) return undefined;
      if (!rec.hasValue && (installed?.gen ?? 0) < freedIn) return undefined;
      return `${key} was freed in epoch ${freedIn}, but ${nodeName(self.id)} has ${formatTs(rec.ts)}`;
    },
  );
  return violation ?? world.ghost.broken.get('I15');
};

/** Invariant M2: only full members of the latest chosen view hold a lease. */
const onlyMembersHoldLeases: Check = (world) => {
  const view = latestChosen(world.ghost);
  if (view === undefined) return undefined;
  for (const { core } of changedNodes(world)) {
    if (core.leaseUntilUs === 0 || includesRef(view.full, core.self)) continue;
    if (world.trueUs(core.self.id, core.leaseUntilUs) > world.atUs)
      return `${nodeName(core.self.id)} has a lease but is not a full member in epoch ${view.epoch}`;
  }
  return undefined;
};

/** Invariant M4: measured in real time, no leaseholder uses a lease grant for longer than the acceptor honours it. */
const leaseWithinGrant: Check = (world) => {
  for (const { core } of changedNodes(world))
    for (const [acceptor, untilUs] of world.ghost.uses.get(refName(core.self)) ?? []) {
      const grantedUs = world.ghost.grants.get(grantName(acceptor, core.self)) ?? 0;
      const excessUs = world.trueUs(core.self.id, untilUs) - world.trueUs(acceptor, grantedUs);
      if (untilUs > 0 && excessUs > 0)
        return `${nodeName(core.self.id)} uses a grant from ${nodeName(acceptor)} for ${excessUs} µs too long`;
    }
  return undefined;
};

/** Invariant M6: when a view is chosen, its full members hold every completed update or a later one. */
const copiedBeforePromotion: Check = (world) =>
  findLostUpdate(world, chosenMembers(world.nodes, latestChosen(world.ghost)));

function latestChosen(g: HermesGhost): View | undefined {
  return highestView(g.chosen);
}

/** The invariants I1 to I15, M1 to M4 and M6, keyed by id. */
export const hermesInvariants: Readonly<Record<string, Check>> = {
  I1: sameValue,
  I2: oneValue,
  I3: wellFormed,
  I4: noLostUpdates,
  I5: validIsCommitted,
  I6: recordedViolation('I6'),
  I7: recordedViolation('I7'),
  I8: freshReads,
  I9: recordedViolation('I9'),
  I10: recordedViolation('I10'),
  I11: onlyMembersAct,
  I12: recordedViolation('I12'),
  I13: recordedViolation('I13'),
  I14: recordedViolation('I14'),
  I15: freedEverywhere,
  M1: recordedViolation('M1'),
  M2: onlyMembersHoldLeases,
  M3: recordedViolation('M3'),
  M4: leaseWithinGrant,
  M6: copiedBeforePromotion,
};

/** Returns the states of the nodes that may have changed since the last check. */
function changedNodes(world: HermesGlobalState): readonly CoreHolder[] {
  return world.changes?.nodes ?? world.nodes;
}

/** Returns the first violation among the records that may have changed. */
function findRecord(
  world: HermesGlobalState,
  check: (rec: KeyRecord, core: Core, g: HermesGhost) => string | undefined,
): string | undefined {
  for (const { core } of changedNodes(world))
    for (const key of world.changes?.keys ?? core.keys.keys()) {
      const keyRecord = core.keys.peek(key);
      if (keyRecord === undefined || !isCurrent(core, keyRecord)) continue;
      const violation = check(keyRecord, core, world.ghost);
      if (violation !== undefined) return violation;
    }
  return undefined;
}

/** Returns the first violation among the keys that may have changed at a node or in the ghost state. */
function findKey(
  { changes, ghost }: HermesGlobalState,
  holders: readonly CoreHolder[],
  check: (key: Key, known: GhostKey, core: Core) => string | undefined,
): string | undefined {
  for (const { core } of holders)
    for (const key of changes?.keys ?? ghost.keys.keys()) {
      const ghostKey = ghost.keys.get(key);
      const violation = ghostKey && check(key, ghostKey, core);
      if (violation !== undefined) return violation;
    }
  return undefined;
}

/** Lists the invariants that each kind of event can affect, so that the others need not be rechecked after it. */
export const INVARIANT_TRIGGERS: InvariantTriggers = {
  events: {
    // Extending a lease grant cannot violate an invariant.
    grant: [],
    lease: ['M2', 'M4'],
    reply: ['I7', 'I12'],
    suspect: [],
    lapse: [],
  },
  keyless: ['M2', 'M4'],
};

/** Returns the full members of the latest view that any node has installed. */
function fullMembers({ nodes, ghost }: HermesGlobalState): readonly CoreHolder[] {
  return installedMembers(nodes, latestView(ghost));
}

type MemberLookup = (nodes: readonly CoreHolder[], view: View | undefined) => readonly CoreHolder[];

/** Creates a function that finds the full members of a view and memoizes its last result. */
function memoizeFullMembers(): MemberLookup {
  let last: readonly [...Parameters<MemberLookup>, readonly CoreHolder[]] | undefined;
  return (nodes, view) => {
    if (last?.[0] !== nodes || last[1] !== view)
      last = [nodes, view, nodes.filter(({ core }) => includesRef(view?.full ?? [], core.self))];
    // An heir may lack updates until it has reconciled its log.
    const isHeir = ({ core }: CoreHolder): boolean => isRecovering(core);
    return last[2].some(isHeir) ? last[2].filter((node) => !isHeir(node)) : last[2];
  };
}

const installedMembers = memoizeFullMembers();
const chosenMembers = memoizeFullMembers();

function isValid(core: Core, key: Key): boolean {
  const keyRecord = core.keys.peek(key);
  return keyRecord === undefined || keyRecord.state === 'V';
}

/** Returns the timestamp of a record, which counts as zero at a node that has yet to apply the sweep that frees it. */
function getTs(g: HermesGhost, rec: KeyRecord | undefined): Ts {
  return rec === undefined || isSwept(g, rec.key, rec.ts) ? ZERO : rec.ts;
}

function holdSameVersion(g: HermesGhost, a: Core, b: Core, key: Key): boolean {
  const first = a.keys.peek(key);
  const second = b.keys.peek(key);
  if (first === second) return true;
  const order = compareTs(getTs(g, first), getTs(g, second));
  return order === 0 && sameBytes(first?.value ?? null, second?.value ?? null);
}

function show(core: Core, key: Key): string {
  const keyRecord = core.keys.peek(key);
  return `${formatTs(keyRecord?.ts ?? ZERO)}=${formatValue(keyRecord?.value ?? null)} at ${nodeName(core.self.id)}`;
}
