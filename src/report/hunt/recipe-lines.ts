/** Describes the recipes of a diagnosis, in the words that the terminal, the HTML page and bug reports share. */
import { count, formatElapsed, plural } from '../../base/format.ts';
import type { Counts } from '../../search/trials/run-batch.ts';
import type {
  Control,
  DiagnosisResult,
  RecipeReport,
  Unexplained,
} from '../../search/diagnosis/diagnosis-result.ts';
import { describeCut } from '../../search/diagnosis/recipe-text.ts';
import { labelRows, type Line, withText } from '../text.ts';

export const RECIPE_MEANING =
  'A recipe suffices to repeat a failure. One defect may have several recipes, and one recipe may reach several defects.';

/** Summarizes a diagnosis, such as `2 recipes match 9 of 11 failures`. */
export function diagnosisHeadline({ failures, recipes, unexplained }: DiagnosisResult): string {
  if (recipes.length === 0) return `no recipe for ${plural(failures, 'failure')}`;
  const matched = unexplained.reduce((rest, each) => rest - each.count, failures);
  const subject = plural(recipes.length, 'recipe matches', 'recipes match');
  return `${subject} ${count(matched)} of ${plural(failures, 'failure')}`;
}

/** Returns a recipe's facts, without its command and its files, which each format presents differently. */
export function recipeLines(recipe: RecipeReport): Line[] {
  const { shows, faults, workload, settings, controls, confirmed, medianMs } = recipe;
  const caveat = confirmed ? '' : ' (not confirmed)';
  const finished = controls.filter(({ tries }) => tries > 0);
  return withText([
    ['shows', shows.join(', ')],
    ...labelRows('faults', faults),
    ['workload', workload],
    ['settings', settings.join(' ') || undefined],
    ['fails', `${formatCounts(recipe)}, in about ${formatElapsed(medianMs)}${caveat}`],
    ...labelRows('control', finished.map(describeControl)),
  ]);
}

export function formatCounts({ failures, tries }: Counts): string {
  return `${count(failures)} of ${plural(tries, 'run')}`;
}

function describeControl({ failures, tries, without, needed }: Control): string {
  return `${failures} of ${tries} without ${without}: ${needed ? 'needed' : 'not established'}`;
}

/** `isFinished` says whether the diagnosis has ended. */
export function describeUnexplained(failures: Unexplained, isFinished: boolean): string {
  const reason = failures.exhausted
    ? 'no candidate repeated it'
    : isFinished
      ? 'the time ran out'
      : 'the search continues';
  return `${failures.signature} (${plural(failures.count, 'run')}), ${describeCut(failures.faults)}; ${reason}`;
}
