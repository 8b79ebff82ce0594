/** Turns the confirmed suspects into the differences of a report. */
import { given } from '../../base/given.ts';
import type { Trace } from '../steps/step-events.ts';
import type { Suspect } from './comparator.ts';
import type { Difference } from './comparison.ts';
import { getSubject, nameSubject } from './serial-events.ts';

export function listDifferences(
  groups: Iterable<readonly Suspect[]>,
  findTrace: (key: number) => Trace | undefined,
): Difference[] {
  const confirmed = [...groups].flatMap((group) => {
    const suspect = group.find(({ isConfirmed }) => isConfirmed);
    if (suspect === undefined) return [];
    const statements = [suspect, ...group].flatMap(({ execution }) => execution.statement ?? []);
    return { suspect, statements };
  });
  return (['state', 'outcome'] as const).flatMap((kind) => {
    const ofKind = confirmed.filter(({ suspect }) => suspect.match.kind === kind);
    const countUses = (statement: string): number =>
      ofKind.filter(({ statements }) => statements.includes(statement)).length;
    const differences = ofKind.map(({ suspect: { execution, match, replays }, statements }) => {
      const { key, schedule } = execution;
      const [statement] = statements.toSorted().toSorted((a, b) => countUses(b) - countUses(a));
      const subject = nameSubject(getSubject(schedule));
      const trace = findTrace(key);
      const { paths, explanation } = match;
      const fields = paths.flatMap((path) => /\.(\w+)(?:\[\])*$/.exec(path)?.[1] ?? []);
      const optional = given({ statement, trace: trace && { ...trace, fields } });
      return { subject, kind, paths, explanation, key, schedule, replays, ...optional };
    });
    return groupByStatement(differences).flat();
  });
}

/** Differences that share a statement often have one fix. */
export function groupByStatement(differences: readonly Difference[]): Difference[][] {
  return [...Map.groupBy(differences, (each) => each.statement ?? each).values()];
}
