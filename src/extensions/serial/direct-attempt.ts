/** Makes calls on a fresh key without the help of a relay. */
import { setImmediate as yieldToEventLoop } from 'node:timers/promises';
import type { Op, Outcome, Value } from '../../base/operation.ts';
import type { PlannedCall, Scenario, TraceLine } from '../../checkers/steps/step-events.ts';
import { toLetter } from '../../checkers/serial/normalizer.ts';
import type { RunControls } from '../../runner/run/run-extension.ts';
import { describeOutcome, formatValue } from '../steps/schedules/attempt.ts';
import type { Callers } from '../steps/schedules/callers.ts';

export interface DirectCall {
  readonly id: number;
  outcome?: Outcome;
  durationMs?: number;
}

export class DirectAttempt {
  readonly key: number;
  readonly calls: DirectCall[] = [];
  readonly lines: TraceLine[] = [];
  readonly #run: RunControls;
  readonly #callers: Callers;

  constructor(run: RunControls, callers: Callers) {
    this.key = run.keys.takeFresh();
    this.#run = run;
    this.#callers = callers;
  }

  /** Returns false if the key could not be prepared. */
  async runSerially(calls: readonly PlannedCall[]): Promise<boolean> {
    if (!(await this.#callers.prepare(this.key))) return false;
    for (const [i, call] of calls.entries()) await this.#call(call, i % 2);
    return true;
  }

  /** Starts the second call `delayMs` after the first. Returns whether the first was still in flight then. */
  async race({ first, second }: Scenario, delayMs: number): Promise<boolean> {
    const dueMs = performance.now() + delayMs;
    const running = this.#call(first, 0);
    // A timer is too coarse for calls that take less than a millisecond.
    while (performance.now() < dueMs) await yieldToEventLoop();
    const isOverlapping = this.calls.at(-1)?.outcome === undefined;
    await Promise.all([running, this.#call(second, 1)]);
    return isOverlapping;
  }

  async #call({ action, input }: PlannedCall, slot: number): Promise<void> {
    const callers = this.#callers;
    const call: DirectCall = { id: callers.takeId() };
    const line = { call: toLetter(this.calls.length), service: callers.getNode(slot).name };
    const op: Op = { f: action, key: this.key, id: call.id, value: input as Value };
    const startNs = this.#run.nowNs();
    this.calls.push(call);
    this.lines.push({ ...line, type: 'call', timeNs: startNs, text: action + formatValue(input) });
    const outcome = await callers.call(slot, op, 0);
    const timeNs = this.#run.nowNs();
    const text = describeOutcome(op, outcome, callers.describeFailure(call.id));
    call.outcome = outcome;
    call.durationMs = (timeNs - startNs) / 1e6;
    this.lines.push({ ...line, type: 'return', timeNs, outcome: outcome.type, text });
  }
}
