import { didYouMean } from '../../base/nearest.ts';
import { UserError } from '../../base/user-error.ts';
import { type BugInfo, goesBy } from './bug-info.ts';
import type { Protocol } from './protocol.ts';

/** Finds a bug by its name or, case-insensitively, by its number. Throws a `UserError` if there is no such bug. */
export function bugNamed(protocol: Protocol, name: string): BugInfo {
  const found = protocol.bugs.find((bug) => goesBy(bug, name));
  if (found !== undefined) return found;
  const meant = didYouMean(
    name,
    protocol.bugs.map((bug) => bug.name),
  );
  throw new UserError(
    `${protocol.name} has no bug "${name}".`,
    `${meant}Run hermes bugs to list them.`,
  );
}
