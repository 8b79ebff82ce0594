/** Checks that concurrent calls end as they do in some serial order, and an interrupted call as if it had happened or had not. */
import { plural } from '../../base/format.ts';
import { given } from '../../base/given.ts';
import type { History } from '../../history/event.ts';
import type { Anomaly, Invalid, Unknown, Valid, Verdict } from '../verdict.ts';
import { Comparator } from './comparator.ts';
import type { Comparison, Difference } from './comparison.ts';
import { countDifferences } from './difference-text.ts';
import { listDifferences } from './list-differences.ts';
import { findEffects, isSignificant, listUnmet, summarizeSubjects } from './serial-coverage.ts';
import { findEnd, findKeyTrace, findScope, listExecutions, NOT_ATOMIC } from './serial-events.ts';
import { countKeys } from './serial-model.ts';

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
  const results = comparator.listResults();
  const groups = comparator.groupSuspects(results).values();
  const differences = listDifferences(groups, (key) => findKeyTrace(history, key));
  const subjects = summarizeSubjects([...pairs, ...(end?.omitted ?? [])], results, differences);
  const effects = findEffects(comparator.model);
  const comparison: Comparison = {
    ...given({ atomic }),
    actions,
    subjects,
    differences,
    serialRuns: countKeys(comparator.model.all),
    masked: [...comparator.model.normalizer.masked].toSorted(),
    blind: effects.blind,
    unmet: listUnmet(subjects, effects, end),
  };
  const couldFail = results.some((result) => isSignificant(result, effects));
  const decision =
    differences.length > 0 || couldFail ? decide(comparison, history) : rejectEmpty(scope.obstacle);
  const compared = subjects.reduce((sum, each) => sum + each.compared, 0);
  const demands = 'concurrent and interrupted calls end as in some serial order';
  const figures = { compared, differences: differences.length };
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

function decide({ differences, atomic, unmet }: Comparison, history: History): Decision {
  if (differences.length === 0) {
    const weakReason = unmet.map(({ problem, remedy }) => `${problem} (${remedy})`).join('; ');
    return { valid: true, ...(unmet.length > 0 && { weak: true, weakReason }) };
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

function rejectEmpty(obstacle: string | undefined): Decision {
  const why =
    obstacle === undefined
      ? 'No overlapping pair of calls that change the observed state was compared with serial runs, so no race could have been found.'
      : `Nothing was compared with serial runs, because ${obstacle}.`;
  return { valid: 'unknown', reason: 'nothing-to-check', why };
}

export function toAnomaly(difference: Difference): Omit<Anomaly, 'operations'> {
  const { subject, kind, key, explanation } = difference;
  const why = `The ${kind} of ${subject} matches no serial order: ${explanation.join('; ')}.`;
  return { type: NOT_ATOMIC, form: `${kind} of ${subject}`, key, why };
}
