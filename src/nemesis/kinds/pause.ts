/** Pauses processes with SIGSTOP and resumes them later. */
import type { Random } from '../../base/random.ts';
import { forEachNode } from '../begin.ts';
import { perGroup } from '../draw.ts';
import type { FaultKindSpec } from '../kind.ts';
import type { Selection } from '../selection.ts';
import { all } from '../work.ts';

export const pause: FaultKindSpec = {
  needs: 'program',
  silences: true,
  weight: 4,
  common: true,
  haltedState: 'paused',
  leaderOutage: 'stall',
  exclusionWord: 'pause',
  colors: ['#b97a00', '#ffc857'],
  costs: () => 'contact',
  proof: { stopped: 1 },
  *begin(active, site) {
    const { id } = active.fault;
    const targets = active.nodes;
    active.nodes = yield* forEachNode(active, (node) => site.pause(node, id));
    const sinceUs = site.nowUs();
    active.counters['stopped'] = active.nodes.length;
    active.undo = function* () {
      // Healing also resumes the nodes that an earlier pause left paused because this fault was still active.
      yield* all(targets.map((node) => site.resume(node, id)));
      active.counters['stoppedMs'] = Math.round((site.nowUs() - sinceUs) / 1000);
    };
  },
  shapes: perGroup(aroundTimeouts),
};

/**
 * Makes three in five pauses last about as long as a membership timeout: the lease (400 ms), failure detection (500 ms)
 * or their sum. The node then resumes just as a lease that it believes it holds expires.
 */
function aroundTimeouts(random: Random, selection: Selection): Selection {
  if (random.chance(2, 5)) return selection;
  const ms = random.pick([400, 500, 900]) + random.between(-TIMEOUT_JITTER_MS, TIMEOUT_JITTER_MS);
  return { ...selection, forNs: ms * 1e6 };
}

const TIMEOUT_JITTER_MS = 60;
