/**
 * Starves nodes of CPU, as an exhausted quota would: their processes are paused for `percent` of every `periodMs`. No
 * node dies, but every timeout comes close to expiring.
 */
import { runInBackground } from '../begin.ts';
import { perGroup } from '../draw.ts';
import type { FaultKindSpec } from '../kind.ts';
import { all, type Work } from '../work.ts';

export const throttle: FaultKindSpec = {
  needs: 'program',
  onlyByName: true,
  weight: 1,
  exclusionWord: 'throttle',
  costs: () => 'contact',
  proof: { stops: 1 },
  *begin(active, site) {
    const { id, params } = active.fault;
    const { percent = 80, periodMs = 100 } = params;
    const { nodes, counters } = active;
    const pauseMs = (periodMs * percent) / 100;
    let healed = false;
    const stop = function* (): Work<void> {
      const stopped = yield* all(nodes.map((node) => site.pause(node, id)));
      counters['stops'] = (counters['stops'] ?? 0) + stopped.filter(Boolean).length;
    };
    const resume = function* (): Work<void> {
      yield* all(nodes.map((node) => site.resume(node, id)));
    };
    const repeat = function* (): Work<void> {
      while (!healed) {
        yield* site.sleep(pauseMs);
        if (!healed) yield* resume();
        yield* site.sleep(periodMs - pauseMs);
        if (!healed) yield* stop();
      }
    };
    active.undo = function* () {
      healed = true;
      yield* resume();
    };
    yield* stop();
    runInBackground(active, repeat());
  },
  // The throttling periods resemble those of CPU quotas and are shorter than any timeout.
  shapes: perGroup((random, selection) => ({
    ...selection,
    params: { percent: random.between(50, 95), periodMs: random.between(50, 250) },
  })),
};
