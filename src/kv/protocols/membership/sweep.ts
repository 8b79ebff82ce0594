/**
 * Coordinates a *sweep*, in which the members free their deleted keys together (rules D-1 to D-6 in docs/store/protocol.md).
 * Each node announces its phase to all others, and a view ends the sweep, whether or not it has succeeded.
 */
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import { type View, includesRef, isSweep, listMemberIds } from '../membership.ts';
import { nextView, sweepView } from '../next-view.ts';
import { majority } from '../paxos/proposer.ts';
import { createObserver } from './choose-view.ts';
import { isConnected } from './connectivity.ts';
import type { SweepPhase } from './messages.ts';
import { type MembershipState, type MembershipStep, type Sweep, isRecovering } from './state.ts';

/** The time for draining, as a multiple of `leaseUs`. It takes two and a half round trips, each of which may last a lease. */
const DRAIN_LEASES = 3;
/** The pause after a sweep, as a multiple of the time for which it held back updates. */
const PAUSE_FACTOR = 8;

export function newSweep(sinceUs: number): Sweep {
  return { sinceUs, phases: new Map(), reportUs: null, heldSinceUs: null };
}

/** D-1: starts a sweep that is due, or repeats this node's part of one. It runs on every heartbeat. */
export function driveSweep(step: MembershipStep, sweep: Sweep): void {
  const { s, nowUs, port } = step;
  const phase = sweep.phases.get(s.self.id);
  if (phase === undefined) {
    if (port.sweeps?.isDue(nowUs - sweep.sinceUs) === true) joinSweep(step, sweep);
    return;
  }
  if (phase === 'held') port.sweeps?.hold();
  announce(step, sweep, isHolding(phase) ? phase : checkDisk(step));
  holdIfSupported(step, sweep);
  if (sweep.heldSinceUs !== null || sweep.reportUs === null || nowUs < sweep.reportUs) return;
  sweep.reportUs = null;
  const nodes = listRequired(step).filter((id) => sweep.phases.get(id) !== 'ready');
  if (nodes.length > 0) step.out.event({ type: 'sweep-blocked', detail: { nodes } });
}

/** Records the phase that a peer has reached in the current epoch. */
export function onSweepPhase(step: MembershipStep, from: NodeRef, phase: SweepPhase): void {
  const { s, nowUs } = step;
  const { sweep, chosen } = s;
  if (sweep === undefined) return;
  // A member that has restarted must not speak for its previous incarnation.
  if (chosen.full.some(({ id, inc }) => id === from.id && inc !== from.inc)) return;
  if (phase === 'drained' || !isHolding(sweep.phases.get(from.id)))
    sweep.phases.set(from.id, phase);
  if (isHolding(phase)) sweep.heldSinceUs ??= nowUs;
  if (sweep.phases.has(s.self.id)) holdIfSupported(step, sweep);
  else joinSweep(step, sweep);
}

function isHolding(phase: SweepPhase | undefined): boolean {
  return phase === 'held' || phase === 'drained';
}

function joinSweep(step: MembershipStep, sweep: Sweep): void {
  const { s, nowUs } = step;
  if (s.chosen.shadow.length > 0 || isRecovering(step)) return;
  sweep.reportUs = nowUs + s.config.timing.stableUs;
  announce(step, sweep, checkDisk(step));
  holdIfSupported(step, sweep);
}

/** D-2: a sweep writes to every log, so a real host is ready only after a recent probe. It repeats that before it expires. */
function checkDisk({ s, nowUs, out }: MembershipStep): SweepPhase {
  if (s.config.options['probesDisk'] !== true) return 'ready';
  const leftUs = s.diskHealthyUntilUs - nowUs;
  if (leftUs < s.config.timing.stableUs / 2) out.probeDisk?.();
  return leftUs > 0 ? 'ready' : 'joined';
}

export function onHealthyDisk(step: MembershipStep): void {
  const { s, nowUs } = step;
  s.diskHealthyUntilUs = nowUs + s.config.timing.stableUs;
  if (s.sweep?.phases.get(s.self.id) !== 'joined') return;
  announce(step, s.sweep, 'ready');
  holdIfSupported(step, s.sweep);
}

function holdIfSupported(step: MembershipStep, sweep: Sweep): void {
  const { s, nowUs, port } = step;
  if (isHolding(sweep.phases.get(s.self.id)) || !includesRef(s.chosen.full, s.self)) return;
  if (sweep.heldSinceUs === null && !isSupported(step, sweep)) return;
  sweep.heldSinceUs ??= nowUs;
  port.sweeps?.hold();
  announce(step, sweep, 'held');
}

/** D-2: all nodes must take part, but the view and the data need only the disks of a majority of acceptors and of members. */
function isSupported(step: MembershipStep, { phases }: Sweep): boolean {
  const { acceptors, chosen } = step.s;
  const required = listRequired(step);
  const ready = required.filter((id) => phases.get(id) === 'ready');
  const hasMajority = (ids: readonly NodeId[]): boolean =>
    ids.filter((id) => ready.includes(id)).length >= majority(ids.length);
  return (
    required.every((id) => phases.has(id)) &&
    hasMajority(acceptors) &&
    hasMajority(listMemberIds(chosen))
  );
}

/** Lists the members and the connected acceptors. An acceptor that has failed must not prevent sweeps. */
function listRequired(step: MembershipStep): NodeId[] {
  const o = createObserver(step);
  const acceptors = o.acceptors.filter((id) => isConnected(o, o.self, id));
  return [...new Set([...listMemberIds(o.chosen), ...acceptors])];
}

export function announce({ s, out }: MembershipStep, sweep: Sweep, phase: SweepPhase): void {
  sweep.phases.set(s.self.id, phase);
  const message = { kind: 'VIEW_REQ', epoch: s.chosen.epoch, sweep: phase } as const;
  for (const id of new Set([...s.acceptors, ...s.chosen.full.map((ref) => ref.id)]))
    if (id !== s.self.id) out.send(id, message, 0);
}

/** D-4 and D-6: returns the view that ends the sweep, if all members have drained or the time for that is over. */
export function findSweepEnd(
  { sweep, chosen, config }: MembershipState,
  nowUs: number,
): View | undefined {
  if (sweep === undefined || sweep.heldSinceUs === null) return undefined;
  if (chosen.full.every(({ id }) => sweep.phases.get(id) === 'drained')) return sweepView(chosen);
  const hasExpired = nowUs - sweep.heldSinceUs >= DRAIN_LEASES * config.timing.leaseUs;
  return hasExpired ? nextView(chosen, chosen.full) : undefined;
}

/** D-6: forgets the sweep of the current epoch, which `view` ends, and pauses so that updates wait for only a small share of the time. */
export function resetSweep(step: MembershipStep, sweep: Sweep, view: View): void {
  const { s, nowUs, out } = step;
  const heldUs = nowUs - (sweep.heldSinceUs ?? nowUs);
  const pauseUs = PAUSE_FACTOR * Math.min(heldUs, DRAIN_LEASES * s.config.timing.leaseUs);
  s.sweep = newSweep(nowUs + pauseUs);
  if (sweep.heldSinceUs === null) return;
  if (!isSweep(view) && isHolding(sweep.phases.get(s.self.id))) {
    // A member that is cut off keeps all others from draining, so it is named alone.
    const busy = listMemberIds(s.chosen).filter((id) => sweep.phases.get(id) !== 'drained');
    const o = createObserver(step);
    const cutOff = busy.filter((id) => !isConnected(o, o.self, id));
    const nodes = cutOff.length > 0 ? cutOff : busy;
    s.counters.failedSweeps++;
    out.event({ type: 'sweep-failed', detail: { nodes, agoUs: heldUs } });
  }
  // The view goes ahead of the released updates, which a member would otherwise drop until their retransmission.
  for (const { id } of view.full) if (id !== s.self.id) out.send(id, { kind: 'DECIDE', view }, 0);
}
