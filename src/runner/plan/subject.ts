/**
 * The system under test, as planning and the runner see it. A subject turns a plan into a `Target` and may offer
 * features that a target cannot: injectable bugs, options, a simulator and tracing.
 */
import type { Mode } from '../../base/mode.ts';
import type { Random } from '../../base/random.ts';
import type { History } from '../../history/event.ts';
import type { RunDirectory } from '../../history/store.ts';
import type { Workload } from '../clients/workload.ts';
import type { MessageTypes } from '../../nemesis/fault.ts';
import type { Plan } from './plan.ts';
import type { SimConditions } from './sim-conditions.ts';
import type { Capabilities, System } from '../../cluster/system.ts';
import type { KnobValue, Target } from '../../cluster/target.ts';
import type { Build, Runtime } from '../../cluster/runtime.ts';

export interface Subject {
  /** The target with default settings. It describes the system and is used to probe for the possible faults. */
  readonly target: Target;
  /** The supported consistency modes, with the default first. Without modes, every operation must be linearizable. */
  readonly modes: readonly Mode[];
  /** The replication protocol, if the system offers a choice. */
  readonly protocol?: string;
  readonly revision?: number;
  /** The user's file that defines the target. */
  readonly module?: Plan['target'];
  /** The names that `--option` accepts. */
  readonly options?: readonly string[];
  /** The settings that runs and hunts vary. They replace the target's server settings. */
  readonly knobs?: Readonly<Record<string, readonly ServerSetting[]>>;
  /** Whether a node loses its data when it is killed. */
  readonly volatile?: boolean;
  /**
   * Whether the data survives a crash of all nodes, although a node that restarts alone must copy it from the others. The
   * handovers are then planned as for data in memory, and crashes of all nodes are added.
   */
  readonly recoversAll?: boolean;
  /** Whether the client has its own conformance tests, so that a run needs no initial check. */
  readonly trustedClient?: boolean;
  /** Whether to reject a workload that needs an unsupported operation, instead of omitting that operation. */
  readonly strictWorkloads?: boolean;
  /** Whether each key is replicated on its own, so that the final write says nothing about the other keys. */
  readonly independentKeys?: boolean;
  /** Whether runs on the same cluster never see each other's data. */
  readonly isolatesRuns?: boolean;
  /** Whether one replicated log orders the updates of all keys. */
  readonly sharedLog?: boolean;
  readonly simulator?: Simulator;
  createTarget(plan: Plan, run: RunContext): Target;
  /** Locates the server's executable for a runtime. */
  findBuild?(runtime: Runtime): Promise<Build | undefined>;
  /** Looks up the argument of `--bug`. Throws a `UserError` for an unknown name. */
  findBug?(name: string): InjectableBug;
  /** Returns a sentence for each limitation of the plan that is specific to this system. */
  warnings?(plan: Plan): string[];
  /** Merges the nodes' traces into the run's `trace.jsonl`. */
  gatherTrace?(directory: RunDirectory, run: TracedRun): Promise<void>;
}

/** The value of a server setting, which may also set protocol options, as with `--option`. */
export interface ServerSetting extends Omit<KnobValue, 'settings'> {
  readonly options?: readonly string[];
  /** Set if the value selects another algorithm or changes the availability, so that only hunts try it. */
  readonly isVariant?: boolean;
}

export interface RunContext {
  /** A name that no other run on the same cluster has. */
  readonly name: string;
  readonly workload: Workload;
  /** The directory in which nodes write their traces, if the run is traced. */
  readonly traceDir: string | undefined;
  /** The target with which the same cluster starts, if this one is for its restart with other settings. */
  readonly predecessor?: Target | undefined;
}

export interface TracedRun {
  readonly name: string;
  /** The monotonic time at which the run started, in microseconds. */
  readonly beganUs: number;
  readonly history: History;
}

/** Runs the system in virtual time (`--runtime sim`). */
export interface Simulator {
  readonly capabilities: Capabilities;
  /** Returns the types of the protocol's messages, which faults may select or wait for. */
  classifyMessages(): MessageTypes;
  /** `fitted` is set for the runs of `--nemesis fitted`, whose conditions vary more. */
  drawConditions(random: Random, nodes: number, fitted: boolean): SimConditions;
  open(
    plan: Plan,
    workload: Workload,
    options: { readonly logDir: string; readonly trace: boolean },
  ): Promise<System>;
}

export interface InjectableBug {
  readonly name: string;
  /** The options without which the bug is unreachable. */
  readonly options?: Plan['options'];
  /** Defaults for the flags of a run that is meant to expose the bug. */
  readonly run?: BugRequirements;
}

/** The settings that expose a bug, in the syntax of the corresponding `hermes fuzz` flags. */
export interface BugRequirements {
  readonly nemesis?: string;
  readonly workload?: string;
  readonly mix?: string;
  readonly nodes?: number;
  readonly keys?: number;
  readonly opsPerKey?: number;
  readonly concurrency?: string;
  readonly ops?: number;
  readonly timeLimitS?: number;
  /**
   * The factor by which timeouts are scaled. Slower timers let a restart finish before the failure detector notices it.
   */
  readonly timeScale?: number;
  /** The reason why `hermes fuzz` cannot expose the bug, if it cannot. */
  readonly cannot?: string;
  /** The word in `--nemesis` with which `cannot` does not apply. */
  readonly unless?: string;
}
