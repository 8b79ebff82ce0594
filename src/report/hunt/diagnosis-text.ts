/** Formats a diagnosis for the terminal. */
import { shellQuote } from '../../base/shell-quote.ts';
import { wrap } from '../../base/wrap.ts';
import type { DiagnosisResult, RecipeReport } from '../../search/diagnosis/diagnosis-result.ts';
import { formatDirectory } from '../run-text.ts';
import { COLUMNS, type Line, withText } from '../text.ts';
import { describeUnexplained, diagnosisHeadline, recipeLines } from './recipe-lines.ts';
import { formatLines, singleLine } from './safe-lines.ts';

/** Returns sections of lines. `suggestsShrink` adds a command that continues the search for unexplained failures. */
export function formatDiagnosis(diagnosis: DiagnosisResult, suggestsShrink: boolean): string[][] {
  const unexplained = diagnosis.unexplained.flatMap((each): Line[] =>
    withText([
      ['unexplained', describeUnexplained(each, true)],
      [
        '',
        suggestsShrink && each.dir !== undefined
          ? `hermes shrink ${formatPath(each.dir)}`
          : undefined,
      ],
    ]),
  );
  return [
    [diagnosisHeadline(diagnosis)],
    ...diagnosis.recipes.map(formatRecipe),
    formatLines(unexplained),
  ];
}

function formatRecipe(recipe: RecipeReport, index: number): string[] {
  const title = wrap(singleLine(recipe.title), COLUMNS - 3);
  return [
    ...title.map((line, i) => `${(i === 0 ? `${index + 1}` : '').padEnd(1)} ${line}`),
    ...formatLines([
      ...recipeLines(recipe),
      ['repeat', `hermes replay ${formatPath(recipe.dir)}`],
      ['bug report', `hermes report ${formatPath(recipe.dir)} --markdown`],
    ]),
  ];
}

function formatPath(dir: string): string {
  return shellQuote(formatDirectory(dir).slice(0, -1));
}
