/** `checkers/analyze/user-modules.ts` in a browser: a page runs no code but its own. */
import { UserError } from '../../../base/user-error.ts';

export function isPath(word: string): boolean {
  return /\.[cm]?[jt]s$/.test(word);
}

export async function loadModel(path: string): Promise<never> {
  throw new UserError(
    `${path} is a file of code, and this page runs none but its own.`,
    'hermes check takes models and checkers from files.',
  );
}

export { loadModel as loadChecker };
