/** Checks that concurrent calls end as they do in some serial order, and an interrupted call as if it had happened or had not. */
import { plural } from '../../base/format.ts';
import { given } from '../../base/given.ts';
import type { History } from '../../history/event.ts';
import type { Anomaly, Invalid, Unknown, Valid, Verdict } from '../verdict.ts';
import { Comparator, isOutlier, type Result } from './comparator.ts';
import type { Comparison, Difference } from './comparison.ts';
import { countDifferences } from './difference-text.ts';
import { listDifferences } from './list-differences.ts';
import { runSelfCheck } from './self-check.ts';
import {
  describeOutliers,
  describeUncompared,
  findEffects,
  isSignificant,
  listUnmet,
  summarizeSubjects,
} from './serial-coverage.ts';
import {
  findEnd,
  findKeyTrace,
  findScope,
  listExecutions,
  measureAges,
  NOT_ATOMIC,
} from './serial-events.ts';
import { countKeys } from './serial-model.ts';
import { describeExcusedErrors } from './server-errors.ts';

/** The name of the property. */
export const ATOMICITY = 'atomicity';

type Decision =
  | Pick<Valid, 'valid' | 'weak' | 'weakReason'>
  | Pick<Invalid, 'valid' | 'anomalies'>
  | Pick<Unknown, 'valid' | 'reason' | 'why'>;

/** Returns undefined if the run had no comparison. */
export function checkSerial(history: History): Verdict | undefined {
  const scope = findScope(history);
  if (scope === undefined) return undefined;
  const { atomic, actions, pairs } = scope;
  const end = findEnd(history);
  const executions = listExecutions(history);
  const comparator = new Comparator(atomic?.ignore);
  for (const execution of executions) comparator.add(execution);
  const strict = comparator.listResults();
  const results = strict.map((result) => acceptOutlier(comparator.excuseClock(result)));
  const groups = comparator.groupSuspects(strict).values();
  const differences = listDifferences(groups, (key) => findKeyTrace(history, key));
  const subjects = summarizeSubjects([...pairs, ...(end?.omitted ?? [])], results, differences);
  const effects = findEffects(comparator.model);
  const lastKey = executions.reduce((max, { key }) => Math.max(max, key), 0);
  const { uncompared, isVacuous } = runSelfCheck(comparator.model, lastKey, measureAges(history));
  const notes = describeExcusedErrors(
    strict.map(({ execution }) => execution),
    comparator.model,
  );
  const comparison: Comparison = {
    ...given({ atomic }),
    actions,
    subjects,
    differences,
    serialRuns: countKeys(comparator.model.all),
    masked: [...comparator.model.normalizer.masked].toSorted(),
    blind: effects.blind,
    ...(notes.length > 0 && { notes }),
    unmet: [
      ...describeOutliers(comparator.listOutliers(results), differences, atomic),
      ...listUnmet(subjects, effects, uncompared, end, atomic),
    ],
  };
  const couldFail = !isVacuous && results.some((result) => isSignificant(result, effects));
  const decision =
    reportDifferences(comparison, history) ??
    (couldFail ? accept(comparison) : rejectEmpty(scope.obstacle, isVacuous ? uncompared : []));
  const compared = subjects.reduce((sum, each) => sum + each.compared, 0);
  const demands = 'concurrent and interrupted calls end as in some serial order';
  const untried = subjects.filter(
    (each) => each.status === 'untried' && each.actions.length > 1,
  ).length;
  const figures = { compared, differences: differences.length, ...(untried > 0 && { untried }) };
  return {
    checker: `${ATOMICITY} ${plural(countKeys(executions), 'key')}`,
    operations: new Set(executions.flatMap(({ calls }) => calls.map(({ id }) => id))).size,
    keys: countKeys(executions),
    properties: [{ name: ATOMICITY, valid: decision.valid, demands, figures }],
    onlyProperties: true,
    comparison,
    ...decision,
  };
}

/** An outlier that has not been confirmed only weakens a pass. */
function acceptOutlier({ execution, match }: Result): Result {
  return { execution, match: isOutlier(match) ? { kind: 'serial' } : match };
}

function reportDifferences(
  { differences, atomic, subjects }: Comparison,
  history: History,
): Decision | undefined {
  if (differences.length === 0) {
    const suspect = subjects.find(({ status }) => status === 'unconfirmed');
    if (suspect === undefined || atomic === undefined) return undefined;
    const why = `A result of ${suspect.name} matched no serial order, but was neither confirmed nor refuted: ${suspect.why} The race may be rare, so run the test again.`;
    return { valid: 'unknown', reason: 'not-confirmed', why };
  }
  if (atomic === undefined)
    return { valid: 'unknown', reason: NOT_ATOMIC, why: countDifferences(differences) };
  const anomalies = differences.map((difference) => ({
    ...toAnomaly(difference),
    operations: history.events.flatMap(({ type, key, index }) =>
      type === 'invoke' && key === difference.key ? index : [],
    ),
  }));
  return { valid: false, anomalies };
}

function accept({ unmet }: Comparison): Decision {
  const weakReason = unmet.map(({ problem, remedy }) => `${problem} (${remedy})`).join('; ');
  return { valid: true, ...(unmet.length > 0 && { weak: true, weakReason }) };
}

function rejectEmpty(obstacle: string | undefined, uncompared: readonly string[]): Decision {
  if (uncompared.length > 0) obstacle ??= describeUncompared(uncompared).problem;
  const why =
    obstacle === undefined
      ? 'No overlapping pair of calls that change the observed state was compared with serial runs, so no race could have been found.'
      : `Nothing was compared with serial runs, because ${obstacle}.`;
  return { valid: 'unknown', reason: 'nothing-to-check', why };
}

export function toAnomaly(difference: Difference): Omit<Anomaly, 'operations'> {
  const { subject, kind, key, explanation } = difference;
  const why = `The ${kind} of ${subject} matches no serial order: ${explanation.join(' ')}`;
  return { type: NOT_ATOMIC, form: `${kind} of ${subject}`, key, why };
}
