/** Formats the result of `hermes shrink` for the terminal. */
import { plural } from '../base/format.ts';
import { describeSize } from '../search/trials/explicit-plan.ts';
import type { ShrinkResult } from '../search/shrink/shrink-result.ts';
import { formatDiagnosis } from './hunt/diagnosis-text.ts';

/** A longer diagram of a real run shows an unreduced workload, so it is only written to its file. */
const MAX_DIAGRAM_OPERATIONS = 50;

/** The recipes come last, because they are the main result and a diagram may fill the screen. */
export function formatShrink(result: ShrinkResult, reducesOperations: boolean): string {
  const { diagnosis } = result;
  if (diagnosis === undefined) return [result.diagram, ...listPlanLines(result)].join('\n');
  return [reducesOperations ? describeReduction(result) : [], ...formatDiagnosis(diagnosis, false)]
    .flatMap((lines) => (lines.length === 0 ? [] : lines.join('\n')))
    .join('\n\n');
}

/** The reduction starts from a run of the recipe, which may be longer than the original. */
function describeReduction(result: ShrinkResult): string[] {
  const { before, after, diagram, diagnosis } = result;
  if (diagnosis?.recipes.length !== 0 && after.operations > before.operations)
    return ['No failing run with fewer operations was found.'];
  return [
    ...(after.operations <= MAX_DIAGRAM_OPERATIONS ? [diagram] : []),
    ...listPlanLines(result),
    ...(diagnosis?.recipes.some(({ faults }) => faults.length > after.faults)
      ? [
          '  This is one failed run. A recipe may need more faults, because it must fail with new seeds.',
        ]
      : []),
  ];
}

function listPlanLines({
  before,
  after,
  reproduction,
  steps,
  files,
  tries,
  page,
  diagnosis,
}: ShrinkResult): string[] {
  const stepText = steps === null ? '' : `; ${steps.after} of its ${steps.before} steps suffice`;
  const { inconclusive = 0 } = reproduction;
  const excluded = inconclusive > 0 ? `, and ${inconclusive} more were inconclusive` : '';
  // The search kept the first run because it failed, so that run alone measures nothing.
  const rate =
    diagnosis !== undefined && reproduction.tries === 1
      ? 'at an unmeasured rate: it ran once'
      : `in ${reproduction.failures} of ${reproduction.tries} runs`;
  return [
    `✔ from  ${describeSize(before)}`,
    `  to    ${describeSize(after)}${stepText}   (${plural(tries, 'try', 'tries')})`,
    `  fails ${rate}${excluded}`,
    `  files ${Object.values(files).join('\n        ')}`,
    ...(page === undefined ? [] : [`  page  ${page}`]),
  ];
}
