/** Everything that is needed to repeat a run, with every default written out. It is stored as `plan.json`, whose paths `history/project-paths.ts` converts. */
import type { Experiment, Trigger, ExperimentKind } from '../../checkers/steps/step-events.ts';
import type { Mode } from '../../base/mode.ts';
import type { NodeName, OpName } from '../../base/operation.ts';
import type { Build, Upgrade } from '../../cluster/runtime.ts';
import type { PlannedOperation } from '../clients/pacers.ts';
import type { KeyPoolOptions } from '../clients/key-pool.ts';
import type { Pacing } from '../clients/pacing.ts';
import type { CoverageGoal, Fault, HandoverScript, Schedule } from '../../nemesis/fault.ts';
import type { NodeGroups } from '../../nemesis/groups.ts';
import type { Regions } from '../../cluster/regions/regions.ts';
import type { PlanRequest } from './plan-request.ts';
import type { SimConditions } from './sim-conditions.ts';
import type { SuiteMode } from '../../checkers/suite/suite-events.ts';
import type { RequiredFault } from '../requirements/required-faults.ts';
import type { PayloadSizes } from '../payloads/payload-codec.ts';

export interface Plan {
  readonly format: 'hermes-plan/1';
  readonly version: string;
  readonly commit: string;
  readonly seed: number;
  readonly protocol: string;
  /** The protocol's revision, which determines the defaults of its options. It is 0 for a third-party system. */
  readonly revision: number;
  /** The consistency mode and its guarantees. If it is omitted, every operation must be linearizable. */
  readonly mode?: Pick<Mode, 'name' | 'promises' | 'unconditional'>;
  /** The checkers and consistency models that replace the mode's guarantees. */
  readonly expect?: readonly string[];
  /** The checkers and consistency models that apply to this workload, if they are known. */
  readonly checks?: readonly string[];
  /** The options for which `fuzz()` was given objects, so that the plan cannot run again. */
  readonly objects?: readonly string[];
  /** The arguments of `--checker` and `--model`, with absolute paths. */
  readonly checkFlags?: Pick<PlanRequest, 'checkers' | 'model'>;
  /** The files that define custom checkers and models. */
  readonly checkFiles?: readonly { readonly path: string; readonly sha256: string }[];
  /** A caveat that explains where the check demands more than the vendor promises. */
  readonly caveat?: string;
  readonly bugs: readonly string[];
  readonly system: string;
  /** The file that defines a user's target. */
  readonly target?: { readonly path: string; readonly sha256: string };
  /** The server executable of a third-party system. */
  readonly build?: Build;
  /** The build to which the `upgrade` faults move the nodes. */
  readonly upgrade?: Upgrade;
  /** Additional arguments of the server, with secrets masked. */
  readonly args?: readonly string[];
  /** The settings that the seed has chosen. They are part of `args` or `options`, which alone configure the nodes. */
  readonly knobs?: readonly string[];
  /** The server settings without which a fault with the parameter `defaults` restarts the nodes. */
  readonly temporaryKnobs?: readonly string[];
  /** The path of the `--client` program. */
  readonly client?: string;
  readonly runtime: string;
  /** If set, the runtime is inside an emulated guest, which has this much memory and these additional files. */
  readonly exact?: { readonly memoryMb: number; readonly files: readonly string[] };
  /** The SSH hosts on which the nodes run, if they do not run locally. */
  readonly hosts?: readonly string[];
  /** The flags that select the Compose project and the client, with absolute paths and masked secrets. */
  readonly flags?: Pick<
    PlanRequest,
    | 'address'
    | 'client'
    | 'ca'
    | 'cert'
    | 'key'
    | 'compose'
    | 'kubernetes'
    | 'context'
    | 'namespace'
    | 'selector'
    | 'agentImage'
    | 'profiles'
    | 'setup'
    | 'allowOutbound'
    | 'aim'
    | 'spare'
    | 'dockerHost'
    | 'suite'
    | 'template'
    | 'assertions'
  >;
  /** The settings of a test suite. Its ending starts `recoveryMs` after the services have recovered from the faults. */
  readonly suite?: {
    readonly mode: SuiteMode;
    readonly timeoutMs: number;
    readonly recoveryMs: number;
  };
  /** The services of a Compose project, and the host paths that they see a copy of. */
  readonly services?: NodeGroups & {
    readonly jobs: readonly string[];
    readonly copied: readonly string[];
    readonly warnings?: readonly string[];
    /** Set if the services have fixed addresses, so that only one copy can run at a time. */
    readonly hasFixedSubnet?: true;
    /** The images that the files name. */
    readonly images: readonly string[];
  };
  /** The nodes that clients connect to. In a Compose project, faults may also affect other services. */
  readonly nodes: readonly NodeName[];
  /** Set if only the leader serves requests. */
  readonly leaderOnly?: true;
  /** Set if the system has no failover, so that it needs its first node. */
  readonly fixedLeader?: true;
  /** The round-trip times between the nodes' regions. They apply throughout the run, in addition to any fault. */
  readonly regions?: Regions;
  readonly options: Readonly<Record<string, boolean | number>>;
  readonly timing: { readonly scale: number };
  readonly workload: KeyPoolOptions & {
    readonly name: string;
    readonly module?: string;
    /** Set if the workload is compiled from a test, whose file `module` then names. */
    readonly isTest?: true;
    readonly sha256?: string;
    readonly mix: Readonly<Record<string, number>>;
    readonly valueBytes: number;
    /** If set, clients send payloads in place of integers. Otherwise, the workload or the store may pad to `valueBytes`. */
    readonly payloads?: PayloadSizes;
    /** The maximum number of micro-operations in a transaction, if the run uses transactions. */
    readonly txnLength?: number;
    /** The variables that `--define` gives a SQL workload. */
    readonly variables?: Readonly<Record<string, string>>;
    /** Whether a SQL workload runs at the server's default isolation level, instead of that of the mode. */
    readonly usesServerLevel?: true;
  };
  readonly clients: {
    readonly count: number;
    readonly timeoutMs: number;
    readonly pacing: Pacing;
    /** If set, hermes chooses between the workload's reads and updates, and replaces keys around faults. */
    readonly isSteered?: true;
    /** If set, several clients periodically update one key at the same moment. */
    readonly races?: true;
    /** If set, the load is arranged to make operations collide with each other and with faults. */
    readonly colliding?: true;
    /** If set, each kind of operation is first tried alone, on a key outside of the history. */
    readonly preflight?: true;
  };
  /** If set, the application's connections are relayed, and the run begins with the schedules of its steps. */
  readonly steps?: {
    /** With 0, the steps are only recorded. */
    readonly budgetMs: number;
    /** The limit on the time including restarts, and whether the crashes between two writes continue until it. */
    readonly limitMs?: number;
    readonly allowsOvertime?: boolean;
    readonly stallMs: number;
    /** The services that each kind of schedule may disturb. */
    readonly services: Readonly<Record<ExperimentKind, readonly NodeName[]>>;
    /** Whether the run has no timed faults, and so ends with the experiments and triggers. */
    readonly isAlone: boolean;
    /** The schedule that has failed, which is then the only one. */
    readonly schedule?: Experiment;
    /** If set, the requests that the schedules have not reached get their faults under the load. */
    readonly traps?: {
      readonly budgetMs: number;
      /** Whether the load may exceed its rate while a trigger is set. */
      readonly raisesLoad: boolean;
      /** The triggers that have failed, which are then the only ones. */
      readonly only?: readonly Trigger[];
    };
  };
  /** If set, the run begins by comparing the concurrent and interrupted calls of a test with serial runs. */
  readonly comparison?: {
    readonly budgetMs: number;
    /** Whether no load follows. */
    readonly isAlone: boolean;
    /** Whether other calls precede the pairs, as in the later rounds of a hunt. */
    readonly variesState?: true;
    /** The share of the pairs that this run tries. */
    readonly shard?: { readonly part: number; readonly of: number };
    /** The schedules that have shown differences, whose calls are then the only ones. */
    readonly schedules?: readonly Experiment[];
  };
  readonly ops: number;
  /** If set, the load ends with the faults once it has this many operations. */
  readonly minOps?: number;
  /** If set, the load continues beyond `ops` at a steady rate for as long as faults remain. */
  readonly sustainsLoad?: true;
  readonly timeLimitMs: number;
  /** If set, updates go to write-once keys, at most one in this time. */
  readonly writeOnceMs?: number;
  /** If set, the load ends shortly after the last fault has been healed. */
  readonly untilHealed?: true;
  /** The run is invalid if no client was served for this long. */
  readonly maxOutageMs?: number;
  /** If set, the faults wait while the system is down, and a longer outage makes the run unknown. The nodes' startup time adds to it. */
  readonly outageLimitMs?: number;
  /** The time that these limits exclude after each period in which hermes withholds a majority. */
  readonly failoverMs?: number;
  /** The time that the target has declared for a restart. */
  readonly restartMs?: number;
  /** The timeouts and leases of a third-party system are assumed to last this long, so a fault should outlast it. */
  readonly outlastMs?: number;
  /** The requested faults, in the syntax of `--nemesis`. */
  readonly nemesis: readonly string[];
  readonly faults: readonly Fault[];
  /** The handover scripts that the handovers attempt, or cannot. */
  readonly sequences?: readonly HandoverScript[];
  /** If set, the handovers end once the run has this coverage. */
  readonly coverage?: CoverageGoal;
  readonly omittedActions?: NonNullable<Schedule['omittedActions']>;
  readonly omittedPhases?: NonNullable<Schedule['omittedPhases']>;
  /** The target's maintenance operations that run in the background. */
  readonly maintenance?: readonly string[];
  /** The faults that must take effect, including those that did not fit into `faults`. By default, each kind that the run records. */
  readonly owedFaults?: readonly RequiredFault[];
  /** Whether faults may be healed early (`--adaptive`). The workload then ends with the last one. */
  readonly adaptive?: true;
  readonly skipped: Schedule['skipped'];
  /** The network and disk conditions, if the run is simulated. */
  readonly sim?: SimConditions;
  /** The explicit operations of a shrunk plan. Otherwise the workload generates them. */
  readonly operations?: readonly PlannedOperation[];
  /** Operations of the workload that are left out because they affect data beyond the run's keys. */
  readonly withheld?: readonly OpName[];
  /** Whether the user has allowed operations that affect the whole store on nodes that hermes did not start. */
  readonly allowStoreWide?: true;
  /** The regular expressions of `--panic-pattern`. If the list is empty, logs are not searched for panics. */
  readonly panicPatterns?: readonly string[];
  /** The operations that run alone before the workload to check the client. Simulated runs omit this check. */
  readonly initialCheck?: { readonly operations: readonly OpName[]; readonly timeoutMs: number };
  readonly final: {
    /** How long a restarted node may take to be ready, before the other limits begin. Simulated runs and tests lack it. */
    readonly startupMs?: number;
    /** How long nodes may take to serve again after everything was healed. */
    readonly rejoinMs: number;
    /** How long a node may fail to respond to the final reads. */
    readonly timeoutMs: number;
    /** How long the cluster may take to accept the final write. Simulated runs have no final write. */
    readonly writeMs?: number;
    /** Set if the system has no `read` operation, so that only the workload's own final operations run. */
    readonly skipsReads?: true;
    /** The final partitions. Each lasts until its majority has read every key, or has served none for `forNs`. */
    readonly tour?: readonly Fault[];
  };
}

/** Returns whether the load ends shortly after the last fault, because the length of the schedule is not known in advance. */
export function endsWithFaults({ upgrade, adaptive, untilHealed, operations }: Plan): boolean {
  return (
    operations === undefined && (upgrade !== undefined || adaptive === true || untilHealed === true)
  );
}
