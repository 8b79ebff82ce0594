/** Combines the verdict on a run's history with what the run found outside it, such as a panic or a failed recovery. */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { given } from '../../base/given.ts';
import type { RunDirectory } from '../../history/store.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { hasCustomChecks } from '../check-names.ts';
import { isSkipped } from '../custom-checks.ts';
import { listSignatures } from '../known-failures.ts';
import { findUndecided, toRemainder } from '../undecided.ts';
import type { UnknownReason, Verdict } from '../verdict.ts';
import { explainWeakness } from '../weak.ts';
import type { CheckResult } from './check-types.ts';
import type { VerdictDocument } from './verdict-document.ts';

type StoredVerdict = Partial<
  Pick<
    VerdictDocument,
    'anomalies' | 'evidence' | 'properties' | 'reason' | 'why' | 'weakReason' | 'remainder'
  >
>;

/** No check of the history can find these anomalies again. */
const RUN_ANOMALIES: ReadonlySet<string> = new Set([
  'crash',
  'panic',
  'invariant',
  'stuck',
  'outage',
  'lost-object',
  'damaged-value',
]);

/** These reasons concern the run's own check, which the new check replaces. */
const CHECK_REASONS: ReadonlySet<UnknownReason> = new Set([
  'budget',
  'memory',
  'time',
  'not-applicable',
  'not-proved',
  'not-atomic',
  'not-confirmed',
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
  const stored = await readStoredVerdict(run.results);
  if (stored === undefined) return existsSync(run.plan) ? markUnfinished(result) : result;
  // The user may have fixed a custom check since it crashed.
  if (stored.reason === 'crashed-check' && hasCustomChecks(result.shown.header)) return result;
  const verdict = combine(result.verdict, stored);
  // The findings of the run apply even if `--known` accepts the anomalies of its history.
  const remainder = isHistoryNamed ? {} : findRemainder(result.verdict, verdict, stored);
  if (verdict === result.verdict)
    return verdict.valid === true ? result : { ...result, verdict: { ...verdict, ...remainder } };
  const outcome = verdict.valid === 'unknown' ? 'unknown' : verdict.valid ? 'weak' : 'invalid';
  const note = isHistoryNamed
    ? `the run was ${outcome} for a reason outside its history; check its directory to see the reason`
    : `this verdict includes the findings in results.json; name history.jsonl to check only the history`;
  const notes = [...result.notes, note];
  if (isHistoryNamed) return { ...result, notes };
  const events = [...result.shown.events, ...(stored.evidence ?? [])];
  const shown = { ...result.shown, events: sortUnique(events) };
  return { ...result, verdict: { ...verdict, ...remainder }, notes, shown };
}

/** A new check may find anomalies in a run that had none, and may decide what the run's own check left undecided. */
function findRemainder(
  ofHistory: Verdict,
  combined: Verdict,
  { reason, why = '', weakReason, remainder }: StoredVerdict,
): Pick<Verdict, 'remainder'> {
  if (listSignatures(combined).length === 0) return {};
  const doubts = [
    reason && { reason, why },
    remainder && 'reason' in remainder ? remainder : undefined,
  ].filter((doubt) => doubt && !CHECK_REASONS.has(doubt.reason));
  const own = findUndecided(ofHistory);
  // The run itself has performed the checks that the new one must skip.
  const undecided = doubts[0] ?? (own?.reason === 'skipped-check' ? undefined : own);
  if (undecided !== undefined) return toRemainder(undecided);
  const weakness = remainder && 'weakReason' in remainder ? remainder.weakReason : weakReason;
  return weakness === undefined ? {} : { remainder: { weakReason: weakness } };
}

/** The history of a run that was killed may show an anomaly, but it lacks the final checks that a pass needs. */
function markUnfinished(result: CheckResult): CheckResult {
  const { verdict } = result;
  const { checker, operations, keys } = verdict;
  const why =
    'The run has no results, because it was killed or is still running, so its final checks are missing.';
  const doubt = { reason: 'unfinished', why } as const;
  if (verdict.valid !== true) return { ...result, verdict: { ...verdict, remainder: doubt } };
  const unknown = { ...doubt, why: `${why} Its history has no anomaly so far.` };
  return { ...result, verdict: { checker, operations, keys, valid: 'unknown', ...unknown } };
}

function sortUnique(events: readonly HistoryEvent[]): HistoryEvent[] {
  const byIndex = new Map(events.map((event) => [event.index, event]));
  return [...byIndex.values()].toSorted((a, b) => a.index - b.index);
}

/** Returns `verdict` itself if the stored one adds nothing to it. */
function combine(verdict: Verdict, stored: StoredVerdict): Verdict {
  const { anomalies = [], reason, why = '' } = stored;
  const { checker, operations, keys, checkMs, workers, consistency, comparison } = verdict;
  const properties = verdict.properties?.flatMap((each) =>
    isSkipped(each) ? (stored.properties?.find(({ name }) => name === each.name) ?? []) : each,
  );
  const base = {
    checker,
    operations,
    keys,
    ...given({ checkMs, workers, consistency, properties, comparison }),
  };
  const ofHistory = verdict.valid === false ? verdict.anomalies : [];
  const hasSkipped = verdict.properties?.some(isSkipped) === true;
  const ofRun = anomalies.filter(
    ({ type }) =>
      RUN_ANOMALIES.has(type) || (hasSkipped && !ofHistory.some((found) => found.type === type)),
  );
  if (ofRun.length > 0) return { ...base, valid: false, anomalies: [...ofHistory, ...ofRun] };
  if (reason === undefined || CHECK_REASONS.has(reason)) return addWeakness(verdict, stored);
  // A run may have tested too little although its history passes, but a new check that does not pass has its own reason.
  if (reason === 'nothing-to-check' && verdict.valid !== true) return verdict;
  if (verdict.valid === false && !EXCUSES.has(reason)) return verdict;
  return { ...base, valid: 'unknown', reason, why };
}

/** The stored reason includes that of the run's own check, which the new check may have found again. */
function addWeakness(verdict: Verdict, { weakReason }: StoredVerdict): Verdict {
  if (verdict.valid !== true || weakReason === undefined) return verdict;
  const own = verdict.weak === true ? explainWeakness(verdict) : '';
  if (own === weakReason) return verdict;
  return {
    ...verdict,
    weak: true,
    weakReason: weakReason.includes(own) ? weakReason : `${own}; ${weakReason}`,
  };
}

/** A run that was killed has no results. */
async function readStoredVerdict(file: string): Promise<StoredVerdict | undefined> {
  try {
    return { ...(JSON.parse(await readFile(file, 'utf8')) as StoredVerdict) };
  } catch {
    return undefined;
  }
}
