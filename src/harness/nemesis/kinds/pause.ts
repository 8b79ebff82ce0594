/** Pauses processes with SIGSTOP and resumes them later. */
import type { Random } from '../../../base/random.ts';
import { each } from '../begin.ts';
import { perGroup } from '../draw.ts';
import type { KindOfFault } from '../kind.ts';
import type { Strike } from '../strike.ts';
import { all } from '../work.ts';

export const pause: KindOfFault = {
  needs: 'program',
  alone: true,
  silences: true,
  costs: () => 'contact',
  proof: { stopped: 1 },
  *begin(on, at) {
    const { id } = on.fault;
    const asked = on.nodes;
    on.nodes = yield* each(on, (node) => at.pause(node, id));
    const sinceUs = at.nowUs();
    on.counters['stopped'] = on.nodes.length;
    on.undo = function* () {
      // This also resumes nodes that an earlier fault paused and left paused because this one was active.
      yield* all(asked.map((node) => at.resume(node, id)));
      on.counters['stoppedMs'] = Math.round((at.nowUs() - sinceUs) / 1000);
    };
  },
  shapes: perGroup(aroundTimeouts),
};

/**
 * Three in five pauses last about as long as a membership timeout: the lease (400 ms), failure detection (500 ms) or
 * their sum. The node then wakes up just as a lease that it believes it holds expires.
 */
function aroundTimeouts(random: Random, struck: Strike): Strike {
  if (random.chance(2, 5)) return struck;
  const ms = random.pick([400, 500, 900]) + random.between(-NEAR_MS, NEAR_MS);
  return { ...struck, forNs: ms * 1e6 };
}

const NEAR_MS = 60;
