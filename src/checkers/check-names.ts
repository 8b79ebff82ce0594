/** Defines the checker names and determines which checkers a history's header requests. */
import type { HistoryHeader } from '../history/event.ts';
import { PROPERTIES, findProperty } from './properties/properties.ts';
import { ASSERTIONS } from './assertions/observations.ts';
import { SUITE } from './suite/suite-events.ts';

/** The default checkers. Each runs only if the history contains data that it applies to. */
export const DEFAULT_CHECKERS: readonly string[] = ['linearizable', 'elle', 'divergent'];

/** The checker for systems that order their updates but serve stale reads. */
export const LINEARIZABLE_UPDATES = 'linearizable-updates';

/** The names that `--checker` accepts. */
export const CHECKER_NAMES: readonly string[] = [
  ...DEFAULT_CHECKERS,
  LINEARIZABLE_UPDATES,
  ASSERTIONS,
  SUITE,
  ...PROPERTIES.map(({ name }) => name),
];

/** Marks the name of a user's checker or model in a header. It only identifies the code, which is never loaded by name. */
const CUSTOM_PREFIX = 'custom:';

/** Returns the name under which a header lists a checker or a model. */
export function toHeaderName(check: string | { readonly name: string }): string {
  return typeof check === 'string' ? check : CUSTOM_PREFIX + check.name;
}

export function isCustomName(name: unknown): boolean {
  return typeof name === 'string' && name.startsWith(CUSTOM_PREFIX);
}

export function toDisplayName(name: string): string {
  return isCustomName(name) ? name.slice(CUSTOM_PREFIX.length) : name;
}

/** Returns whether a checker applies a sequential model. */
export function usesModel(name: unknown): boolean {
  return name === 'linearizable' || name === LINEARIZABLE_UPDATES;
}

/** Returns whether the run that wrote this header used a custom checker or model. */
export function hasCustomChecks(header: HistoryHeader): boolean {
  return [header.model, ...(requestedCheckers(header) ?? [])].some(isCustomName);
}

/**
 * Returns the checkers that the header requests, plus the replica divergence check. Returns undefined if the header
 * names no property checker, in which case the defaults apply.
 */
export function requestedCheckers({ checks }: HistoryHeader): readonly string[] | undefined {
  if (!Array.isArray(checks)) return undefined;
  const names = checks.filter((name) => typeof name === 'string');
  return names.every((name) => DEFAULT_CHECKERS.includes(name))
    ? undefined
    : [...new Set([...names, 'divergent'])];
}

/** Returns whether the run that wrote this header reads its keys until their values are explained (`final-values.ts`). */
export function repeatsFinalReads(header: HistoryHeader): boolean {
  return header['repeatsFinalReads'] === true;
}

/** The session guarantees that a store satisfies even if it discards every second write. */
const ORDER_CHECKERS: readonly string[] = [
  'monotonic-reads',
  'monotonic-writes',
  'writes-follow-reads',
];

export function ignoresLostWrites(checkers: readonly string[]): boolean {
  const guarantees = checkers.filter((name) => name !== 'stats' && name !== 'divergent');
  return guarantees.length > 0 && guarantees.every((name) => ORDER_CHECKERS.includes(name));
}

/** Returns whether one of the checkers needs the operations as they were recorded, so that none may be normalized. */
export function needsRawValues(checkers: readonly string[] = []): boolean {
  return checkers.some((name) => findProperty(name)?.rawValues);
}
