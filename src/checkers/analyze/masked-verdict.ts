/** A check of a history says nothing if its verdict depends on secrets, because the file has only their masks. */
import { readFile } from 'node:fs/promises';
import { given } from '../../base/given.ts';
import type { RunDirectory } from '../../history/store.ts';
import type { Verdict } from '../verdict.ts';
import type { CheckResult } from './check-types.ts';
import type { VerdictDocument } from './verdict-document.ts';

const CAUSE = 'checks of the run look inside values in which the history masks a secret';

/** Replaces the verdict with the one that the run reached on the real values, or else with `unknown`. */
export async function restoreMaskedVerdict(
  result: CheckResult,
  run: RunDirectory | undefined,
): Promise<CheckResult> {
  const { checker, operations, keys } = result.verdict;
  const text = run && (await readFile(run.results, 'utf8').catch(() => undefined));
  if (text === undefined) {
    const why = `The ${CAUSE}. Only the run's results.json has their verdict.`;
    return {
      ...result,
      verdict: { checker, operations, keys, valid: 'unknown', reason: 'skipped-check', why },
    };
  }
  const stored = JSON.parse(text) as VerdictDocument;
  const { valid, anomalies, reason, why, properties, weakReason, evidence, remainder } = stored;
  const verdict = {
    checker,
    operations,
    keys,
    valid,
    ...given({ reason, why, properties, remainder }),
    ...(weakReason !== undefined && { weak: true, weakReason }),
    ...(valid === false && { anomalies }),
  };
  return {
    ...result,
    verdict: verdict as Verdict,
    notes: [...result.notes, `this verdict is from results.json, because the ${CAUSE}`],
    shown: { ...result.shown, events: evidence },
  };
}
