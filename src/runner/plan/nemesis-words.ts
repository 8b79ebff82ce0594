/** Separates the words of `--nemesis`. */
import { parseNemesis, splitNemesis } from '../../nemesis/nemesis.ts';
import { MAINTENANCE, type Preset, PRESETS, RANDOM_UPGRADE } from '../../nemesis/presets.ts';
import type { PlanContext } from './plan-context.ts';
import type { PlanRequest } from './plan-request.ts';

export interface NemesisWords {
  readonly preset: Preset | undefined;
  /** The kinds and shapes, `none`, `all` and `swarm`. It is undefined if the run has the default faults. */
  readonly kinds: readonly string[] | undefined;
  /** The user's nemeses and the modifiers of a schedule. */
  readonly others: readonly string[];
}

export function classifyWords(
  texts: PlanRequest['nemesis'],
  { nemeses }: Pick<PlanContext, 'nemeses'>,
): NemesisWords {
  if (texts === undefined) return { preset: undefined, kinds: undefined, others: [] };
  const words = texts.flatMap((text) =>
    nemeses.has(text) ? text : splitNemesis(text).map((word) => word.trim()),
  );
  const others = words.filter((word) => nemeses.has(word));
  others.push(...new Set(words.filter((word) => word === RANDOM_UPGRADE || isMaintenance(word))));
  const presets = PRESETS.filter((name) => words.includes(name));
  const kinds = words.filter((word) => ![...others, ...presets].includes(word));
  const [preset] = presets;
  // The parser rejects `none` only if it also sees another word.
  if (preset !== undefined && preset !== 'classic' && kinds.includes('none'))
    parseNemesis([...kinds, preset]);
  const isDefault =
    words.length > 0 && words.every((word) => isMaintenance(word) || word === 'classic');
  return { preset, kinds: isDefault ? undefined : kinds, others };
}

export function isMaintenance(word: string): boolean {
  return word === MAINTENANCE || namesOperation(word);
}

/** Returns whether the word selects one maintenance operation, as `maintenance:vacuum` does. */
export function namesOperation(word: string): boolean {
  return word.startsWith(`${MAINTENANCE}:`);
}

/** Names the words that another one overrides. */
export function warnOfIgnoredWords({ nemesis = [], test }: PlanRequest): string[] {
  // In a test file, `steps` usually selects the application's schedules, which combine with any other word.
  const words = nemesis.flatMap(splitNemesis).filter((word) => word !== 'steps' || !test);
  const [preset, ...others] = PRESETS.filter((name) => words.includes(name));
  const [winner, ignored] =
    preset !== undefined && preset !== 'classic'
      ? [preset, [...others, 'swarm']]
      : ['all', words.includes('all') ? ['swarm'] : []];
  return ignored
    .filter((word) => words.includes(word))
    .map((word) => `"${word}" in --nemesis is ignored, because "${winner}" takes precedence`);
}
