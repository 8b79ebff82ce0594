/**
 * Chooses the view to propose. Linearizability does not depend on this choice, but availability and the number of copies
 * do. A single view may remove members, admit nodes and promote shadows.
 */
import type { NodeRef } from '../../../base/operation.ts';
import type { View } from '../membership.ts';
import { nextView } from '../next-view.ts';
import { admitNodes, admitReplacements } from './admission.ts';
import { recordRemovals } from './conflicts.ts';
import { type Observer, findHeartbeat, isConnected } from './connectivity.ts';
import { isAliveAs } from './detector.ts';
import {
  type Assessment,
  assessMembers,
  hasCopy,
  needsReplacements,
  retainMembers,
} from './eviction.ts';
import { assumeHeirs, selectHeirs } from './heirs.ts';
import { isRecordOutdated, listStaying, takeCensus } from './replicas.ts';
import type { MembershipStep } from './state.ts';
import { getReadmitUs } from './timing.ts';

/** This multiple of `stableUs` exceeds the first probation, so that an ordinary return needs no view of its own. */
const RECORD_DELAY = 2;

export function createObserver({ s, nowUs }: MembershipStep): Observer {
  const { chosen, acceptors, quorum, detector } = s;
  const { timing, bugs } = s.config;
  const readmitUs = getReadmitUs(s.config);
  return { self: s.self.id, chosen, acceptors, quorum, detector, nowUs, timing, readmitUs, bugs };
}

/** Returns the view to propose, or undefined if the current one is adequate or cannot be improved. */
export function chooseView(
  o: Observer,
  assessment: Assessment = assessMembers(o),
): View | undefined {
  if (o.chosen.epoch === 0) return chooseFirst(o);
  const heirs = selectHeirs(o, assessment);
  if (heirs === undefined) return undefined;
  if (heirs.length === 0) return chooseSuccessor(o.chosen, o, assessment);
  const assumed = assumeHeirs(o, heirs);
  return chooseSuccessor(o.chosen, assumed, assessMembers(assumed));
}

/** The observer may count heirs as members, although `chosen` does not have them yet. */
function chooseSuccessor(chosen: View, o: Observer, assessment: Assessment): View | undefined {
  const retained = retainMembers(o, assessment);
  const full = sortById(retained.filter((ref) => hasCopy(o, ref)));
  if (!full.some((ref) => o.chosen.full.includes(ref))) return undefined;
  if (!full.some((ref) => isFresh(o, ref))) return undefined;
  // An heir may be in a crash loop, which would otherwise keep its replacement on probation.
  const isUrgent = needsReplacements(o, assessment) || o.chosen !== chosen;
  const admitted = (isUrgent ? admitReplacements : admitNodes)(o, retained);
  const shadow = sortById([...retained.filter((ref) => !full.includes(ref)), ...admitted]);
  const isUnchanged = sameRefs(chosen.full, full) && sameRefs(chosen.shadow, shadow);
  if (isUnchanged) return undefined;
  return recordRemovals(chosen, nextView(chosen, full, shadow, listStaying(o, assessment)));
}

/** V-6: returns a view with the same members, if its record of the other replicas has been outdated for some time. */
export function findRecordUpdate(step: MembershipStep): View | undefined {
  const { chosen, outdatedBeats, config } = step.s;
  const { heartbeatUs, stableUs } = config.timing;
  if (outdatedBeats * heartbeatUs < RECORD_DELAY * stableUs) return undefined;
  const o = createObserver(step);
  const census = takeCensus(o);
  if (!isRecordOutdated(o, census)) return undefined;
  return nextView(chosen, chosen.full, chosen.shadow, listStaying(o, census));
}

/** Chooses the first view, which requires all initial members to be fully connected and to know of no earlier view. */
function chooseFirst(o: Observer): View | undefined {
  const refs: NodeRef[] = [];
  for (const id of o.acceptors) {
    const peer = o.detector.peers.get(id);
    if (peer === undefined || findHeartbeat(o, id)?.epoch !== 0) return undefined;
    if (!o.acceptors.every((other) => isConnected(o, id, other))) return undefined;
    refs.push(peer.ref);
  }
  return nextView(o.chosen, sortById(refs));
}

/**
 * Returns whether the given incarnation recently sent this node a heartbeat. Peers report only ids, so a restarted
 * member may appear alive, and a view of only such members would remove the nodes that hold the data (N18).
 */
function isFresh({ detector, nowUs, timing }: Observer, ref: NodeRef): boolean {
  return isAliveAs(detector, ref, nowUs, 2 * timing.heartbeatUs);
}

function sortById(refs: readonly NodeRef[]): NodeRef[] {
  return refs.toSorted((a, b) => a.id - b.id);
}

function sameRefs(a: readonly NodeRef[], b: readonly NodeRef[]): boolean {
  return a.length === b.length && a.every((ref, i) => ref.id === b[i]?.id && ref.inc === b[i]?.inc);
}
