/**
 * The nemesis of the finding `zookeeper-early-epoch`, for three nodes:
 *
 * 1. The first node is down while the other two commit writes.
 * 2. The second node is killed, and the third one leads the first in a new epoch. The follower stores that epoch, and is
 *    killed before it logs the missing writes.
 * 3. The leader is killed too. The first node wins the election by its epoch, and truncates the log of the second.
 */
import type { FaultSpec, Nemesis } from '../../nemesis/custom-schedule.ts';

const SECOND = 1e9;

export default {
  name: 'zookeeper-early-epoch',
  schedule(_, nodes) {
    const kill = (index: number, fromS: number, forS: number): FaultSpec => ({
      id: 0,
      kind: 'kill',
      shape: 'one',
      atNs: fromS * SECOND,
      forNs: forS * SECOND,
      nodes: nodes.slice(index, index + 1),
      links: [],
      params: {},
      // A restarted node serves only with a quorum, which the following steps withhold.
      awaitsRestart: false,
    });
    const atStep = { step: 'creation of version-*/log.*', inRecovery: true } as const;
    return [
      { ...kill(0, 1, 5), sequence: 1 },
      kill(1, 5, 12),
      { ...kill(0, 6, 5), sequence: 1, atStep },
      { ...kill(2, 11, 16), sequence: 1, preemptsAfterNs: SECOND / 10 },
    ];
  },
} satisfies Nemesis;
