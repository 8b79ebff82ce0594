/** Formats the comparison with serial runs for a terminal. */
import { count, plural } from '../base/format.ts';
import type { Comparison } from '../checkers/serial/comparison.ts';
import { labelRows, type Line, withText } from './text.ts';

const MAX_MASKED_PATHS = 30;

/** A pass lists the masked paths, which may hide a bug. It shows the unmet requirements as its weakness instead. */
export function comparisonLines(comparison: Comparison | undefined, isPass: boolean): Line[] {
  if (comparison === undefined) return [];
  const { atomic, masked, unmet, differences, notes = [] } = comparison;
  const gaps = isPass ? [] : unmet.map(({ problem, remedy }) => `${problem} (${remedy})`);
  return withText([
    ['compared', describeCompared(comparison)],
    ['exempt', atomic?.except?.join(', ') || undefined],
    ['masked', differences.length > 0 ? undefined : describeMasked(masked)],
    ...labelRows('not covered', gaps),
    ...labelRows('note', notes),
  ]);
}

export function describeCompared({ subjects, serialRuns }: Comparison): string {
  const pairs = subjects.filter(({ actions }) => actions.length > 1);
  const compared = pairs.filter(({ status }) => status !== 'inconclusive' && status !== 'untried');
  const interrupted = subjects.filter((each) => each.actions.length === 1 && each.compared > 0);
  const faults =
    interrupted.length > 0 ? ` and ${plural(interrupted.length, 'interrupted action')}` : '';
  return `${count(compared.length)} of ${plural(pairs.length, 'pair')}${faults} with ${plural(serialRuns, 'serial run')}`;
}

function describeMasked(paths: readonly string[]): string {
  const rest = paths.length - MAX_MASKED_PATHS;
  const more = rest > 0 ? ` and ${count(rest)} more, which the report and --json list` : '';
  return paths.slice(0, MAX_MASKED_PATHS).join(', ') + more || 'nothing';
}
