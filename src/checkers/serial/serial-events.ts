/**
 * Defines how a history records the comparison with serial runs. An *execution* is a few calls on a fresh key, together with
 * the state that they leave. It is a *serial run* if its calls ran one after another, without a fault.
 */
import type { Json } from '../../base/operation.ts';
import type { History } from '../../history/event.ts';
import type { PlannedCall, Experiment, Trace } from '../steps/step-events.ts';

/** The type of the anomaly, and the reason of the unknown verdict if the test does not require atomicity. */
export const NOT_ATOMIC = 'not-atomic';

export interface Exemptions {
  /** Each is an action, a pair such as `cancel + reject`, or an action under faults such as `interrupted upload`. */
  readonly except?: readonly string[];
  /** Each is a path such as `state.items[].position`, in which `*` stands for any member. */
  readonly ignore?: readonly string[];
}

/** A pair of concurrent actions, or a single action that a fault interrupts. */
export type Subject = readonly string[];

/** The value of the `comparison` event, which precedes the executions. */
export interface ComparisonScope {
  /** It is absent if the test does not say whether its actions must be atomic. */
  readonly atomic?: Exemptions;
  readonly actions: readonly string[];
  /** The pairs that this run has to compare. */
  readonly pairs: readonly Subject[];
  /** Why nothing can be compared, as a clause. */
  readonly obstacle?: string;
}

/** The value of the `comparison-end` event. */
export interface ComparisonEnd {
  /** The subject of each experiment that did not run, or did not reach its step. */
  readonly omitted: readonly Subject[];
}

export type CompletedCall = PlannedCall & {
  readonly id: number;
  readonly outcome: 'ok' | 'fail' | 'info';
  /** With `ok`, it is present if the result has a member that conventionally holds an error. */
  readonly error?: string;
  /** The paths of the values in the result, and `path=text` for each word. Only a call that is `ok` has it. */
  readonly form?: readonly string[];
};

/** The value of an `execution` event. A key that is observed again gets another one. */
export interface Execution {
  readonly key: number;
  /** The key as the test's functions received it. */
  readonly name: string;
  readonly calls: readonly CompletedCall[];
  /** It is absent if the service was unavailable, or the time was up. */
  readonly state?: Json;
  /** The identifiers from `prepare` that the state contains, by their paths. */
  readonly prepared: Readonly<Record<string, string>>;
  /** The wall-clock time of the observation, by which timestamps are recognized. */
  readonly epochMs: number;
  /** Whether the last call of a serial run made a durable write. It is absent if the relay did not see the call. */
  readonly hasWritten?: boolean;
  /** It is absent for a serial run. */
  readonly schedule?: Experiment;
  /** The write at which the experiment aims, without its parameters. For a commit, it is the transaction's first write. */
  readonly statement?: string;
  /** Set if the first call of a race had ended before the second one began. */
  readonly isSequential?: true;
  /** Set if the relay saw a race in which no dependency reported a conflict, and the held call waited for its release. */
  readonly isConflictFree?: true;
  /** The key of the execution that this one repeats. */
  readonly replayOf?: number;
}

/** The start of the state of a key for which `observe` keeps throwing the same error. */
export const OBSERVE_FAILED = 'observe failed: ';

export type ScheduledExecution = Execution & { readonly schedule: Experiment };

/** The `point` of a race that holds no step, and starts both calls together. */
export const NO_POINT = '';

export function isInterruption({ kind }: Experiment): boolean {
  return kind === 'kill' || kind === 'reset';
}

/** Returns whether the second call runs while the first one is held, instead of after its fault. */
export function isConcurrent(experiment: Experiment): boolean {
  return !isInterruption(experiment) || experiment.side === 'between';
}

export function getSubject(experiment: Experiment): Subject {
  const { first, second } = experiment;
  return isConcurrent(experiment) ? [first.action, second.action] : [first.action];
}

/** Returns the name by which reports and `except` refer to a subject. */
export function nameSubject(subject: Subject): string {
  return subject.length === 1 ? `interrupted ${subject[0]}` : subject.toSorted().join(' + ');
}

export function isExempt(subject: Subject, { except = [] }: Exemptions = {}): boolean {
  const names = [nameSubject(subject), subject.toSorted().toReversed().join(' + '), ...subject];
  return names.some((name) => except.includes(name));
}

export function nameSequence(calls: readonly PlannedCall[]): string {
  return JSON.stringify(calls.map(({ action, input }) => [action, input]));
}

type Observed = Pick<History, 'observer'>;

export function findScope({ observer }: Observed): ComparisonScope | undefined {
  return observer?.find(({ f }) => f === 'comparison')?.value as ComparisonScope | undefined;
}

export function findEnd({ observer }: Observed): ComparisonEnd | undefined {
  return observer?.find(({ f }) => f === 'comparison-end')?.value as ComparisonEnd | undefined;
}

export function listExecutions({ observer = [] }: Observed): Execution[] {
  return observer.flatMap(({ f, value }) => (f === 'execution' ? (value as Execution) : []));
}

/** Returns the milliseconds from the first call of each execution to its observation. */
export function measureAges({ events, observer = [] }: History): Map<Execution, number> {
  const startsNs = new Map(events.toReversed().map(({ key, time }) => [key, time]));
  return new Map(
    observer.flatMap(({ f, key, value, time }) => {
      const startNs = f === 'execution' ? startsNs.get(key) : undefined;
      return startNs === undefined ? [] : [[value as Execution, (time - startNs) / 1e6] as const];
    }),
  );
}

export function findKeyTrace({ observer }: Observed, key: number): Trace | undefined {
  const event = observer?.find((each) => each.f === 'trace' && each.key === key);
  return event?.value as Trace | undefined;
}
