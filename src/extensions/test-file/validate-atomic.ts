/** Validates the `atomic` member of a test. */
import { isObject } from '../../base/json.ts';
import { didYouMean } from '../../base/nearest.ts';
import { UserError } from '../../base/user-error.ts';
import { isIgnorable } from '../../checkers/serial/paths.ts';
import { nameSubject } from '../../checkers/serial/serial-events.ts';
import type { Test } from './test.ts';

const EXAMPLE =
  "For example: atomic: { except: ['cancel + reject'], ignore: ['state.items[].position'] }.";

export function validateAtomic({ atomic, actions, observe }: Test, source: string): void {
  if (atomic === undefined || atomic === false) return;
  if (observe === undefined)
    throw new UserError(
      `${source}: "atomic" needs "observe", whose result it compares with that of serial runs.`,
      'Add an "observe" that returns the state of a key.',
    );
  if (atomic === true) return;
  requireLists(atomic, source);
  const names = Object.keys(actions);
  const subjects = names.flatMap((a) => [a, nameSubject([a]), ...names.map((b) => `${a} + ${b}`)]);
  const unknown = atomic.except?.find((entry) => !subjects.includes(entry));
  if (unknown !== undefined)
    throw new UserError(
      `${source}: "${unknown}" in "atomic.except" is not an action, "ACTION + ACTION" or "interrupted ACTION".`,
      `${didYouMean(unknown, subjects)}The actions are: ${names.join(', ')}.`,
    );
  const malformed = atomic.ignore?.find((path) => !isIgnorable(path));
  if (malformed !== undefined)
    throw new UserError(
      `${source}: "${malformed}" in "atomic.ignore" is not the path of a member of the state.`,
      `A path begins with "state", and [] stands for all elements of a list. ${EXAMPLE}`,
    );
}

function requireLists(atomic: unknown, source: string): void {
  if (!isObject(atomic))
    throw new UserError(`${source}: "atomic" must be a boolean or an object.`, EXAMPLE);
  for (const [name, list = []] of Object.entries(atomic)) {
    if (name !== 'except' && name !== 'ignore')
      throw new UserError(`${source}: "atomic" has no member "${name}".`, EXAMPLE);
    if (!Array.isArray(list) || list.some((entry) => typeof entry !== 'string'))
      throw new UserError(`${source}: "atomic.${name}" must be a list of strings.`, EXAMPLE);
  }
}
