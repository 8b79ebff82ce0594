/** Loads models and checkers from users' files. */
import { type Loaded, loadFile } from '../../base/modules/user-module.ts';
import type { Checker, Model } from '../checker.ts';

export { isPath } from '../../base/modules/user-module.ts';

export function loadModel(path: string): Promise<Loaded<Model>> {
  return loadFile(path, 'model', {
    name: 'string',
    init: 'value',
    step: 'function',
    key: 'function',
  });
}

export function loadChecker(path: string): Promise<Loaded<Checker>> {
  return loadFile(path, 'checker', { name: 'string', check: 'function' });
}
