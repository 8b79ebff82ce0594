/** A planted bug by what people call it. */
import { didYouMean } from '../../base/nearest.ts';
import { UserError } from '../../base/user-error.ts';
import { type BugInfo, goesBy } from './bug-info.ts';
import type { Protocol } from './protocol.ts';

/** By its name, or by its number in the zoo in either case. Throws a `UserError` for anything else. */
export function bugNamed(protocol: Protocol, name: string): BugInfo {
  const found = protocol.bugs.find((bug) => goesBy(bug, name));
  if (found !== undefined) return found;
  const meant = didYouMean(
    name,
    protocol.bugs.map((bug) => bug.name),
  );
  throw new UserError(`${protocol.name} has no bug "${name}".`, `${meant}hermes bugs lists them.`);
}
