/**
 * Checks one key of a columnar history, and backs a valid result with a verified linearization and the self-check. The
 * input and the outcome are plain data, so that any thread can do the work.
 */
import type { Columns } from './columns.ts';
import type { Answer } from './linearizability/conflict.ts';
import { judgeFrontier } from './linearizability/frontier/judge.ts';
import { registerTask } from './linearizability/frontier/register-task.ts';
import type { Algorithm, KeyAnswer } from './linearizability/judge-key.ts';
import { type Power, plantInto } from './linearizability/power.ts';
import { verifyColumns } from './linearizability/verify-columns.ts';
import type { Reached } from './linearizability/wgl.ts';
import { judgeZones } from './linearizability/zones.ts';
import type { Limits } from './verdict.ts';

/** The options for checking a key. */
export interface ColumnsAsk {
  readonly algorithm: Exclude<Algorithm, 'wgl'>;
  readonly limits: Limits;
  /** Whether to build and verify a linearization. */
  readonly prove: boolean;
  /** Whether to run the self-check on the key. */
  readonly plant: boolean;
}

/**
 * The result for a key, without the linearization, which has already been verified. `wrong` means that verification
 * failed. `lost` means that the search thread died, and `at` is the last position that it reported.
 */
export interface KeyOutcome extends Pick<KeyAnswer, 'by' | 'widest'> {
  readonly answer:
    | Exclude<Answer, { readonly type: 'valid' }>
    | { readonly type: 'valid' }
    | { readonly type: 'wrong'; readonly why: string }
    | {
        readonly type: 'lost';
        readonly reason: 'memory' | 'crashed-check';
        readonly why: string;
        readonly at?: Reached;
      };
  /** Whether the result might have been different with more memory. */
  readonly short?: true;
  /** The result of the self-check, if it ran. */
  readonly power?: Power;
}

/** Checks the key with zones, or returns undefined if it needs a search. */
export function judgeByZones(columns: Columns, ask: ColumnsAsk): KeyOutcome | undefined {
  if (ask.algorithm === 'frontier') return undefined;
  const answer = judgeZones(columns, ask.prove);
  if (answer.type === 'not-applicable' && ask.algorithm !== 'zones') return undefined;
  return proved({ by: 'zones', answer, columns }, ask);
}

/** Checks the key with the frontier search. */
export function judgeBySearch(
  columns: Columns,
  { limits, ...ask }: ColumnsAsk,
  onReached?: (reached: Reached) => void,
): KeyOutcome {
  const found = judgeFrontier(registerTask(columns), { limits, wantOrder: ask.prove, onReached });
  const { answer, widest, short } = found;
  const outcome = proved({ by: 'frontier', answer, widest, columns }, ask);
  return { ...outcome, ...(short && { short }) };
}

function proved(
  key: KeyAnswer & { readonly columns: Columns },
  { prove, plant }: Pick<ColumnsAsk, 'prove' | 'plant'>,
): KeyOutcome {
  const { by, answer, widest, columns } = key;
  const judged = { by, ...(widest !== undefined && { widest }) };
  if (answer.type !== 'valid') return { ...judged, answer };
  const wrong = prove ? verifyColumns(columns, answer.order) : undefined;
  if (wrong !== undefined) return { ...judged, answer: { type: 'wrong', why: wrong } };
  return { ...judged, answer: { type: 'valid' }, ...(plant && { power: plantInto(key) }) };
}
