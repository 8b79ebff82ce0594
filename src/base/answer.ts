/**
 * Derives the outcome of an operation that user code executed, either a target's `Client` or a function passed to
 * `record()`. Together with `outcomes.ts`, this decides whether an operation took effect.
 */
import { describeError } from './client-error.ts';
import { Definite, type Op, type Outcome, type Value } from './operation.ts';

/** The operations whose response carries no information. */
const SILENT: ReadonlySet<string> = new Set(['write', 'cas']);

/**
 * Converts a client's response to an outcome. An outcome is returned unchanged, and a bare value means `ok`. The value
 * becomes `value` for a read or transaction, and `result` otherwise (for example, the sum for `add`).
 */
export function outcomeOfAnswer(op: Op, answer: Outcome | Value | void): Outcome {
  if (isOutcome(answer)) return answer;
  if (op.f === 'read' || op.f === 'txn') return { type: 'ok', value: answer ?? null };
  if (answer === undefined || SILENT.has(op.f)) return { type: 'ok', value: op.value };
  return { type: 'ok', value: op.value, result: answer };
}

/**
 * Converts a thrown error to an outcome. A `Definite` error or a failed read yields `fail`, and anything else is
 * indeterminate.
 */
export function outcomeOfThrown(op: Op, thrown: unknown): Outcome {
  const error = describeError(thrown);
  if (thrown instanceof Definite) {
    const { observed } = thrown;
    return observed === undefined ? { type: 'fail', error } : { type: 'fail', error, observed };
  }
  return { type: op.f === 'read' ? 'fail' : 'info', error };
}

/** Distinguishes an outcome from a bare value. */
function isOutcome(answer: Outcome | Value | void): answer is Outcome {
  // Other objects have a `type` too, such as the `Response` of `fetch`.
  const type = (answer as { readonly type?: unknown } | null | undefined)?.type;
  return type === 'ok' || type === 'fail' || type === 'info';
}
