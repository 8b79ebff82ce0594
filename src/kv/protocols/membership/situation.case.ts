/** Builds what n1 knows about a cluster, for tests of the choice of a view. */
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import { type View, printView } from '../membership.ts';
import { chooseView } from './choose-view.ts';
import type { Observer } from './connectivity.ts';
import { recordHeartbeat, newDetector } from './detector.ts';
import type { Heartbeat } from './messages.ts';

export interface Situation {
  readonly chosen: View;
  /** The incarnations that send heartbeats. */
  readonly alive: readonly NodeRef[];
  /** The broken links. `[a, b]` means that b does not receive from a. */
  readonly cut?: readonly (readonly [NodeId, NodeId])[];
  readonly says?: Readonly<Record<NodeId, Partial<Heartbeat>>>;
  readonly acceptors?: readonly NodeId[];
  readonly bugs?: readonly string[];
  /** Whether the first heartbeat of every node has only just arrived. */
  readonly newborn?: boolean;
  /** The ids whose first heartbeat has only just arrived. */
  readonly reborn?: readonly NodeId[];
  /** The non-members that have been stably connected for a long time. */
  readonly steady?: readonly NodeId[];
  /** The nodes whose link to n1 was disturbed a moment ago. */
  readonly unsteady?: readonly NodeId[];
}

export const NOW_US = 1_000_000;
export const TIMING = {
  heartbeatUs: 50,
  leaseUs: 400,
  suspectUs: 500,
  stepUs: 100,
  stableUs: 1000,
};

/** Builds the input that n1 would have in this situation. */
export function buildInput(situation: Situation): Observer {
  const { chosen, alive, cut = [], says = {} } = situation;
  const ids = alive.map(({ id }) => id);
  const hears = (b: NodeId): NodeId[] =>
    ids.filter((a) => !cut.some(([x, y]) => x === a && y === b));
  const detector = newDetector();
  for (const one of alive) {
    if (!hears(0).includes(one.id)) continue;
    const message: Heartbeat = {
      kind: 'HB',
      seq: situation.reborn?.includes(one.id) === true ? 1 : 100,
      epoch: chosen.epoch,
      hears: hears(one.id),
      impaired: [],
      join: false,
      caughtUp: false,
      leaving: false,
      ...says[one.id],
    };
    if (situation.newborn !== true && situation.reborn?.includes(one.id) !== true)
      recordHeartbeat(detector, one, message, 0, 500);
    const peer = recordHeartbeat(detector, one, message, NOW_US, 500)!;
    if (situation.unsteady?.includes(one.id) === true) peer.disturbedUs = NOW_US;
  }
  for (const id of situation.steady ?? []) detector.connectedSinceUs.set(id, 0);
  const acceptors =
    situation.acceptors ?? [0, 1, 2, 3, 4].slice(0, Math.max(3, chosen.full.length));
  return {
    self: 0,
    chosen,
    acceptors,
    quorum: Math.floor(acceptors.length / 2) + 1,
    detector,
    nowUs: NOW_US,
    timing: TIMING,
    readmitUs: TIMING.stableUs,
    bugs: new Set(situation.bugs),
  };
}

export function chosen(situation: Situation): string | undefined {
  const view = chooseView(buildInput(situation));
  return view && printView(view);
}
