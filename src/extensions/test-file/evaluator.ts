/** Evaluates a test's assertions on observations, and on altered copies of them. */
import { describeException, toUserError } from '../../base/modules/user-exception.ts';
import type { Json } from '../../base/operation.ts';
import { random } from '../../base/random.ts';
import {
  ASSERTION_KINDS,
  type AssertionCounts,
  type AssertionKind,
  type RecordedObservation,
} from '../../checkers/assertions/observations.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { mutateObservation } from './mutate-observation.ts';
import { findNeededCalls } from './needed-calls.ts';
import type { Observation, Operation, Test } from './test.ts';
import { callBounded } from './user-code.ts';

interface Assertion {
  readonly kind: AssertionKind;
  readonly name: string;
  readonly holds: (observation: Observation<Json>) => unknown;
  readonly counts: AssertionCounts;
}

export interface ActionValues {
  readonly input: Json;
  readonly result?: Json;
  readonly error?: string;
}

export interface ActionCall {
  readonly invocation: HistoryEvent;
  readonly completion?: HistoryEvent | undefined;
  /** It is absent if the action never began. */
  readonly values?: ActionValues | undefined;
}

export type Evaluation = Pick<RecordedObservation, 'violated' | 'errors' | 'needed'>;

const MUTANTS_PER_OBSERVATION = 10;
/** An assertion is mutated until it has rejected this many mutants, or has accepted so many that it never will. */
const ENOUGH_REJECTIONS = 20;
const MAX_MUTANTS = 1000;

export class Evaluator {
  readonly #assertions: readonly Assertion[];
  readonly #random = random(1);

  constructor(test: Test) {
    this.#assertions = ASSERTION_KINDS.flatMap((kind) =>
      Object.entries(test[kind] ?? {}).map(([name, holds]) => ({
        kind,
        name,
        holds,
        counts: { held: 0, mutants: 0, rejected: 0 },
      })),
    );
  }

  get counts(): Record<string, AssertionCounts> {
    return Object.fromEntries(this.#assertions.map(({ name, counts }) => [name, counts]));
  }

  /** Throws a `WorkloadError` if an assertion has a mistake that does not depend on the state. */
  evaluate(calls: readonly ActionCall[], state: Json, nowNs: number): Evaluation {
    const observation = toObservation(calls, state, nowNs);
    const violated: string[] = [];
    const errors: Record<string, string> = {};
    const needed: Record<string, number[]> = {};
    callBounded('an assertion', () => {
      for (const assertion of this.#assertions) {
        const { kind, name, counts } = assertion;
        const result = apply(assertion, observation);
        if (typeof result === 'string') errors[name] = result;
        if (result === false && kind !== 'sometimes') {
          violated.push(name);
          needed[name] = findNeededCalls(observation, assertion.holds);
        }
        if (result === true) counts.held += 1;
        if (result === true && kind !== 'sometimes') this.#mutate(assertion, observation);
      }
    });
    return {
      violated,
      ...(Object.keys(errors).length > 0 && { errors }),
      ...(violated.length > 0 && { needed }),
    };
  }

  #mutate(assertion: Assertion, observation: Observation<Json>): void {
    const { counts } = assertion;
    if (counts.rejected >= ENOUGH_REJECTIONS || counts.mutants >= MAX_MUTANTS) return;
    for (let i = 0; i < MUTANTS_PER_OBSERVATION; i++) {
      counts.mutants += 1;
      if (apply(assertion, mutateObservation(observation, this.#random)) === false)
        counts.rejected += 1;
    }
  }
}

/** Returns the assertion's result, or a sentence that says why it has none. */
function apply({ name, holds }: Assertion, observation: Observation<Json>): boolean | string {
  const subject = `the assertion "${name}"`;
  try {
    // Each assertion gets its own copy, because sorting a list in place is a natural thing to write.
    const result = holds(structuredClone(observation));
    if (typeof result === 'boolean') return result;
    if (result instanceof Promise) result.catch(() => {});
    const text = result instanceof Promise ? 'a promise' : JSON.stringify(result);
    return `${subject} returned ${text} instead of true or false`;
  } catch (error) {
    if (error instanceof ReferenceError) throw toUserError(subject, error);
    return describeException(subject, error);
  }
}

/** A call that never completed is indeterminate, and ends at `nowNs`. */
function toObservation(
  calls: readonly ActionCall[],
  state: Json,
  nowNs: number,
): Observation<Json> {
  const select = (type: HistoryEvent['type']): Operation[] =>
    calls
      .filter(({ completion }) => (completion?.type ?? 'info') === type)
      .map(({ invocation, completion, values }) => ({
        action: invocation.f,
        id: invocation.id ?? 0,
        input: values?.input ?? invocation.value,
        ...(type === 'ok'
          ? { result: values?.result ?? null }
          : { error: values?.error ?? completion?.error ?? 'no response' }),
        startMs: invocation.time / 1e6,
        endMs: (completion?.time ?? nowNs) / 1e6,
      }));
  return { ok: select('ok'), failed: select('fail'), indeterminate: select('info'), state };
}
