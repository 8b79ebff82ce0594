/**
 * Defines how a history records the evaluation of a user's assertions. It holds their results, so it can be checked again
 * without running any of the user's code.
 */
import type { Json } from '../../base/operation.ts';
import type { History, HistoryHeader, ObserverEvent } from '../../history/event.ts';

/** The name of the checker, and of the header's field that lists the assertions by kind. */
export const ASSERTIONS = 'assertions';

export const ASSERTION_KINDS = ['always', 'eventually', 'sometimes'] as const;
export type AssertionKind = (typeof ASSERTION_KINDS)[number];

/** The value of an `observe` event. One that shows nothing new about its key is not recorded. */
export interface RecordedObservation {
  /** The key as the test's functions received it. */
  readonly name: string;
  /** It is absent if the test observes no state. */
  readonly state?: Json;
  readonly startNs: number;
  /** The number of operations on the key that the assertions saw. */
  readonly operations: number;
  /** The `always` and `eventually` assertions that returned false. */
  readonly violated: readonly string[];
  /** The errors of the assertions that returned no boolean. */
  readonly errors?: Readonly<Record<string, string>>;
}

export interface AssertionCounts {
  /** The observations for which the assertion held. */
  held: number;
  /** The altered observations that it was evaluated on, and those of them for which it was false. */
  mutants: number;
  rejected: number;
}

/** The value of the `settle` event, which follows the last observation. */
export interface Settlement {
  /** The time from the end of the faults and the load until the last observations. */
  readonly waitedMs: number;
  /** `hurried` means that hermes did not wait, because of a violation or an interruption. */
  readonly outcome: 'settled' | 'changing' | 'hurried';
  /** The key whose state changed last, if it was still changing. */
  readonly changing?: number;
  /** The keys that could not be observed at the end, and the last error. */
  readonly unobserved?: { readonly keys: readonly number[]; readonly error: string };
  readonly observations: number;
  readonly assertions: Readonly<Record<string, AssertionCounts>>;
}

export type ObserveEvent = Omit<ObserverEvent, 'value'> & {
  readonly key: number;
  readonly value: RecordedObservation;
};

export function listAssertions(header: HistoryHeader, kind: AssertionKind): readonly string[] {
  const names = (header[ASSERTIONS] as Partial<Record<AssertionKind, unknown>> | undefined)?.[kind];
  return Array.isArray(names) ? names.map(String) : [];
}

export function listObservations({ observer = [] }: History): ObserveEvent[] {
  return observer.filter(({ f }) => f === 'observe') as ObserveEvent[];
}

export function findSettlement({ observer = [] }: History): Settlement | undefined {
  return observer.findLast(({ f }) => f === 'settle')?.value as Settlement | undefined;
}
