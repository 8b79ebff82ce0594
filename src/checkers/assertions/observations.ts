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
  /** When the previous observation of the key began, even if that one was not recorded. */
  readonly previousNs?: number;
  /** The number of operations on the key that the assertions saw. */
  readonly operations: number;
  /** The `always` and `eventually` assertions that returned false. */
  readonly violated: readonly string[];
  /** For each of them, the ids of the calls that it needs. */
  readonly needed?: Readonly<Record<string, readonly number[]>>;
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

/** The value of a `failed-assert` event, which records that an `assert` or `expect` in the test's own code failed. */
export interface FailedAssert {
  /** The function that contains it, such as `the action book`. */
  readonly subject: string;
  /** The file and line. */
  readonly place: string;
  readonly message: string;
  /** The key as the function received it, and the id of the call. */
  readonly name?: string;
  readonly id?: number;
}

/** The value of the `failed-preflight` event, which ends a run before its first operation. */
export interface FailedPreflight {
  /** The last error of each function that never worked, by a subject such as `the action book`. */
  readonly errors: Readonly<Record<string, string>>;
  /** The longest stall of hermes' event loop during the calls. */
  readonly stallMs?: number;
}

/** The value of the `recovery` event. It lists the actions that succeeded on a fresh key before the faults. */
export interface Recovery {
  readonly actions: readonly ActionRecovery[];
  /** The last fault, such as `the restart of redis`, if the system had recovered from the earlier ones. */
  readonly fault?: string;
}

export interface ActionRecovery {
  readonly action: string;
  /** `unavailable` means that every attempt ended with a 5xx response, a timeout or a connection error. */
  readonly outcome: 'recovered' | 'unavailable' | 'rejected' | 'interrupted';
  readonly attempts: number;
  /** The time from the first attempt until the last one began. */
  readonly waitedMs: number;
  /** The services on which it never succeeded, if several are addressed. */
  readonly services?: readonly string[];
  /** The most frequent errors. */
  readonly responses: readonly { readonly text: string; readonly count: number }[];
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
