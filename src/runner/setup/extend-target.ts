/** Derives a user's target from a built-in one. */
import { didYouMean } from '../../base/nearest.ts';
import { UserError } from '../../base/user-error.ts';
import type { Target } from '../../cluster/target.ts';
import { type BuiltInTargetName, loadTarget, TARGETS } from './user-modules.ts';

type Extend = (target: Target) => Partial<Target>;

/**
 * Loads a built-in target, and adds or replaces the members that `extend` returns. It is called again with the target of
 * each mode, so the changes apply to all of them. Throws a `UserError` if there is no such target.
 */
export async function extendTarget(name: BuiltInTargetName, extend: Extend): Promise<Target> {
  if (!TARGETS.includes(name))
    throw new UserError(
      `extendTarget(): unknown target "${name}".`,
      `${didYouMean(name, TARGETS)}Choose ${TARGETS.join(', ')}.`,
    );
  return applyExtension((await loadTarget(name)).value, extend);
}

/** `inMode` and `forOperations` create new targets, which would otherwise lack the user's members. */
function applyExtension(base: Target, extend: Extend): Target {
  const { inMode, forOperations } = base;
  const extended: Target = { ...base, ...extend(base) };
  if (inMode !== undefined && extended.inMode === inMode)
    extended.inMode = (mode) => applyExtension(inMode.call(base, mode), extend);
  if (forOperations !== undefined && extended.forOperations === forOperations)
    extended.forOperations = (operations) =>
      applyExtension(forOperations.call(base, operations), extend);
  return extended;
}
