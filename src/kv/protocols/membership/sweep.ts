/**
 * Coordinates a *sweep*, in which the members free their deleted keys together (rules D-1 to D-6 in docs/store/protocol.md).
 * Each node announces its phase to all others, and a view ends the sweep, whether or not it has succeeded.
 */
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import { type View, includesRef, isSweep } from '../membership.ts';
import { nextView, sweepView } from '../next-view.ts';
import { createObserver } from './choose-view.ts';
import { isConnected } from './connectivity.ts';
import { SWEEP_PHASES, type SweepPhase } from './messages.ts';
import type { MembershipState, MembershipStep, Sweep } from './state.ts';

/** The pause after a sweep that has held back updates in vain, as a multiple of `stableUs`. */
const RETRY_DELAY = 4;

export function newSweep(sinceUs: number): Sweep {
  return { sinceUs, phases: new Map(), reportUs: null, heldSinceUs: null };
}

/** D-1: starts a sweep that is due, or repeats this node's part of one. It runs on every heartbeat. */
export function driveSweep(step: MembershipStep, sweep: Sweep): void {
  const { s, nowUs, port } = step;
  const phase = sweep.phases.get(s.self.id);
  if (phase === undefined) {
    const isDue = s.chosen.shadow.length === 0 && port.sweeps?.isDue(nowUs - sweep.sinceUs);
    if (isDue === true) requestJoin(step, sweep);
    return;
  }
  if (phase === 'held') port.sweeps?.hold();
  announce(step, sweep, phase);
  holdIfSupported(step, sweep);
  if (sweep.heldSinceUs !== null || sweep.reportUs === null || nowUs < sweep.reportUs) return;
  sweep.reportUs = null;
  const nodes = listMissing(step, sweep);
  if (nodes.length > 0) step.out.event({ type: 'sweep-blocked', detail: { nodes } });
}

/** Records the phase that a peer has reached in the current epoch. */
export function onSweepPhase(step: MembershipStep, from: NodeRef, phase: SweepPhase): void {
  const { s, nowUs } = step;
  const { sweep, chosen } = s;
  if (sweep === undefined || (phase === 'ready' && nowUs < sweep.sinceUs)) return;
  // A member that has restarted must not speak for its previous incarnation.
  if (chosen.full.some(({ id, inc }) => id === from.id && inc !== from.inc)) return;
  const previous = sweep.phases.get(from.id) ?? phase;
  if (SWEEP_PHASES.indexOf(phase) >= SWEEP_PHASES.indexOf(previous))
    sweep.phases.set(from.id, phase);
  if (phase !== 'ready') sweep.heldSinceUs ??= nowUs;
  if (sweep.phases.has(s.self.id)) holdIfSupported(step, sweep);
  else requestJoin(step, sweep);
}

/** D-2: announces that this node is ready. A real host first tests its disk, because a sweep writes to every log. */
function requestJoin(step: MembershipStep, sweep: Sweep): void {
  if (step.s.config.options['probesDisk'] === true) step.out.probeDisk?.();
  else joinSweep(step, sweep);
}

export function joinSweep(step: MembershipStep, sweep: Sweep): void {
  const { s, nowUs } = step;
  if (sweep.phases.has(s.self.id) || s.chosen.shadow.length > 0 || nowUs < sweep.sinceUs) return;
  sweep.reportUs = nowUs + s.config.timing.stableUs;
  announce(step, sweep, 'ready');
  holdIfSupported(step, sweep);
}

/** D-2: a member holds back updates once all nodes are known to be ready. */
function holdIfSupported(step: MembershipStep, sweep: Sweep): void {
  const { s, nowUs, port } = step;
  if (sweep.phases.get(s.self.id) !== 'ready' || !includesRef(s.chosen.full, s.self)) return;
  const hasQuorum = s.acceptors.filter((id) => sweep.phases.has(id)).length >= s.quorum;
  const isSupported = hasQuorum && listMissing(step, sweep).length === 0;
  if (!isSupported && sweep.heldSinceUs === null) return;
  sweep.heldSinceUs ??= nowUs;
  port.sweeps?.hold();
  announce(step, sweep, 'held');
}

/** Lists the members and the connected acceptors that are not ready. An acceptor that has failed must not prevent sweeps. */
function listMissing(step: MembershipStep, { phases }: Sweep): NodeId[] {
  const o = createObserver(step);
  const acceptors = o.acceptors.filter((id) => isConnected(o, o.self, id));
  const required = new Set([...o.chosen.full.map(({ id }) => id), ...acceptors]);
  return [...required].filter((id) => !phases.has(id));
}

/** Logs, once per `stableUs`, that an older build has rejected the view of a sweep. */
export function reportRejection({ s, nowUs, out }: MembershipStep, from: NodeId): void {
  if (s.sweep === undefined || nowUs < (s.sweep.reportUs ?? 0)) return;
  s.sweep.reportUs = nowUs + s.config.timing.stableUs;
  out.event({ type: 'sweep-rejected', detail: { nodes: [from] } });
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
  const hasExpired = nowUs - sweep.heldSinceUs >= config.timing.suspectUs;
  return hasExpired ? nextView(chosen, chosen.full) : undefined;
}

/** Forgets the sweep of the epoch that `view` ends. */
export function resetSweep({ s, nowUs, out }: MembershipStep, sweep: Sweep, view: View): void {
  const wasHeld = sweep.heldSinceUs !== null;
  const hasFailed = wasHeld && !isSweep(view);
  s.sweep = newSweep(nowUs + (hasFailed ? RETRY_DELAY * s.config.timing.stableUs : 0));
  if (!wasHeld) return;
  // The view goes ahead of the released updates, which a member would otherwise drop until their retransmission.
  for (const { id } of view.full) if (id !== s.self.id) out.send(id, { kind: 'DECIDE', view }, 0);
}
