/**
 * Nodes get too little processor time, as if their CPU quota were used up: in each `periodMs` their processes stand
 * still for `percent` of the time. No node dies, but everything that has a time-out comes close to it.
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
  // Periods like those of CPU quotas, shorter than any time-out.
  shapes: perGroup((random, struck) => ({
    ...struck,
    params: { percent: random.between(50, 95), periodMs: random.between(50, 250) },
  })),
};
