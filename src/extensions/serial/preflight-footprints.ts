/**
 * Records the steps of the preflight's calls. One call of a service that has just started gives an unreliable footprint, but it
 * suffices to choose the first races, which then need not wait for the serial runs of every action.
 */
import type { Op } from '../../base/operation.ts';
import { CallTracker } from '../steps/schedules/call-tracker.ts';
import type { Call } from '../steps/schedules/call.ts';
import type { Tracer } from '../steps/tracer.ts';
import type { PreflightWatcher } from '../test-file/preflight.ts';
import { type Footprint, getFootprint } from './footprint.ts';

export class PreflightFootprints implements PreflightWatcher {
  /** It has only the actions that have succeeded. */
  readonly byAction = new Map<string, Footprint>();
  readonly #tracer: Tracer;

  constructor(tracer: Tracer) {
    this.#tracer = tracer;
  }

  async watch({ f: action, id = 0 }: Op, perform: () => Promise<unknown>): Promise<void> {
    // The tracer represents every key outside the history as NaN.
    const tracker = new CallTracker(Number.NaN, this.#tracer);
    const call: Call = { letter: 'A', action, id, steps: [], activeMs: 0, resumedMs: 0 };
    tracker.calls.push(call);
    const detach = this.#tracer.attach((message) => tracker.claim(message));
    await perform().finally(detach);
    this.byAction.set(action, getFootprint(call.steps));
  }
}
