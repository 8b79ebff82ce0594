/**
 * The set checkers take the last read of a key for its final contents. If the final reads did not happen, that is a read
 * from the middle of the run, which may lack an element in a mode that allows stale reads.
 */
import type { Verdict } from '../../checkers/verdict.ts';
import type { RunRecord } from './run-record.ts';

/** Turns a verdict into `unknown` if all its anomalies are lost elements that no final read confirms. */
export function excuseStaleReads(
  verdict: Verdict,
  { mayBeStaleUntil }: Pick<RunRecord, 'mayBeStaleUntil'>,
): Verdict {
  if (verdict.valid !== false || mayBeStaleUntil === undefined) return verdict;
  const { anomalies, ...rest } = verdict;
  const isUnconfirmed = anomalies.every(
    ({ type, operations }) =>
      type === 'lost' && operations.every((index) => index <= mayBeStaleUntil),
  );
  if (!isUnconfirmed) return verdict;
  return {
    ...rest,
    valid: 'unknown',
    reason: 'not-served',
    why: "A read lacks an acknowledged element, but this mode allows stale reads, and no final read shows whether the element was lost. The nodes' logs may show why the final reads failed.",
  };
}
