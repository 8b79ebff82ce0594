/**
 * Derives the outcome of an operation that user code executed, either a target's `Client` or a function passed to
 * `record()`. Together with `outcomes.ts`, this decides whether an operation took effect.
 */
import { describeError } from './client-error.ts';
import { Definite, type Op, type Outcome, type Value } from './operation.ts';
import { isHarmless } from './outcomes.ts';

/** The operations whose response carries no information. */
const NO_RESULT_OPERATIONS: ReadonlySet<string> = new Set(['write', 'cas']);

const OUTCOME_MEMBERS: ReadonlySet<string> = new Set(['value', 'result', 'error', 'observed']);

/**
 * Converts a client's response to an outcome. An outcome is returned unchanged, and a bare value means `ok`. The value
 * becomes `value` for a read or transaction, and `result` otherwise (for example, the sum for `add`).
 */
export function outcomeFromResponse(op: Op, response: Outcome | Value | void): Outcome {
  return isOutcome(response) ? response : outcomeFromValue(op, response);
}

/** Returns the outcome of an operation that succeeded with this return value. */
export function outcomeFromValue(op: Op, response: Value | void): Outcome {
  if (op.f === 'read' || op.f === 'txn') return { type: 'ok', value: response ?? null };
  if (response === undefined || NO_RESULT_OPERATIONS.has(op.f))
    return { type: 'ok', value: op.value };
  return { type: 'ok', value: op.value, result: response };
}

/**
 * Converts a thrown error to an outcome. A `Definite` error or a failed read yields `fail`, and anything else is
 * indeterminate.
 */
export function outcomeFromError(op: Op, thrown: unknown): Outcome {
  const error = describeError(thrown);
  if (thrown instanceof Definite) {
    if ('unavailable' in thrown) return { type: 'fail', error, unavailable: true };
    const { observed } = thrown;
    return observed === undefined ? { type: 'fail', error } : { type: 'fail', error, observed };
  }
  return { type: isHarmless(op) ? 'fail' : 'info', error };
}

/** Returns whether a client returned a complete `Outcome` object rather than just a result value. */
function isOutcome(response: Outcome | Value | void): response is Outcome {
  // Check the value of `type`, because other objects, such as the `Response` of `fetch`, also have that property.
  const type = (response as { readonly type?: unknown } | null | undefined)?.type;
  if (type !== 'ok' && type !== 'fail' && type !== 'info') return false;
  // A user's document may have such a type too, as in `{ type: 'info', text }`.
  const others = Object.keys(response as object).filter((name) => name !== 'type');
  return others.length === 0 || others.some((name) => OUTCOME_MEMBERS.has(name));
}
