/** Describes a group of failed runs. */
import { shellQuote } from '../../base/shell-quote.ts';
import { count, formatElapsed, joinList, plural } from '../../base/format.ts';
import type {
  FailureGroup,
  GroupStatus,
  HuntResult,
  Shrunk,
} from '../../search/hunt/hunt-result.ts';
import { describeSize } from '../../search/trials/explicit-plan.ts';
import { type Line, withText } from '../text.ts';

interface StatusText {
  readonly label: string;
  readonly tone: 'bad' | 'doubt' | 'soft';
  readonly meaning: string;
}

export const STATUSES: Readonly<Record<GroupStatus, StatusText>> = {
  new: {
    label: '✘ new',
    tone: 'bad',
    meaning: 'The system violated a guarantee or crashed.',
  },
  unpromised: {
    label: '? unpromised',
    tone: 'doubt',
    meaning:
      'The system does not give the violated guarantee, so this is not counted as a bug. Pass --expect MODEL to make it count.',
  },
  suspect: {
    label: '? suspect',
    tone: 'doubt',
    meaning:
      'The system stopped responding, did not recover after its faults were healed, or had a crash that a fault may explain. The cause may be a bug, a slow machine or the fault itself; check the logs in the report.',
  },
  known: {
    label: '– known',
    tone: 'soft',
    meaning: 'The file given to --known lists this signature.',
  },
};

/** Formats how often and how early a failure occurred, such as `22 runs, first after 49 s; see recipe 1`. */
export function describeOccurrence(
  group: FailureGroup,
  result: Pick<HuntResult, 'diagnosis'>,
): string {
  const occurrence = `${plural(group.count, 'run')}, first after ${formatElapsed(group.firstMs)}`;
  const numbers = listRecipes(group, result).map(String);
  if (numbers.length === 0) return occurrence;
  const recipes = `recipe${numbers.length > 1 ? 's' : ''} ${joinList(numbers)}`;
  return isShown(group, result)
    ? `${occurrence}; see ${recipes}`
    : `${occurrence}; matched by ${recipes}, whose runs did not show it`;
}

/** Returns whether any recipe's trials showed the signature. A match is weaker, because one symptom has many signatures. */
export function isShown(
  { signature }: FailureGroup,
  { diagnosis }: Pick<HuntResult, 'diagnosis'>,
): boolean {
  return diagnosis?.recipes.some(({ shows }) => shows.includes(signature)) === true;
}

/** Returns the numbers of the recipes that show the group's signature, or else of those that match its runs. */
export function listRecipes(group: FailureGroup, result: Pick<HuntResult, 'diagnosis'>): number[] {
  if (group.status !== 'new') return [];
  const field = isShown(group, result) ? 'shows' : 'signatures';
  return (result.diagnosis?.recipes ?? []).flatMap((recipe, i) =>
    recipe[field].includes(group.signature) ? i + 1 : [],
  );
}

/** Returns a group's facts, without its commands and files, which each format presents differently. */
export function groupLines(group: FailureGroup, result: Pick<HuntResult, 'diagnosis'>): Line[] {
  const { examples, caveat, common } = group;
  // With a diagnosis, `shrunk` only repeats a recipe.
  const shrunk = result.diagnosis === undefined ? group.shrunk : undefined;
  const [example] = examples;
  const size = example?.steps === undefined ? example?.size : undefined;
  const isShrunk = shrunk !== undefined && 'dir' in shrunk;
  return withText([
    ['occurred in', describeOccurrence(group, result)],
    ['example', example?.why],
    ['new cluster', describeRepetition(group)],
    ['caveat', caveat],
    ['in common', common.join(', ') || undefined],
    ['smallest run', isShrunk ? describeShrunk(shrunk) : size && describeSize(size)],
    ['not shrunk', isShrunk ? undefined : shrunk?.error],
  ]);
}

/** Returns the steps of the schedule that shows the failure, if one does. They must not be wrapped. */
export function listSteps({ examples }: FailureGroup): readonly string[] {
  return examples.find(({ steps }) => steps !== undefined)?.steps ?? [];
}

/** Says whether a failure that was found on a shared cluster also occurs on a new one. */
function describeRepetition({ examples }: FailureGroup): string | undefined {
  if (examples.every(({ repeated }) => repeated === undefined)) return undefined;
  return examples.some(({ repeated }) => repeated !== false)
    ? 'repeated by the workload alone'
    : 'not repeated; the failure may depend on concurrent or earlier runs';
}

export function describeShrunk(shrunk: Shrunk): string {
  if ('error' in shrunk) return shrunk.error;
  const { failures, tries } = shrunk.reproduction;
  return `${describeSize(shrunk.size)}; failed in ${count(failures)} of ${plural(tries, 'replay')}`;
}

/** Returns the commands that replay the smallest run and repeat the recorded run. */
export function commandLines({ shrunk, examples }: FailureGroup): Line[] {
  const exact = examples.find((example) => example.exact === true);
  const scheduled = examples.find(({ steps }) => steps !== undefined);
  if (scheduled !== undefined) return [['replay', `hermes replay ${shellQuote(scheduled.dir)}`]];
  return withText([
    ['exact', exact && `hermes replay ${shellQuote(exact.dir)}`],
    ['replay', shrunk !== undefined && 'dir' in shrunk ? shrunk.again : undefined],
    ['repeat', (examples.find(({ repeated }) => repeated !== false) ?? examples[0])?.again],
  ]);
}
