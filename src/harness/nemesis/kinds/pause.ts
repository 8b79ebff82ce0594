/** Processes are stopped (SIGSTOP), and later go on as if nothing had happened. */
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
      // Also resumes nodes that were paused before: the fault that paused them may have left that to this one.
      yield* all(asked.map((node) => at.resume(node, id)));
      on.counters['stoppedMs'] = Math.round((at.nowUs() - sinceUs) / 1000);
    };
  },
  shapes: perGroup(aroundTimeouts),
};

/**
 * Three in five pauses last about as long as a time-out of the membership (lease 400 ms, suspicion 500 ms, or one
 * after the other): a node that wakes up then has just lost a lease that it believes to hold, or is about to lose it.
 */
function aroundTimeouts(random: Random, struck: Strike): Strike {
  if (random.chance(2, 5)) return struck;
  const ms = random.pick([400, 500, 900]) + random.between(-NEAR_MS, NEAR_MS);
  return { ...struck, forNs: ms * 1e6 };
}

const NEAR_MS = 60;
