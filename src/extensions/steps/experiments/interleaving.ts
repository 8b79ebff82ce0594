/** Finds the data on which a race has shown that no lock of a session serializes its calls. It is pure. */
import { listTables } from '../../../checkers/steps/shapes.ts';
import type { Interleaving } from '../../test-file/shared-session.ts';
import type { Step } from '../relay/link.ts';
import { nameGroup } from '../step-requirements.ts';
import type { AttributedStep, Call } from './call.ts';
import { getFootprint } from './footprint.ts';

const SESSION = /sess/i;

/**
 * The data of a call are the tables that it reads and writes, or else those that it writes last. Any other write, such as that of
 * a rate limiter, may be outside the lock. `overlapping` has the steps that the second call took while the first was held.
 */
export function findInterleaving(
  first: Call,
  held: Step,
  overlapping: readonly AttributedStep[],
): Interleaving {
  const service = nameGroup(held.link.route.from);
  const isRelevant = ({ step, isLate }: AttributedStep): boolean =>
    !isLate && nameGroup(step.link.route.from) === service && !SESSION.test(step.request.text);
  const listUsed = (steps: readonly AttributedStep[]): string[] =>
    steps.filter(isRelevant).flatMap(({ step }) => listTables(step.request.shape));
  const written = getFootprint(first.steps.filter(isRelevant))
    .transactions.filter(({ start }) => !start.isLate)
    .map(({ statements }) => statements.flatMap(listTables).filter(Boolean));
  const read = listUsed(first.steps.filter(({ step }) => step.request.kind === 'read'));
  const updated = written.flat().filter((table) => read.includes(table));
  const data = updated.length > 0 ? updated : (written.findLast(({ length }) => length > 0) ?? []);
  const at = first.steps.findIndex(({ step }) => step === held);
  // The call may have released its lock once it no longer needs a table.
  const periods = [first.steps.slice(0, at + 1), first.steps.slice(at), overlapping];
  const isUsedByBoth = (table: string): boolean =>
    periods.every((steps) => listUsed(steps).includes(table));
  return { data, interleaved: first.steps[at]?.isLate === false ? data.filter(isUsedByBoth) : [] };
}
