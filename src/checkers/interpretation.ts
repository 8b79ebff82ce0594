/** How to interpret the results on which systems and tools disagree: a read of nil and a failed cas. */
import type { Value } from '../base/operation.ts';
import { type Call, isDefinite } from './calls.ts';

export interface Interpretation {
  /**
   * The meaning of a successful read of nil. With `unset` (the default, as in Porcupine), the value is absent or the
   * initial one. With `any` (as in Knossos), the read is ignored.
   */
  readonly nilRead?: 'any' | 'unset' | undefined;
  /**
   * The meaning of a failed cas that does not report the value it found. With `ignore` (the default), it is ignored.
   * With `observed` (as in Porcupine), it shows that the register held a different value.
   */
  readonly failedCas?: 'ignore' | 'observed' | undefined;
}

/** A pass is weak if more than this fraction of the reads is ignored. */
export const MAX_IGNORED_READS = 0.01;

/** Applies the interpretation to the calls, and counts the nil reads that were ignored. */
export function interpretCalls(
  calls: readonly Call[],
  { nilRead = 'unset', failedCas = 'ignore' }: Interpretation,
): { readonly calls: readonly Call[]; readonly silent: number } {
  const applies = (call: Call): boolean =>
    call.end?.mismatch === true || (nilRead === 'any' && isNilRead(call));
  if (failedCas === 'ignore' && !calls.some(applies)) return { calls, silent: 0 };
  let silent = 0;
  const read = calls.map((call) => {
    if (nilRead === 'any' && isNilRead(call)) {
      silent++;
      return asIgnored(call);
    }
    return failedCas === 'observed' || call.end?.mismatch === true ? (asNot(call) ?? call) : call;
  });
  return { calls: read, silent };
}

/**
 * Makes every read of 0 or nil return `initial`. The register model equates the two values only on a key that has an
 * `add`, so a counter that is only read needs this conversion.
 */
export function equateZeroAndNil(reads: readonly Call[], initial: 0 | null): readonly Call[] {
  const other = initial === null ? 0 : null;
  return reads.map((call) =>
    call.end?.value === other ? { ...call, end: { ...call.end, value: initial } } : call,
  );
}

function isNilRead({ invoke, end }: Call): boolean {
  return invoke.f === 'read' && end?.type === 'ok' && end.value === null;
}

/** Marks a read as failed so that it is ignored. */
function asIgnored(call: Call): Call {
  const { end } = call;
  return end === undefined ? call : { ...call, end: { ...end, type: 'fail' } };
}

/** Converts a failed cas to a `not` operation, which asserts that the register did not hold the expected value. */
function asNot(call: Call): Call | undefined {
  const { invoke, end } = call;
  const f = invoke.f === 'cas' ? 'not' : invoke.f === 'cas-version' ? 'not-version' : undefined;
  if (f === undefined || end?.type !== 'fail' || isDefinite(call)) return undefined;
  if (!Array.isArray(invoke.value)) return undefined;
  const value = invoke.value[0] as Value;
  return {
    ...call,
    invoke: { ...invoke, f, value },
    end: { ...end, f, type: 'ok', value },
  };
}
