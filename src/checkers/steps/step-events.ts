/**
 * Defines how a history records the steps of an application. A *step* is one request of a service to a dependency, with its
 * reply, and an *experiment* disturbs one step of one call. A *trigger* disturbs the next step of a given shape, in any call.
 */
import type { Json } from '../../base/operation.ts';
import type { History } from '../../history/event.ts';

export const EXPERIMENT_KINDS = ['race', 'reset', 'kill', 'stall'] as const;
export type ExperimentKind = (typeof EXPERIMENT_KINDS)[number];

/** The calls of experiments have processes from this number on, which no client of the load reaches. */
export const FIRST_EXPERIMENT_PROCESS = 1_000_000;

export type PlannedCall = { readonly action: string; readonly input: Json };

/** The calls on one fresh key. `first` is the one that is disturbed. */
export type Scenario = {
  readonly before: readonly PlannedCall[];
  readonly first: PlannedCall;
  /** It runs while `first` is held, or after a fault. */
  readonly second: PlannedCall;
};

export type Experiment = Scenario & {
  readonly kind: ExperimentKind;
  /** The step, as its services, its shape and its number among equal ones. With `idle`, it is a dependency. */
  readonly point: string;
  /**
   * Whether the request or the reply is held. With `transaction`, the connection is reset after the reply, while its transaction
   * is open. With `partial`, it is closed inside the reply. With `idle`, the connections are reset between the calls.
   * With `between`, the dependency closes the connection after the reply, and the second call runs before either arrives.
   */
  readonly side: 'request' | 'reply' | 'transaction' | 'partial' | 'idle' | 'between';
  /** Whether calls on other keys exhaust the connection pool during the fault. */
  readonly exhaustsPool?: true;
};

export type Trigger = {
  readonly kind: 'reset' | 'kill';
  /** The services and the shape of the request. */
  readonly point: string;
  readonly side: 'request' | 'reply';
};

export type StepText = {
  readonly to: string;
  readonly text: string;
  /** The text without parameters. */
  readonly shape: string;
  readonly isWrite?: true;
  /** Whether the dependency sent it to the service. */
  readonly isPushed?: true;
  /** It is absent if none arrived. */
  reply?: string;
};

/** `call` is a letter. It is absent for a step that belongs to no call in particular. */
export type TraceLine = {
  readonly call?: string;
  readonly service: string;
  readonly timeNs: number;
} & (
  | { readonly type: 'call'; readonly text: string }
  | { readonly type: 'return'; readonly text: string; readonly outcome: 'ok' | 'fail' | 'info' }
  | { readonly type: 'step'; readonly step: StepText }
  | { readonly type: 'fault'; readonly text: string; readonly step?: StepText }
);

/** The value of a `trace` event, which lists what happened to its key. One without a key shows the last trigger. */
export type Trace = {
  /** The key as the test's functions received it. */
  readonly name: string;
  readonly lines: readonly TraceLine[];
  /** The members of the state that are wrong. A shortened statement keeps the columns with these names. */
  readonly fields?: readonly string[];
  /** It is absent for a key of the random phase, and for one that was not disturbed. */
  readonly schedule?: Experiment;
  /** The triggers that the key met before it failed. */
  readonly traps?: readonly Trigger[];
  /** Whether one of the triggering requests mentioned the key. */
  readonly isMentioned?: boolean;
  /** How often the experiment was run again on other keys, and how many of those runs violated the same assertion. */
  readonly replays?: { readonly runs: number; readonly failures: number };
};

/** The value of a `steps` event. The first one ends the experiments, and the last one describes the whole run. */
export type ExperimentCoverage = {
  /** For each kind, the experiments that are known, and those that reached their step and ended normally. */
  readonly schedules: Readonly<Partial<Record<ExperimentKind, { total: number; covered: number }>>>;
  /** The shapes of the requests and pushed messages that recurred, and those that no fault was aimed at. */
  readonly requests?: { readonly total: number; readonly undisturbed: readonly string[] };
  /** The faults that triggers have injected, and the requests that got too few resets to exhaust a pool. */
  readonly traps?: { readonly resets: number; readonly kills: number; readonly unrepeated: number };
  readonly dependencies: readonly string[];
  /** What the phase did not see or could not do, as clauses. */
  readonly gaps: readonly string[];
  /** Whether no random phase follows. */
  readonly isAlone: boolean;
  /** Whether the run only repeats a stored experiment or trigger. */
  readonly isReplay?: true;
  /** The key of the experiment after which a service crashed or the actions kept failing. */
  readonly lastKey?: number;
  /** When the first violation or suspect was shown, which precedes its replays. */
  readonly reportedNs?: number;
};

export function findCoverage({ observer }: History): ExperimentCoverage | undefined {
  return observer?.findLast(({ f }) => f === 'steps')?.value as ExperimentCoverage | undefined;
}

/** Returns how clearly the trace of each key shows a cause: by a replayed experiment, by a trigger at its own request, or by any. */
export function rankTraces({ observer = [] }: History): Map<unknown, number> {
  const rank = ({ replays, traps, isMentioned }: Trace): number => {
    if (replays !== undefined) return 3;
    return traps === undefined ? 0 : 1 + Number(isMentioned === true);
  };
  const traces = observer.filter(({ f }) => f === 'trace');
  return new Map(traces.map(({ key, value }) => [key, rank(value as Trace)]));
}

export function namesFault(trace: Trace | undefined): boolean {
  return trace?.schedule !== undefined || trace?.traps !== undefined;
}

export function findTrace({
  detail,
}: {
  readonly detail?: Readonly<Record<string, unknown>>;
}): Trace | undefined {
  return detail?.['trace'] as Trace | undefined;
}

/** Returns the operations and faults of the random phase, with times that count from its start. */
export function withoutExperiments(history: History): History {
  const startNs = history.observer?.find(({ f }) => f === 'steps')?.time ?? 0;
  const shift = <Event extends { readonly time: number }>(event: Event): Event => ({
    ...event,
    time: event.time - startNs,
  });
  const events = history.events
    .filter(({ process }) => Number(process) < FIRST_EXPERIMENT_PROCESS)
    .map(shift);
  const nemesis = history.nemesis.map((event) => {
    const { endedNs } = event.value;
    const value =
      typeof endedNs === 'number' ? { ...event.value, endedNs: endedNs - startNs } : event.value;
    return shift({ ...event, value });
  });
  return startNs === 0 ? history : { ...history, events, nemesis };
}
