/** Makes calls on a fresh key without the help of a relay. */
import { setImmediate as yieldToEventLoop } from 'node:timers/promises';
import type { Op, Value } from '../../../base/operation.ts';
import { toLetter } from '../../../checkers/serial/normalizer.ts';
import type { PlannedCall, Experiment, TraceLine } from '../../../checkers/steps/step-events.ts';
import { type AttemptContext, describeOutcome, formatValue, type LoadCall } from './attempt.ts';
import { hasResponse } from './call.ts';
import { hasFailure, type Performed, type PerformedCall } from './performed.ts';

export type DirectContext = Pick<AttemptContext, 'clock' | 'callers' | 'baselines' | 'takeKey'> & {
  /** Returns the time on the history's clock. */
  nowNs(): number;
};

export class DirectAttempt implements Performed {
  readonly key: number;
  readonly schedule: Experiment | undefined;
  readonly calls: PerformedCall[] = [];
  readonly lines: TraceLine[];
  readonly steps = [];
  readonly isReached = false;
  readonly hasLateWork = false;
  isSequential = false;
  readonly #context: DirectContext;
  #isPrepared = false;

  /** With a tracer, the lines also show the steps that mention the key. */
  constructor(context: DirectContext, experiment?: Experiment, tracer?: AttemptContext['tracer']) {
    this.key = context.takeKey();
    this.lines = tracer?.getTrace(this.key) ?? [];
    this.schedule = experiment;
    this.#context = context;
  }

  get hasResponses(): boolean {
    return this.#isPrepared && this.calls.every(hasResponse);
  }

  get isCovered(): boolean {
    return this.hasResponses;
  }

  async runSerially(calls: readonly PlannedCall[], endsAtFailure = false): Promise<this> {
    const { callers, clock, baselines } = this.#context;
    this.#isPrepared = await callers.prepare(this.key);
    for (const [i, call] of this.#isPrepared ? calls.entries() : []) {
      const startMs = clock.nowMs();
      await this.#call(call, i % 2);
      baselines.add({ ...call, steps: [] }, clock.nowMs() - startMs);
      if (endsAtFailure && hasFailure(this.calls)) break;
    }
    return this;
  }

  /** Starts the second call when this share of the first one's usual duration has passed. */
  async race({ before, first, second }: Experiment, share: number): Promise<this> {
    const { callers, clock, baselines } = this.#context;
    await this.runSerially(before);
    if (!this.#isPrepared) return this;
    const dueMs = clock.nowMs() + share * baselines.get(first.action).latestMs;
    const running = this.#call(first, 0);
    // A timer is too coarse for calls that take less than a millisecond.
    while (clock.nowMs() < dueMs) await yieldToEventLoop();
    const hasEnded = this.calls.at(-1)?.outcome !== undefined;
    await Promise.all([running, this.#call(second, 1)]);
    this.isSequential = hasEnded || callers.isSynchronous(first.action);
    return this;
  }

  /** Prepares the first call of the experiment for a client of its own. Returns nothing if that has failed. */
  async prepareLoad({ before, first }: Experiment, slot: number): Promise<LoadCall[]> {
    this.#isPrepared = await this.#context.callers.prepare(this.key, [slot]);
    for (const call of this.#isPrepared ? before : []) await this.#call(call, slot);
    return this.hasResponses ? [{ performed: this, start: () => this.#call(first, slot) }] : [];
  }

  async #call({ action, input }: PlannedCall, slot: number): Promise<void> {
    const { callers, nowNs } = this.#context;
    const call: PerformedCall = { action, input, id: callers.takeId() };
    const line = { call: toLetter(this.calls.length), service: callers.getNode(slot).name };
    const op: Op = { f: action, key: this.key, id: call.id, value: input as Value };
    this.calls.push(call);
    this.lines.push({ ...line, type: 'call', timeNs: nowNs(), text: action + formatValue(input) });
    const outcome = await callers.call(slot, op, 0);
    const text = describeOutcome(op, outcome, callers.describeFailure(call.id));
    call.outcome = outcome;
    this.lines.push({ ...line, type: 'return', timeNs: nowNs(), outcome: outcome.type, text });
  }
}
