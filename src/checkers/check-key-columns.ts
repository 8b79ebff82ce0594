/**
 * Checks one key of a columnar history, and backs a valid result with a verified linearization and the self-check. The
 * input and the outcome are plain data, so that any thread can do the work.
 */
import type { Columns } from './columns.ts';
import type { SearchResult } from './linearizability/conflict.ts';
import { checkFrontier } from './linearizability/frontier/check-frontier.ts';
import { registerTask } from './linearizability/frontier/register-task.ts';
import type { Algorithm, KeyResult } from './linearizability/check-key.ts';
import { type Power, selfCheckKey } from './linearizability/self-check.ts';
import { verifyColumns } from './linearizability/verify-columns.ts';
import type { SearchPosition } from './linearizability/wgl.ts';
import { checkZones } from './linearizability/zones.ts';
import type { Limits } from './verdict.ts';

/** The options for checking a key. */
export interface KeyCheckOptions {
  readonly algorithm: Exclude<Algorithm, 'wgl'>;
  readonly limits: Limits;
  /** Whether to build and verify a linearization. */
  readonly prove: boolean;
  /** Whether to run the self-check on the key. */
  readonly selfCheck: boolean;
}

/**
 * The result for a key, without the linearization, which has already been verified. `wrong` means that verification
 * failed. `lost` means that the search thread died, and `at` is the last position that it reported.
 */
export interface KeyOutcome extends Pick<KeyResult, 'by' | 'widest'> {
  readonly result:
    | Exclude<SearchResult, { readonly type: 'valid' }>
    | { readonly type: 'valid' }
    | { readonly type: 'wrong'; readonly why: string }
    | {
        readonly type: 'lost';
        readonly reason: 'memory' | 'crashed-check';
        readonly why: string;
        readonly at?: SearchPosition;
      };
  /** Whether the result might have been different with more memory. */
  readonly short?: true;
  /** The result of the self-check, if it ran. */
  readonly power?: Power;
}

/** Checks the key with zones, or returns undefined if it needs a search. */
export function checkKeyByZones(
  columns: Columns,
  options: KeyCheckOptions,
): KeyOutcome | undefined {
  if (options.algorithm === 'frontier') return undefined;
  const result = checkZones(columns, options.prove);
  if (result.type === 'not-applicable' && options.algorithm !== 'zones') return undefined;
  return verifyResult({ by: 'zones', result, columns }, options);
}

/** Checks the key with the frontier search. */
export function checkKeyBySearch(
  columns: Columns,
  { limits, ...options }: KeyCheckOptions,
  onReached?: (reached: SearchPosition) => void,
): KeyOutcome {
  const found = checkFrontier(registerTask(columns), {
    limits,
    wantOrder: options.prove,
    onReached,
  });
  const { result, widest, short } = found;
  const outcome = verifyResult({ by: 'frontier', result, widest, columns }, options);
  return { ...outcome, ...(short && { short }) };
}

function verifyResult(
  key: KeyResult & { readonly columns: Columns },
  { prove, selfCheck }: Pick<KeyCheckOptions, 'prove' | 'selfCheck'>,
): KeyOutcome {
  const { by, result, widest, columns } = key;
  const summary = { by, ...(widest !== undefined && { widest }) };
  if (result.type !== 'valid') return { ...summary, result };
  const problem = prove ? verifyColumns(columns, result.order) : undefined;
  if (problem !== undefined) return { ...summary, result: { type: 'wrong', why: problem } };
  return { ...summary, result: { type: 'valid' }, ...(selfCheck && { power: selfCheckKey(key) }) };
}
