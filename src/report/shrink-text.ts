/** Formats the result of `hermes shrink` for the terminal. */
import { describeSize } from '../harness/shrink/shrink-plan.ts';
import type { ShrinkResult } from '../harness/shrink/shrink-trial.ts';
import { formatDiagnosis } from './hunt/diagnosis-text.ts';

/** A longer diagram of a real run shows an unreduced workload, so it is only written to its file. */
const MAX_DIAGRAM_OPERATIONS = 50;

/** The recipes come last, because they are the main result and a diagram may fill the screen. */
export function formatShrink(result: ShrinkResult, hasReducedOperations: boolean): string {
  const { diagnosis } = result;
  if (diagnosis === undefined) return [result.diagram, ...listPlanLines(result)].join('\n');
  const diagram = result.after.operations <= MAX_DIAGRAM_OPERATIONS ? [result.diagram] : [];
  return [
    hasReducedOperations ? [...diagram, ...listPlanLines(result)] : [],
    ...formatDiagnosis(diagnosis, false),
  ]
    .flatMap((lines) => (lines.length === 0 ? [] : lines.join('\n')))
    .join('\n\n');
}

function listPlanLines({
  before,
  after,
  reproduction,
  steps,
  files,
  tries,
  page,
}: ShrinkResult): string[] {
  const stepText = steps === null ? '' : `; ${steps.after} of its ${steps.before} steps suffice`;
  return [
    `✔ from  ${describeSize(before)}`,
    `  to    ${describeSize(after)}${stepText}   (${tries} tries)`,
    `  fails in ${reproduction.failures} of ${reproduction.tries} runs`,
    `  files ${Object.values(files).join('\n        ')}`,
    ...(page === undefined ? [] : [`  page  ${page}`]),
  ];
}
