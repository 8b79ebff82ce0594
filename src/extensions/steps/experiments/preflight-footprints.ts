/**
 * Records the steps of the preflight's calls. One call of a service that has just started gives an unreliable footprint, but it
 * suffices to choose the first races, which then need not wait for the serial runs of every action.
 */
import type { Json, Op } from '../../../base/operation.ts';
import { CallTracker } from './call-tracker.ts';
import { createCall } from './call.ts';
import type { Baselines } from './baselines.ts';
import type { Clock } from '../clock.ts';
import type { Tracer } from '../tracer.ts';
import type { PreflightWatcher } from '../../test-file/preflight.ts';
import { type Footprint, getFootprint, listCommits } from './footprint.ts';

export class PreflightFootprints implements PreflightWatcher {
  /** It has only the actions that have succeeded. */
  readonly byAction = new Map<string, Footprint>();
  readonly #tracer: Tracer;
  readonly #baselines: Baselines;
  readonly #clock: Clock;

  constructor(tracer: Tracer, baselines: Baselines, clock: Clock) {
    this.#tracer = tracer;
    this.#baselines = baselines;
    this.#clock = clock;
  }

  /** Taking a lease is a write of its own, so an application that only commits once in each call holds none. */
  rulesOutLeases(actions: readonly string[]): boolean {
    const byAction = actions.map((action) => this.byAction.get(action));
    if (!byAction.every((each) => each !== undefined)) return false;
    const commits = byAction.map(listCommits);
    const own = new Set(commits.flat().map(({ commit }) => commit));
    const { commitPoints } = this.#tracer.shapes;
    return (
      commits.every(({ length }) => length <= 1) &&
      own.size > 0 &&
      [...commitPoints].every((point) => own.has(point))
    );
  }

  async watch({ f: action, value, id = 0 }: Op, perform: () => Promise<unknown>): Promise<void> {
    // The tracer represents every key outside the history as NaN.
    const tracker = new CallTracker(Number.NaN, this.#tracer);
    const call = createCall({ action, input: value as Json }, id, 'A', this.#clock.nowMs());
    tracker.calls.push(call);
    const detach = this.#tracer.attach((message) => tracker.claim(message));
    await perform().finally(detach);
    this.#baselines.add(call, this.#clock.nowMs() - call.startMs);
    this.byAction.set(action, getFootprint(call.steps));
  }
}
