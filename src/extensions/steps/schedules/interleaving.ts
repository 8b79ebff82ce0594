/** Decides whether a race has shown that no lock of a session serializes its calls. It is pure. */
import { listTables } from '../../../checkers/steps/shapes.ts';
import type { Step } from '../relay/link.ts';
import { nameGroup } from '../step-obligations.ts';
import type { AttributedStep, Call } from './call.ts';
import { getFootprint } from './footprint.ts';

const SESSION = /sess/i;

/**
 * Returns whether both calls were using the data that the first one writes last. Its earlier writes, such as that of a rate
 * limiter, may precede the lock. `overlapping` has the steps that the second call took while the first was held.
 */
export function haveInterleaved(
  first: Call,
  held: Step,
  overlapping: readonly AttributedStep[],
): boolean {
  const service = nameGroup(held.link.route.from);
  const isRelevant = ({ step, isLate }: AttributedStep): boolean =>
    !isLate && nameGroup(step.link.route.from) === service && !SESSION.test(step.request.text);
  const tables = getFootprint(first.steps.filter(isRelevant))
    .transactions.filter(({ start }) => !start.isLate)
    .map(({ statements }) => statements.flatMap(listTables).filter(Boolean))
    .findLast(({ length }) => length > 0);
  const usesData = (each: AttributedStep): boolean =>
    isRelevant(each) &&
    listTables(each.step.request.shape).some((table) => tables?.includes(table));
  const reached = first.steps.slice(0, first.steps.findIndex(({ step }) => step === held) + 1);
  return reached.at(-1)?.isLate === false && reached.some(usesData) && overlapping.some(usesData);
}
