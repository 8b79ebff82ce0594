/**
 * The nemesis of the finding `nats-damaged-block`. It flips a bit on one node three times, in the middle of the run.
 *
 * Earlier damage is repaired from the Raft log, which NATS compacts only after 8 MB. Later damage goes unnoticed,
 * because a restarted replica takes a few seconds to resume serving direct gets.
 */
import type { Nemesis } from '../../nemesis/custom-schedule.ts';

const SECOND = 1e9;

export default {
  name: 'nats-late-damage',
  schedule(random, nodes) {
    const damaged = [random.pick(nodes)];
    return [4, 5.5, 7].map((seconds, i) => ({
      id: i + 1,
      kind: 'corrupt',
      shape: 'bitflip',
      atNs: seconds * SECOND,
      forNs: SECOND / 2,
      nodes: damaged,
      links: [],
      params: { seed: random.below(2 ** 30) },
    }));
  },
} satisfies Nemesis;
