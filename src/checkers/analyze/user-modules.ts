/** Loads models and checkers from users' files. */
import type { Members } from '../../base/modules/members.ts';
import { type Loaded, loadFile } from '../../base/modules/user-module.ts';
import { UserError } from '../../base/user-error.ts';
import type { Checker, Model, NondeterministicModel } from '../checker.ts';

export { locateException } from '../../base/modules/user-exception.ts';
export { isPath } from '../../base/modules/user-module.ts';

const MODEL_MEMBERS: Members<Model & NondeterministicModel> = {
  name: 'string',
  init: 'value',
  step: 'function',
  key: 'function',
  partition: 'function?',
  traits: 'function?',
  viable: 'function?',
  foresee: 'function?',
  observed: 'string?',
  nondeterministic: 'boolean?',
};

const CHECKER_MEMBERS: Members<Checker> = { name: 'string', check: 'function' };

export async function loadModel(path: string): Promise<Loaded<Model>> {
  const loaded = await loadFile<Model>(path, 'model', MODEL_MEMBERS);
  if (!/^(?:early|late)$/.test(loaded.value.observed ?? 'early'))
    throw new UserError(
      `${path}: "observed" of the model must be "early" or "late".`,
      'Fix the file and try again.',
    );
  return loaded;
}

export function loadChecker(path: string): Promise<Loaded<Checker>> {
  return loadFile(path, 'checker', CHECKER_MEMBERS);
}
