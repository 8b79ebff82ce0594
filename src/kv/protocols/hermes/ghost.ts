/**
 * The ghost state for the invariants. It is built from events only, never from the protocol's own acknowledgement
 * tracking, so that it can detect errors in that tracking.
 *
 * Violations that are evident from a single event are stored in `broken` and reported by `invariants.ts`.
 */
import type { Bytes, Key, NodeId, NodeRef } from '../../../base/operation.ts';
import { plainGhost } from '../ghosts.ts';
import type { ProtocolEvent } from '../machine.ts';
import type { View } from '../membership.ts';
import type { ReplyDetail } from './responses.ts';
import {
  type MembershipGhost,
  recordViolation,
  forgetOtherViews,
  onChosen,
  onGrant,
  onLease,
  onRetire,
  onView,
  refName,
} from './membership-ghost.ts';
import { type OvertakenRequest, countOvertaking, recordOvertaking } from './overtaking.ts';
import { type Ts, ZERO, compareTs, ownerOf, parseTs, formatTs } from './timestamp.ts';

/** The history of one update, identified by its timestamp. */
export interface GhostUpdate {
  readonly ts: Ts;
  readonly base: Ts;
  readonly rmw: boolean;
  readonly value: Bytes | null;
  /**
   * The timestamp that originally wrote this value. It differs from `ts` only with the injected bug
   * `replay-new-timestamp`.
   */
  readonly of: string;
  /** The highest timestamp that had been completed or read when the last of the update's requests was invoked. */
  readonly before: Ts;
  /** Whether all members acknowledged the update within one epoch, so that it took effect. */
  completed: boolean;
  committed: boolean;
  read: boolean;
  /** Whether the update was reported as aborted, in which case it must never take effect. */
  failed: boolean;
  /** Whether all members of some view are known to have held exactly this timestamp. */
  clean: boolean;
  /** Whether the update had the highest timestamp so far when it was first completed or read. */
  raised: boolean;
}

/** The range of epochs in which an incarnation held a timestamp. `to` is −1 if it still does. */
interface HeldRange {
  readonly ts: string;
  readonly from: number;
  to: number;
}

export interface GhostKey {
  readonly updates: Map<string, GhostUpdate>;
  /** The timestamps that each incarnation has held, in order. */
  readonly held: Map<string, HeldRange[]>;
  /** The highest timestamp that was completed or read. */
  seen: Ts;
  /** The highest timestamp that was completed. */
  done: Ts;
  /** The highest timestamp that precedes, in real time, some update that was completed or read. */
  floor: Ts;
  /** The latest request of each node that was overtaken while it was first in line. */
  overtaken?: Map<NodeId, OvertakenRequest>;
  /** The epoch of the last sweep that freed the key. All timestamps of earlier generations count as zero. */
  readonly freedIn?: number;
}

interface GhostOp {
  readonly key: Key;
  before: Ts;
  readonly attempts: string[];
}

interface GhostNode {
  readonly ref: NodeRef;
  epoch: number;
  role: 'full' | 'shadow' | 'none';
  /** Set if the incarnation has recovered the data of an earlier one. */
  readonly isHeir?: true;
}

export interface HermesGhost extends MembershipGhost {
  readonly nodes: Map<NodeId, GhostNode>;
  /** The epochs that each incarnation has installed. */
  readonly installs: Map<string, number[]>;
  readonly keys: Map<Key, GhostKey>;
  /** The client requests that have not received a response, keyed by node and request id. */
  readonly ops: Map<string, GhostOp>;
  /** The epoch of the last sweep that any node has applied. */
  sweptIn?: number;
  /** The nodes whose disks have been damaged. */
  damaged?: NodeId[];
}

export const hermesGhost = plainGhost<HermesGhost>(
  () => ({
    nodes: new Map(),
    views: new Map(),
    chosen: new Map(),
    grants: new Map(),
    uses: new Map(),
    installs: new Map(),
    keys: new Map(),
    ops: new Map(),
    broken: new Map(),
  }),
  (g, node, event) => HANDLERS[event.type]?.(g, node, event),
);

/** Returns the latest view that any node has installed. */
export function latestView(g: HermesGhost): View | undefined {
  return highestView(g.views);
}

/**
 * Returns the view with the highest epoch. Views are rarely removed, so the result is cached by the size of the map.
 */
export function highestView(views: ReadonlyMap<number, View>): View | undefined {
  const cacheEntry = highestViewCache.get(views);
  if (cacheEntry?.of === views.size && cacheEntry.view === views.get(cacheEntry.view?.epoch ?? 0))
    return cacheEntry.view;
  const view = views.get(Math.max(0, ...views.keys()));
  highestViewCache.set(views, { of: views.size, view });
  return view;
}

const highestViewCache = new WeakMap<
  ReadonlyMap<number, View>,
  { of: number; view: View | undefined }
>();

/**
 * Reports whether all members of some view held exactly this timestamp during its epoch. The coordinator of a write
 * need not still hold it: it resends a superseded write in every new epoch, and it held the timestamp when it
 * issued the write (R-8.2: its INV counts as an ACK).
 */
export function isClean(g: HermesGhost, key: GhostKey, update: GhostUpdate): boolean {
  if (update.clean) return true;
  const coordinator = update.rmw ? undefined : ownerOf(update.ts.c);
  const isCleanInEpoch = (epoch: number): boolean =>
    isCleanIn(g, key, update.ts, epoch, coordinator);
  // The latest view is checked first because it almost always matches.
  update.clean =
    isCleanInEpoch(latestView(g)?.epoch ?? 0) || [...g.views.keys()].some(isCleanInEpoch);
  return update.clean;
}

/**
 * Returns whether all members of an epoch's view held the timestamp during that epoch. The member `anyEpoch` may
 * instead have held it earlier.
 */
function isCleanIn(
  g: HermesGhost,
  key: GhostKey,
  ts: Ts,
  epoch: number,
  anyEpoch?: NodeId,
): boolean {
  const view = g.views.get(epoch);
  if (view === undefined) return false;
  const text = formatTs(ts);
  const heldInEpoch = (ref: NodeRef): boolean => {
    const name = refName(ref);
    if (!(g.installs.get(name)?.includes(epoch) ?? false)) return false;
    const lastedUntilEpoch = (h: HeldRange): boolean =>
      h.to < 0 || h.to >= epoch || ref.id === anyEpoch;
    const coversEpoch = (h: HeldRange): boolean =>
      h.ts === text && h.from <= epoch && lastedUntilEpoch(h);
    // Search backwards, because the timestamp is almost always the last one that the node held.
    return key.held.get(name)?.findLast(coversEpoch) !== undefined;
  };
  return view.full.every(heldInEpoch) && view.shadow.every(heldInEpoch);
}

type Handler = (g: HermesGhost, node: NodeId, event: ProtocolEvent) => void;

/** The handlers for events that affect the ghost state. Other events are used only in traces. */
const HANDLERS: Readonly<Record<string, Handler>> = {
  boot(g, node, event) {
    g.nodes.set(node, { ref: event.detail as NodeRef, epoch: 0, role: 'none' });
  },
  install(g, node, event) {
    const { self, view, inherits } = event.detail as { self: NodeRef; view: View; inherits?: true };
    onView(g, view);
    const role = view.full.some((ref) => ref.id === self.id) ? 'full' : 'shadow';
    const isHeir = inherits ?? g.nodes.get(node)?.isHeir;
    g.nodes.set(node, { ref: self, epoch: view.epoch, role, ...(isHeir && { isHeir }) });
    const name = refName(self);
    const gen = view.gen[self.id] as number;
    const holder = inherits ? findPredecessor(g, self) : name;
    const hasSwept = gen > (g.installs.get(holder)?.[0] ?? gen);
    if (hasSwept && gen > (g.sweptIn ?? 0)) onSweep(g, holder, gen);
    g.installs.set(name, [...(g.installs.get(name) ?? []), view.epoch]);
  },
  leave(g, node, event) {
    const { self, view } = event.detail as { self: NodeRef; view: View };
    onView(g, view);
    g.nodes.set(node, { ref: self, epoch: 0, role: 'none' });
  },
  damage(g, node) {
    g.damaged = [...new Set(g.damaged).add(node)];
  },
  chosen(g, node, event) {
    if (g.damaged !== undefined) forgetOtherViews(g, event.detail as View);
    onChosen(g, node, event);
  },
  grant: onGrant,
  relinquished: onGrant,
  lease: onLease,
  retire: onRetire,
  invoke(g, node, event) {
    const key = event.key as Key;
    const precedingTs = g.keys.get(key)?.seen ?? ZERO;
    g.ops.set(`${node}:${event.op}`, { key, before: precedingTs, attempts: [] });
  },
  issue: onIssue,
  replay: onReplay,
  adopt(g, node, event) {
    // An heir announces its versions when it installs a view.
    if (g.nodes.get(node)?.role !== 'none') recordHeld(g, node, getGhostKey(g, event), event);
  },
  recover(g, node, event) {
    if (!isSwept(g, event.key as Key, parseTs(event.ts as string)))
      recordHeld(g, node, getGhostKey(g, event), event);
  },
  overtake(g, node, event) {
    const overtaken = (getGhostKey(g, event).overtaken ??= new Map());
    recordOvertaking(overtaken, node, g.nodes.get(node)?.epoch ?? 0, event);
  },
  reorder(g, node, event) {
    g.keys.get(event.key as Key)?.overtaken?.delete(node);
  },
  acknowledged(g, node, event) {
    const { overtaken } = getGhostKey(g, event);
    const violation =
      overtaken && countOvertaking(overtaken, node, g.nodes.get(node)?.epoch ?? 0, event);
    if (violation !== undefined) recordViolation(g, 'I14', violation);
  },
  commit: onCommit,
  validate(g, _node, event) {
    const update = findUpdate(g, event);
    if (update?.failed === true)
      recordViolation(g, 'I7', `${event.key} ${event.ts} was validated although it failed`);
  },
  complete: onComplete,
  read: onRead,
  'read-superseded': onRead,
  abort(g, _node, event) {
    const update = findUpdate(g, event);
    if (update !== undefined) markFailed(g, event.key as Key, update);
  },
  reply: onReply,
};

/** Returns the name of the latest earlier incarnation that has installed a view. */
function findPredecessor(g: HermesGhost, self: NodeRef): string {
  const refs = [...g.views.values()].flatMap(({ full, shadow }) => [...full, ...shadow]);
  const earlier = refs.filter((ref) => ref.id === self.id && g.installs.has(refName(ref)));
  return refName({ id: self.id, inc: Math.max(0, ...earlier.map(({ inc }) => inc)) });
}

/** Forgets the history of each key that is deleted at the first node to apply a sweep (I15). */
function onSweep(g: HermesGhost, node: string, epoch: number): void {
  g.sweptIn = epoch;
  for (const [name, { updates, held, seen }] of g.keys) {
    const last = updates.get(held.get(node)?.at(-1)?.ts ?? '');
    if (last?.value !== null) continue;
    if (compareTs(last.ts, seen) < 0)
      recordViolation(g, 'I15', `${name} was freed although ${formatTs(seen)} was observed`);
    g.keys.set(name, { ...newGhostKey(), freedIn: epoch });
    for (const op of g.ops.values()) if (op.key === name) op.before = ZERO;
  }
}

/** Reports whether a sweep has freed the key since this timestamp was issued. */
export function isSwept(g: HermesGhost, key: Key, ts: Ts): boolean {
  return g.sweptIn !== undefined && ts.g < (g.keys.get(key)?.freedIn ?? 0);
}

interface Issue {
  readonly base: Ts;
  readonly ts: Ts;
  readonly rmw: boolean;
  readonly value: Bytes | null;
  readonly ops: readonly number[];
}

function onIssue(g: HermesGhost, node: NodeId, event: ProtocolEvent): void {
  const key = getGhostKey(g, event);
  const { base, ts, rmw, value, ops } = event.detail as Issue;
  let precedingTs = ZERO;
  for (const id of ops) {
    const op = g.ops.get(`${node}:${id}`);
    op?.attempts.push(event.ts as string);
    if (op !== undefined) precedingTs = maxTs(precedingTs, op.before);
  }
  if (g.nodes.get(node)?.isHeir) forgetIfLost(g, key, node, event.ts as string);
  recordUpdate(g, event, key, {
    ts,
    base,
    rmw,
    value,
    of: event.ts as string,
    before: precedingTs,
  });
  recordHeld(g, node, key, event);
}

/**
 * An heir may reuse a timestamp that its predecessor issued but never synced, provided that no other node has held it in its
 * current incarnation. An earlier one does not count, because the heirs may have ignored its log (P-12). After damage, it
 * suffices that no member holds it any more, which I2 checks.
 */
function forgetIfLost(g: HermesGhost, { updates, held }: GhostKey, node: NodeId, ts: string): void {
  const update = updates.get(ts);
  if (update === undefined || tookEffect(update)) return;
  const holds = (ref: NodeRef): boolean =>
    held.get(refName(ref))?.some((range) => range.ts === ts) === true;
  const isUnseen = g.nodes.entries().every(([id, { ref }]) => id === node || !holds(ref));
  if (isUnseen || g.damaged?.includes(node) === true) updates.delete(ts);
}

function onReplay(g: HermesGhost, node: NodeId, event: ProtocolEvent): void {
  const key = getGhostKey(g, event);
  const { of, ts } = event.detail as { of: Ts; ts: Ts };
  const originalUpdate = key.updates.get(formatTs(of));
  if (compareTs(of, ts) === 0 || originalUpdate === undefined) return;
  recordUpdate(g, event, key, { ...originalUpdate, ts, of: originalUpdate.of });
  recordHeld(g, node, key, event);
}

type NewUpdate = Pick<GhostUpdate, 'ts' | 'base' | 'rmw' | 'value' | 'of' | 'before'>;

function recordUpdate(
  g: HermesGhost,
  event: ProtocolEvent,
  key: GhostKey,
  update: NewUpdate,
): void {
  const text = event.ts as string;
  if (key.updates.has(text)) recordViolation(g, 'I2', `${event.key} ${text} was issued twice`);
  const initialFlags = { completed: false, committed: false, read: false, failed: false };
  key.updates.set(text, { ...update, ...initialFlags, clean: false, raised: false });
}

/** Records that the node now holds the event's timestamp for the key. */
function recordHeld(g: HermesGhost, node: NodeId, key: GhostKey, event: ProtocolEvent): void {
  const ghostNode = g.nodes.get(node);
  if (ghostNode === undefined || ghostNode.epoch < (key.freedIn ?? 0)) return;
  const name = refName(ghostNode.ref);
  const heldRanges = key.held.get(name) ?? [];
  const last = heldRanges.at(-1);
  const text = event.ts as string;
  if (last !== undefined) {
    last.to = ghostNode.epoch;
    if (compareTs(resolveTs(key, text), resolveTs(key, last.ts)) <= 0)
      recordViolation(g, 'I3', `${event.key} went from ${last.ts} back to ${text} at ${name}`);
  } else key.held.set(name, heldRanges);
  heldRanges.push({ ts: text, from: ghostNode.epoch, to: -1 });
}

function resolveTs(key: GhostKey, text: string): Ts {
  return key.updates.get(text)?.ts ?? parseTs(text);
}

function onCommit(g: HermesGhost, node: NodeId, event: ProtocolEvent): void {
  const key = getGhostKey(g, event);
  const update = findUpdate(g, event);
  if (update === undefined) return;
  const epoch = g.nodes.get(node)?.epoch ?? 0;
  if (!isCleanIn(g, key, update.ts, epoch))
    recordViolation(g, 'I13', `${event.key} ${event.ts} was committed, but a member never held it`);
  if (update.failed)
    recordViolation(g, 'I7', `${event.key} ${event.ts} was committed although it failed`);
  const base = key.updates.get(formatTs(update.base));
  if (update.rmw && base?.failed === true)
    recordViolation(
      g,
      'I7',
      `${event.key} ${event.ts} is based on ${formatTs(update.base)}, which failed`,
    );
  const isNew = !tookEffect(update) || (update.rmw && !update.committed);
  update.committed = true;
  if (isNew) checkBetween(g, event.key as Key, key, update);
}

function onComplete(g: HermesGhost, node: NodeId, event: ProtocolEvent): void {
  const key = getGhostKey(g, event);
  const update = findUpdate(g, event);
  if (update === undefined) return;
  const { ops } = event.detail as { ops: readonly number[] };
  for (const id of ops) {
    const op = g.ops.get(`${node}:${id}`);
    if (op !== undefined && compareTs(op.before, update.ts) >= 0)
      recordViolation(g, 'I9', `${event.key} ${event.ts} completed below ${formatTs(op.before)}`);
  }
  const isNew = !tookEffect(update);
  update.completed = true;
  key.done = maxTs(key.done, update.ts);
  markEffective(key, update);
  if (isNew) checkBetween(g, event.key as Key, key, update);
}

function onRead(g: HermesGhost, node: NodeId, event: ProtocolEvent): void {
  const ghostNode = g.nodes.get(node);
  const { leaseLeftUs } = event.detail as { leaseLeftUs: number };
  if (ghostNode?.role !== 'full' || leaseLeftUs <= 0)
    recordViolation(
      g,
      'I11',
      `${event.key} was read at a node that is not allowed to serve requests`,
    );
  const key = getGhostKey(g, event);
  const update = findUpdate(g, event);
  if (update === undefined) return;
  const originalUpdate = key.updates.get(update.of) ?? update;
  if (event.type === 'read-superseded') checkSupersededRead(g, node, event, update);
  else if (originalUpdate.raised && compareTs(key.floor, originalUpdate.ts) >= 0)
    recordViolation(g, 'I10', `${event.key}: ${update.of} was read again after a later update`);
  const isNew = !tookEffect(update);
  update.read = true;
  markEffective(key, update);
  if (isNew) checkBetween(g, event.key as Key, key, update);
}

/** A later update may have been observed while the read was waiting, but not before it was invoked. */
function checkSupersededRead(
  g: HermesGhost,
  node: NodeId,
  event: ProtocolEvent,
  update: GhostUpdate,
): void {
  const before = g.ops.get(`${node}:${event.op}`)?.before ?? ZERO;
  if (!isClean(g, getGhostKey(g, event), update))
    recordViolation(g, 'I13', `${event.key} ${event.ts} was read, but a member never held it`);
  if (compareTs(before, update.ts) > 0)
    recordViolation(g, 'I10', `${event.key}: ${event.ts} was read after ${formatTs(before)}`);
}

/** Reports whether the update is known to have taken effect. */
function tookEffect({ committed, completed, read }: GhostUpdate): boolean {
  return committed || completed || read;
}

/** Records that an update was completed or read, so that later operations must not observe an older one. */
function markEffective(key: GhostKey, update: GhostUpdate): void {
  if (compareTs(update.ts, key.seen) > 0) {
    key.seen = update.ts;
    update.raised = true;
  }
  key.floor = maxTs(key.floor, update.before);
}

/** I6: no update that took effect lies strictly between a committed read-modify-write and its base version. */
function checkBetween(g: HermesGhost, name: Key, key: GhostKey, update: GhostUpdate): void {
  for (const other of key.updates.values()) {
    if (other.committed && other.rmw) checkPair(g, name, other, update);
    if (update.committed && update.rmw && tookEffect(other)) checkPair(g, name, update, other);
  }
}

function checkPair(g: HermesGhost, name: Key, rmw: GhostUpdate, x: GhostUpdate): void {
  if (compareTs(rmw.base, x.ts) >= 0 || compareTs(x.ts, rmw.ts) >= 0) return;
  const rangeText = `between ${formatTs(rmw.base)} and the read-modify-write ${formatTs(rmw.ts)} that is based on it`;
  recordViolation(g, 'I6', `${name} ${formatTs(x.ts)} took effect ${rangeText}`);
}

function onReply(g: HermesGhost, node: NodeId, event: ProtocolEvent): void {
  const id = `${node}:${event.op}`;
  const op = g.ops.get(id);
  if (op === undefined) {
    recordViolation(g, 'I12', `request ${event.op} received two responses at ${node}`);
    return;
  }
  g.ops.delete(id);
  if ((event.detail as ReplyDetail).outcome !== 'fail') return;
  for (const ts of op.attempts) {
    const update = g.keys.get(op.key)?.updates.get(ts);
    if (update !== undefined) markFailed(g, op.key, update);
  }
}

/** Records that the update was reported to its client as failed. */
function markFailed(g: HermesGhost, name: Key, update: GhostUpdate): void {
  update.failed = true;
  const text = formatTs(update.ts);
  if (tookEffect(update))
    recordViolation(g, 'I7', `${name} ${text} took effect although it failed`);
  for (const other of g.keys.get(name)?.updates.values() ?? [])
    if (other.committed && other.rmw && compareTs(other.base, update.ts) === 0)
      recordViolation(g, 'I7', `${name} ${formatTs(other.ts)} is based on ${text}, which failed`);
}

function getGhostKey(g: HermesGhost, event: ProtocolEvent): GhostKey {
  return g.keys.getOrInsertComputed(event.key as Key, newGhostKey);
}

function newGhostKey(): GhostKey {
  return { updates: new Map(), held: new Map(), seen: ZERO, done: ZERO, floor: ZERO };
}

function findUpdate(g: HermesGhost, event: ProtocolEvent): GhostUpdate | undefined {
  return g.keys.get(event.key as Key)?.updates.get(event.ts as string);
}

function maxTs(a: Ts, b: Ts): Ts {
  return compareTs(a, b) >= 0 ? a : b;
}
