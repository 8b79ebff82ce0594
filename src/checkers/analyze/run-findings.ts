/** Combines the verdict on a run's history with what the run found outside it, such as a panic or a failed recovery. */
import { readFile } from 'node:fs/promises';
import { given } from '../../base/given.ts';
import type { RunDirectory } from '../../history/store.ts';
import type { UnknownReason, Verdict } from '../verdict.ts';
import type { CheckResult } from './check-types.ts';
import type { VerdictDocument } from './verdict-document.ts';

type StoredVerdict = Partial<Pick<VerdictDocument, 'anomalies' | 'reason' | 'why'>>;

/** No check of the history can find these anomalies again. */
const RUN_ANOMALIES: ReadonlySet<string> = new Set([
  'crash',
  'panic',
  'invariant',
  'stuck',
  'outage',
]);

/** These reasons concern the run's own check, which the new check replaces. */
const CHECK_REASONS: ReadonlySet<UnknownReason> = new Set([
  'budget',
  'memory',
  'time',
  'nothing-to-check',
  'not-applicable',
  'not-proved',
]);

/** After these events, even an anomaly in the history is no evidence against the system. */
const EXCUSES: ReadonlySet<UnknownReason> = new Set([
  'holder-gone',
  'beyond-promise',
  'initial-check',
]);

/** If the user named the history file instead of the run, the findings only become a note. */
export async function addRunFindings(
  result: CheckResult,
  run: RunDirectory | undefined,
  isHistoryNamed: boolean,
): Promise<CheckResult> {
  if (run === undefined) return result;
  const verdict = combine(result.verdict, await readStoredVerdict(run.results));
  if (verdict === result.verdict) return result;
  const note = isHistoryNamed
    ? `the run was ${verdict.valid === false ? 'invalid' : 'unknown'} for a reason outside its history; check its directory to see it`
    : `this verdict includes the findings in results.json; name history.jsonl to check only the history`;
  return { ...result, ...(!isHistoryNamed && { verdict }), notes: [...result.notes, note] };
}

/** Returns `verdict` itself if the stored one adds nothing to it. */
function combine(verdict: Verdict, { anomalies = [], reason, why = '' }: StoredVerdict): Verdict {
  const { checker, operations, keys, checkMs, workers, consistency, properties } = verdict;
  const base = {
    checker,
    operations,
    keys,
    ...given({ checkMs, workers, consistency, properties }),
  };
  const ofRun = anomalies.filter(({ type }) => RUN_ANOMALIES.has(type));
  if (ofRun.length > 0) {
    const ofHistory = verdict.valid === false ? verdict.anomalies : [];
    return { ...base, valid: false, anomalies: [...ofHistory, ...ofRun] };
  }
  if (reason === undefined || CHECK_REASONS.has(reason)) return verdict;
  if (verdict.valid === false && !EXCUSES.has(reason)) return verdict;
  return { ...base, valid: 'unknown', reason, why };
}

/** A run that was killed has no results. */
async function readStoredVerdict(file: string): Promise<StoredVerdict> {
  try {
    return { ...(JSON.parse(await readFile(file, 'utf8')) as StoredVerdict) };
  } catch {
    return {};
  }
}
