/**
 * Starves nodes of CPU, as an exhausted quota would: their processes are paused for `percent` of every `periodMs`. No
 * node dies, but every timeout comes close to expiring.
 */
import { meanwhile } from '../begin.ts';
import { perGroup } from '../draw.ts';
import type { KindOfFault } from '../kind.ts';
import { all, type Work } from '../work.ts';

export const throttle: KindOfFault = {
  needs: 'program',
  onlyByName: true,
  costs: () => 'contact',
  proof: { stops: 1 },
  *begin(on, at) {
    const { id, params } = on.fault;
    const { percent = 80, periodMs = 100 } = params;
    const { nodes, counters } = on;
    const standMs = (periodMs * percent) / 100;
    let isOver = false;
    const stop = function* (): Work<void> {
      const stopped = yield* all(nodes.map((node) => at.pause(node, id)));
      counters['stops'] = (counters['stops'] ?? 0) + stopped.filter(Boolean).length;
    };
    const goOn = function* (): Work<void> {
      yield* all(nodes.map((node) => at.resume(node, id)));
    };
    const repeat = function* (): Work<void> {
      while (!isOver) {
        yield* at.sleep(standMs);
        if (!isOver) yield* goOn();
        yield* at.sleep(periodMs - standMs);
        if (!isOver) yield* stop();
      }
    };
    on.undo = function* () {
      isOver = true;
      yield* goOn();
    };
    yield* stop();
    meanwhile(on, repeat());
  },
  // The periods resemble those of CPU quotas and are shorter than any timeout.
  shapes: perGroup((random, struck) => ({
    ...struck,
    params: { percent: random.between(50, 95), periodMs: random.between(50, 250) },
  })),
};
