/** Formats a hunt as JUnit XML for CI systems. */
import type { FailureGroup, HuntResult } from '../../search/hunt/hunt-result.ts';
import type { TestOutcome, TestSuite } from '../junit.ts';
import type { Line } from '../text.ts';
import { coverageLines } from './coverage-lines.ts';
import { commandLines, groupLines, listRecipes, listSteps, STATUSES } from './group-lines.ts';
import { huntCommand, huntHeadline } from './hunt-summary.ts';
import { recipeLines } from './recipe-lines.ts';

const ELEMENTS = {
  new: 'failure',
  unpromised: 'error',
  suspect: 'error',
  known: 'skipped',
} as const;

/** Returns a test case per group, and one with the verdict of the hunt. Their names are the same in every hunt. */
export function toHuntSuite(result: HuntResult): TestSuite {
  const classname = `${result.system}.hunt`;
  const cases = [
    ...result.groups.map((group) => ({
      classname,
      name: group.signature,
      durationMs: 0,
      outcome: groupOutcome(group, result),
    })),
    {
      classname,
      name: 'hunt',
      durationMs: result.durationMs,
      outcome: huntOutcome(result),
      weakReason: result.weakReason,
    },
  ];
  return { name: 'hermes hunt', valid: result.valid, why: result.why ?? '', cases };
}

function groupOutcome(group: FailureGroup, result: HuntResult): TestOutcome {
  const { status, examples, signature } = group;
  const recipes = listRecipes(group, result).flatMap(
    (number) => result.diagnosis?.recipes[number - 1] ?? [],
  );
  return {
    element: ELEMENTS[status],
    type: status,
    message: examples[0]?.why ?? signature,
    text: [
      ...listSteps(group),
      format([
        [status, STATUSES[status].meaning],
        ...groupLines(group, result),
        ...recipes.flatMap((recipe): Line[] => [['recipe', recipe.title], ...recipeLines(recipe)]),
        ...commandLines(group),
      ]),
    ].join('\n'),
  };
}

function huntOutcome(result: HuntResult): TestOutcome | undefined {
  if (result.valid === true) return undefined;
  return {
    element: result.valid === false ? 'failure' : 'error',
    type: result.valid === false ? 'invalid' : 'unknown',
    message: result.why ?? huntHeadline(result),
    text: format([...coverageLines(result, false), ['repeat', huntCommand(result)]]),
  };
}

function format(lines: readonly Line[]): string {
  return lines
    .map(([label, text]) => (label === '' ? `  ${text}` : `${label}: ${text}`))
    .join('\n');
}
