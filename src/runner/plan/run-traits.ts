/** The facts that extensions declare about their runs, so that hunts, shrinking and the verdict need not know the extensions. */
import { isSimulated } from '../../base/deployment-facts.ts';
import type { Plan } from './plan.ts';

/**
 * The role of the enumerated cases in a run: `only` if it has no random load, `mainly` if that load can find only crashes,
 * and `also` if the load is checked too.
 */
export type Enumeration = 'only' | 'mainly' | 'also';

export interface RunTraits {
  /** Whether a plan always gives the same history. Such a run has its own clock, and keeps one core busy. */
  readonly repeatsExactly?: boolean;
  /** Returns undefined if the run draws all its operations and faults at random. */
  enumeratesCases?(plan: Plan): Enumeration | undefined;
  /** Returns how much longer than the plan's time limit the extension may keep a run busy. */
  needsExtraMs?(plan: Plan): number;
}

interface ExtendedContext {
  readonly runtime: string;
  readonly extensions: readonly RunTraits[];
}

export function repeatsExactly(context: ExtendedContext): boolean {
  return isSimulated(context) || context.extensions.some((each) => each.repeatsExactly);
}

export function findEnumeration(
  plan: Plan,
  { extensions }: ExtendedContext,
): Enumeration | undefined {
  return extensions.map((each) => each.enumeratesCases?.(plan)).find(Boolean);
}

export function sumExtraMs(plan: Plan, { extensions }: ExtendedContext): number {
  return extensions.reduce((ms, each) => ms + (each.needsExtraMs?.(plan) ?? 0), 0);
}
