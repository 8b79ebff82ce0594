/** The browser substitute for `checkers/analyze/user-modules.ts`. The page cannot load user code. */
import { UserError } from '../../../base/user-error.ts';

export function isPath(word: string): boolean {
  return /\.[cm]?[jt]s$/.test(word);
}

export async function loadCustomChecks(path: string): Promise<never> {
  throw new UserError(
    `Cannot load ${path}: this page does not run user code.`,
    'Use hermes check to load models and checkers from files.',
  );
}

/** The playground runs no code of a user. */
export function locateException(): undefined {}
