/** Adds a diagnosis to the result of a hunt. */
import { given } from '../../base/given.ts';
import type { DiagnosisResult } from '../diagnosis/diagnosis-result.ts';
import type { FailureGroup, HuntResult, Shrunk } from './hunt-result.ts';

/** Each new group also gets its recipe as `shrunk`, like a group of simulated runs. */
export function addRecipes(
  groups: readonly FailureGroup[],
  diagnosis: DiagnosisResult | undefined,
  isFinished: boolean,
): Pick<HuntResult, 'groups' | 'diagnosis'> {
  if (diagnosis === undefined || diagnosis.failures === 0) return { groups };
  const toShrunk = ({ status, signature }: FailureGroup): Shrunk | undefined => {
    if (status !== 'new') return undefined;
    const recipe =
      diagnosis.recipes.find(({ shows }) => shows.includes(signature)) ??
      diagnosis.recipes.find(({ signatures }) => signatures.includes(signature));
    if (recipe === undefined)
      return isFinished
        ? { error: 'No recipe matches. hermes shrink can try for longer.' }
        : undefined;
    const { dir, again, size, failures, tries } = recipe;
    return { dir, again, size, reproduction: { failures, tries } };
  };
  return {
    groups: groups.map((group) => ({ ...group, ...given({ shrunk: toShrunk(group) }) })),
    diagnosis,
  };
}

/** Combines the diagnoses of shards. A recipe matches only the failures of its own shard. */
export function mergeDiagnoses(all: readonly DiagnosisResult[]): DiagnosisResult {
  return {
    failures: all.reduce((sum, { failures }) => sum + failures, 0),
    trials: all.reduce((sum, { trials }) => sum + trials, 0),
    recipes: all.flatMap(({ recipes }) => recipes),
    unexplained: all.flatMap(({ unexplained }) => unexplained),
  };
}
