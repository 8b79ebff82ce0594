/**
 * The nemesis of the finding `zookeeper-lost-writes`, for three nodes. Each round has three steps:
 *
 * 1. The leader is paused, and the other two nodes commit writes in a new epoch.
 * 2. It resumes with a proposal that only it has logged, so it catches up by a snapshot and its transaction log lacks
 *    those writes. The other two have just been disconnected, so the follower's log ends within that gap.
 * 3. The new leader is paused. The old one is elected, and synchronizes the follower from its incomplete log.
 *
 * The schedule cannot name a follower, so it assumes that the last node leads. If it does not, it will after one
 * round, because in step 3 it is more up to date than the other remaining node.
 */
import type { NodeName } from '../../base/operation.ts';
import { cut } from '../../nemesis/draw.ts';
import type { FaultSpec, Nemesis } from '../../nemesis/custom-schedule.ts';

const SECOND = 1e9;
/**
 * The duration of each step of the fault schedule. It is longer than ZooKeeper's `syncLimit` (2 s in this target) plus
 * an election.
 */
const STEP = 4 * SECOND;
/** The partition starts this long before the pause ends, so that the follower logs nothing after the snapshot. */
const OVERLAP = 0.4 * SECOND;
const ROUND = 3 * STEP + 2 * SECOND;

export default {
  name: 'zookeeper-log-gap',
  schedule: (_, nodes, { durationNs }) =>
    Array.from({ length: Math.floor(durationNs / ROUND) }, (__, i) =>
      round(SECOND + i * ROUND, nodes),
    ).flat(),
} satisfies Nemesis;

function round(startNs: number, nodes: readonly NodeName[]): readonly FaultSpec[] {
  const first = nodes.slice(0, 1);
  const second = nodes.slice(1, 2);
  const pair = { nodes: [...first, ...second], links: cut(first, second) };
  const step = { id: 0, links: [], params: {}, forNs: STEP };
  const pause = { ...step, kind: 'pause', shape: 'one' } as const;
  return [
    { ...pause, nodes: nodes.slice(-1), atNs: startNs, forNs: STEP + OVERLAP },
    { ...step, kind: 'partition', shape: 'links', ...pair, atNs: startNs + STEP },
    { ...pause, nodes: 'leader', atNs: startNs + 2 * STEP },
  ];
}
