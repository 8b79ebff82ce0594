/** The result of `hermes hunt` as plain data. It is stored as `hunt.json`, and `--json` prints it. */
import type { Verdict } from '../../checkers/verdict.ts';
import type { DiskCoverage } from '../../nemesis/disk-coverage.ts';
import type { DiagnosisResult } from '../diagnosis/diagnosis-result.ts';
import type { RequiredFault } from '../../runner/requirements/required-faults.ts';
import type { ExitGroup } from '../../runner/run/verdict/excused-exits.ts';
import type { Shard } from '../../runner/setup/shard.ts';
import type { PlanSize } from '../trials/explicit-plan.ts';

export const HUNT_FORMAT = 'hermes-hunt/1';

/** The files in a hunt's directory, `<store>/hunt-<UTC time>-<seed>/`. The failed runs are its subdirectories. */
export const HUNT_FILES = { result: 'hunt.json', report: 'report.html' } as const;

export interface HuntResult {
  readonly format: typeof HUNT_FORMAT;
  /** It is false if a group is `new`, and unknown if the hunt tested too little or has a group that it cannot decide. */
  readonly valid: Verdict['valid'];
  /** The reason for an unknown verdict, and what to try. */
  readonly why?: string;
  /** Set if the hunt passed without testing all that the target declares, without partitions, or despite an uncaught exception. */
  readonly weak?: true;
  readonly weakReason?: string;
  /** The system and its version, such as `etcd 3.4.23`. */
  readonly system: string;
  readonly runtime: string;
  readonly seed: number;
  /** The command that starts this hunt, without `--seed` and `--shard`. */
  readonly command: string;
  readonly shard?: Shard;
  /** The wall-clock start time in ISO 8601. */
  readonly startedAt: string;
  readonly budgetMs: number;
  readonly durationMs: number;
  /** It is false in the results that are saved while the hunt runs. */
  readonly finished: boolean;
  readonly interrupted: boolean;
  readonly runs: Readonly<Record<RunClass, number>>;
  /** The groups by status, in the order of `GroupStatus`, and then by the time of their first run. */
  readonly groups: readonly FailureGroup[];
  /** The recipes for the new failures of real clusters. It is absent if there were none. */
  readonly diagnosis?: DiagnosisResult;
  /** The signatures in `--known` that did not occur. */
  readonly knownNotSeen: readonly string[];
  readonly coverage: Coverage;
  /** The paths of `dir`, `result` and `report`. A merged result has none. */
  readonly files: Readonly<Record<string, string>>;
  /** Secondary problems, such as resources that could not be removed. */
  readonly notes: readonly string[];
}

/**
 * How a run counts. A `failed` run is invalid, and a `suspect` one may have failed, as `GroupStatus` describes. A
 * `wasted` run tested nothing, for example because its cluster did not start or almost no operation succeeded.
 */
export type RunClass = 'passed' | 'failed' | 'suspect' | 'wasted';

/**
 * - `new`: a bug that fails the hunt.
 * - `unpromised`: a violation of a guarantee that the vendor does not give. `caveat` says why.
 * - `suspect`: the cluster did not recover, stopped responding or had a crash that a fault may explain, which hermes
 *   cannot prove to be a bug.
 * - `known`: `--known` lists the signature.
 */
export type GroupStatus = 'new' | 'unpromised' | 'suspect' | 'known';

/** The runs that failed with the same signature. */
export interface FailureGroup {
  /** One line without run-specific numbers, such as `lost-event: during a watch`. `--known` matches it. */
  readonly signature: string;
  readonly status: GroupStatus;
  /** The number of runs, of which concurrent ones count once. A run with several signatures counts in each of their groups. */
  readonly count: number;
  /** The time at which the first of the runs ended, relative to the start of the hunt. */
  readonly firstMs: number;
  readonly caveat?: string;
  /** The features that all of the runs have. */
  readonly shared: Features;
  /** The shared features that chance does not explain, such as `workload watch`, with the most significant first. */
  readonly common: readonly string[];
  /** One to three recorded runs, with the smallest first. */
  readonly examples: readonly Example[];
  /** The outcome of shrinking, if it was attempted. On real clusters, it describes the first recipe that matches. */
  readonly shrunk?: Shrunk;
}

export interface Example {
  readonly seed: number;
  /** The explanation of the anomaly, which may quote the system's logs. */
  readonly why: string;
  /** The `hermes fuzz` command that repeats the run. */
  readonly again: string;
  /** The run's directory, which contains its `report.html`. */
  readonly dir: string;
  readonly size: PlanSize;
  /** The time at which the run's round ended, which the concurrent runs on its cluster share. */
  readonly endMs?: number;
  /** Whether `again` has shown the failure on a new cluster. It is absent if the run had a new cluster to itself. */
  readonly repeated?: boolean;
  /** With `--exact`, whether a replay of the run was identical, or null if there was none. */
  readonly exact?: boolean | null;
  /** If an experiment on the application's steps failed, the lines that show it. */
  readonly steps?: readonly string[];
}

export type Shrunk =
  | {
      /** The directory of the smallest run. It contains `diagram.txt` and, for a real run, `report.html`. */
      readonly dir: string;
      /** The `hermes replay` command that repeats the smallest run. */
      readonly again: string;
      readonly size: PlanSize;
      readonly reproduction: {
        readonly failures: number;
        readonly tries: number;
        readonly inconclusive?: number;
      };
    }
  /** The reason why there is no smaller run, such as a failure that did not reproduce. */
  | { readonly error: string };

/**
 * The aspects in which runs differ. A `fault` is a `kind:shape` that took effect, a `trigger` is an operation, a disk
 * operation or a maintenance operation that faults waited for, and a `knob` is a server argument or a protocol option.
 */
export type FeatureKind =
  | 'load'
  | 'workload'
  | 'operation'
  | 'mode'
  | 'nodes'
  | 'knob'
  | 'fault'
  | 'trigger';

export type Features = Readonly<Partial<Record<FeatureKind, readonly string[]>>>;

/** Something that the target declares, and the feature of a run that has tested it. */
export interface Declaration {
  /** Its category and name, such as `knob` and `snapshots`. */
  readonly category: 'knob' | 'fault' | 'maintenance operation' | 'mode' | 'workload';
  readonly name: string;
  /** The feature of a fault is its kind, which every shape satisfies. */
  readonly feature: readonly [kind: FeatureKind, name: string];
}

/** What the hunt tested. Wasted runs contribute only to `wasted`. */
export interface Coverage {
  /** The number of runs with each feature, such as `{ workload: { watch: 12 } }`. */
  readonly features: Readonly<Partial<Record<FeatureKind, Readonly<Record<string, number>>>>>;
  /** The number of successful operations. */
  readonly operations: number;
  readonly faults: { readonly injected: number; readonly effective: number };
  /** The number of combinations of an effective fault and a workload that was checked during it. */
  readonly exposures: number;
  /** How often concurrent compare-and-sets expected the same current value. */
  readonly races: number;
  /** Whether the hunt was meant to inject faults. It then cannot pass on its runs without faults alone. */
  readonly needsFaults?: boolean;
  /** The kinds of faults that the user named, each of which must take effect in some run. */
  readonly namedFaults?: readonly string[];
  /** The default faults that the runtime could not inject, and without which a pass is weak. */
  readonly unsupportedFaults?: readonly RequiredFault[];
  /** What the target declares. A pass is weak unless its runs have tested all of it. */
  readonly declared?: readonly Declaration[];
  /** On real nodes, the pairs of a load and a disturbance that the hunt covers in turn, such as `large values + restart`. */
  readonly pairs?: readonly string[];
  /** The number of runs in which a load met each disturbance, which must have taken effect. */
  readonly reachedPairs?: Readonly<Record<string, number>>;
  /** The number of runs that a pass needs, if it is not the usual one. */
  readonly minRuns?: number;
  /** The number of leader or view changes, or null if the system reports neither. */
  readonly leaderChanges: number | null;
  /** The sum of the durations of the finished rounds, including the wasted ones. */
  readonly clusterMs?: number;
  /** For each assertion and command of a test suite, the number of runs that reached or completed it. */
  readonly reached?: Readonly<Record<string, number>>;
  /** What the experiments on an application's steps covered and left out, as lines. */
  readonly steps?: readonly string[];
  /** How often each disk operation was seen, and how often a node was crashed before it, if any run waited for one. */
  readonly diskSteps?: DiskCoverage;
  /** The exits that did not count as crashes, if there were any. */
  readonly excusedExits?: readonly ExitGroup[];
  /** The number of wasted runs by cause. */
  readonly wasted: Readonly<Record<string, number>>;
  /** The cause of the last error, if the hunt gave up because its rounds kept ending with errors. */
  readonly gaveUp?: string;
  /** What was not tested, such as `workload lock` or `fault power`, with the reason. */
  readonly skipped: readonly Skipped[];
}

export interface Skipped {
  readonly what: string;
  readonly reason: string;
}

/** A snapshot of a running hunt. */
export interface HuntProgress {
  /** The result so far. `durationMs` is the elapsed time. */
  readonly result: HuntResult;
  /** `limit` is below `max` while the hunt backs off from an overloaded machine. */
  readonly jobs: { readonly limit: number; readonly max: number };
  readonly active: readonly ActiveTask[];
}

export interface ActiveTask {
  readonly kind: 'run' | 'shrink' | 'trial';
  /** The seed and the main flags of a run, the signature that is being shrunk, or the recipe of a trial. */
  readonly text: string;
  readonly elapsedMs: number;
}
