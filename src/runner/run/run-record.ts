/** The state of a run in progress, and the record of a finished one. */
import type { OnlineProgress } from '../../checkers/online/online-checker.ts';
import type { FoundViolation } from '../../checkers/online/online-check.ts';
import type { Anomaly } from '../../checkers/verdict.ts';
import type { NodeName, NodeStatus } from '../../base/operation.ts';
import type { DiskCoverage } from '../../nemesis/disk-coverage.ts';
import type { FailedRead } from '../clients/final-reads.ts';
import type { MissingNode, Reaction, SystemEvent } from '../../cluster/system.ts';
import type { ExcusedExit, Exit } from '../../cluster/exits/assess-exit.ts';
import type { NotRecovered } from './final/await-serving.ts';
import type { CoverageProgress } from './faults/coverage.ts';
import type { FinalPartitionsRecord } from './final/final-partitions.ts';
import type { FinalWrite } from './final/final-write.ts';
import type { WrongResponse } from './start/initial-check.ts';
import type { FaultRecord } from './faults/fault-record.ts';
import type { MaintenanceRecord } from './faults/maintenance.ts';
import type { TimedChange } from './monitor/node-changes.ts';
import type { Tally } from './load/tally.ts';
import type { UpdateCounts } from './load/count-updates.ts';
import type { Evidence, Requirement } from '../requirements/requirement.ts';
import type { Outage, ScheduleShortfall } from '../requirements/required-service.ts';
import type { ReportedLeader } from './monitor/leader-changes.ts';

/** The unexpected exit of a replica, with its time. */
export type TimedExit<E extends Exit = Exit> = E & { readonly timeNs: number };

export interface KnownCrash {
  readonly node: NodeName;
  readonly timeNs: number;
  readonly anomaly: Anomaly;
  /** The length of the node's log at the crash. A panic in the later lines is another failure. */
  readonly logLines: number;
}

/** The exit of the cluster's supervisor during the run, with its time. */
export type SupervisorExit = Extract<SystemEvent, { type: 'gone' }> & { readonly timeNs: number };

/** A violation that a monitor inside the system detected. */
export type InternalViolation = Extract<SystemEvent, { type: 'broken' }> & {
  readonly timeNs: number;
};

/** A violation that the online check detected, with its time. */
export interface OnlineViolation extends FoundViolation {
  readonly timeNs: number;
  /** Set if an assertion was violated, rather than a check of the operations. */
  readonly isAssertion?: true;
  /** Whether the run was stopped because of the violation. */
  readonly stopped: boolean;
}

export type TimedReaction = Reaction & { readonly timeMs: number };

export type Phase =
  | 'working'
  | 'healing'
  | 'rejoining'
  | 'reading'
  | 'observing'
  | 'writing'
  | 'comparing'
  | 'partitioning'
  | 'probing'
  | 'ending'
  | 'done';

/** A snapshot of a run in progress, which views poll. */
export interface Progress {
  readonly phase: Phase;
  readonly timeNs: number;
  readonly tally: Tally;
  readonly faults: readonly FaultRecord[];
  /** It is set if the faults end by coverage. */
  readonly coverage?: CoverageProgress | undefined;
  /** What the faults have been waiting for, if that takes long. No estimate of the time left holds then. */
  readonly waiting?: string | undefined;
  readonly status: ReadonlyMap<NodeName, NodeStatus | undefined>;
  /** The progress of the phase that precedes the load, while that lasts. `name` is the plural of its unit. */
  readonly opening?:
    | {
        readonly name: string;
        readonly done: number;
        readonly total: number;
        readonly activity?: string;
      }
    | undefined;
  /** The progress of the online check, if the workload has one. */
  readonly followed?: OnlineProgress | undefined;
  /** The first violation that the online check found. */
  readonly violation?: OnlineViolation | undefined;
}

export interface RunRecord {
  readonly faults: readonly FaultRecord[];
  /** Its partitions are not among `faults`, because they occur without a load and so meet no requirement. */
  readonly tour?: FinalPartitionsRecord | undefined;
  /** The faults that `hermes cluster` injected, which meet no requirement either. */
  readonly manualFaults?: readonly FaultRecord[];
  readonly diskSteps?: DiskCoverage | undefined;
  readonly bulkBytes?: number | undefined;
  /** The maintenance operations that ran in the background. */
  readonly maintenance?: readonly MaintenanceRecord[];
  readonly tally: Tally;
  /** It is absent if the guest that performed the run was lost, or if an extension performed the operations. */
  readonly updates?: UpdateCounts;
  /** The number of consecutive updates that failed at the end of a run that has no final write. */
  readonly failedUpdates?: number;
  /** How often the leader changed. It is absent if the system reports no leader. */
  readonly leaderChanges?: number | undefined;
  /** The successive leaders, if only the target's `leader` reports them. */
  readonly polledLeaders?: readonly ReportedLeader[];
  /** The nodes that did not serve again after all faults were healed. */
  readonly notRecovered: readonly NotRecovered[];
  readonly notServed: readonly FailedRead[];
  /** The outcome of the final write. It is absent if the plan has none, or if the run ended before it. */
  readonly finalWrite?: FinalWrite | undefined;
  /** The wrong response that the initial check of the client found, in which case the workload never started. */
  readonly wrongResponse?: WrongResponse | undefined;
  readonly crashes: readonly TimedExit[];
  /** The crashes that `--known` accepted, and after which the node was restarted. They are not among `crashes`. */
  readonly knownCrashes?: readonly KnownCrash[];
  readonly excusedExits?: readonly TimedExit<ExcusedExit>[];
  /** The nodes that did not rejoin after a membership change, if any. */
  readonly missingNodes?: readonly MissingNode[];
  readonly reactions?: readonly TimedReaction[];
  /** The changes in the nodes' states, views and leases. */
  readonly changes: readonly TimedChange[];
  /** The exit of the cluster's supervisor, if it occurred. The history then proves nothing. */
  readonly gone?: SupervisorExit | undefined;
  /** The violation that a monitor inside the system detected, which ended the run. */
  readonly broken?: InternalViolation | undefined;
  /** Whether the user stopped the run early. */
  readonly interrupted: boolean;
  readonly shortfall?: ScheduleShortfall | undefined;
  /** An outage that was longer than the limit of the final wait for recovery. */
  readonly longOutage?: Outage | undefined;
  /** The violation that the online check found. */
  readonly violation?: OnlineViolation | undefined;
  /** Descriptions of what the online check deferred to the final check. */
  readonly deferredChecks: readonly string[];
  /** The time from the first operation to the end of the replica comparison. */
  readonly durationNs: number;
  readonly notes: readonly string[];
  /** The anomalies that the run's extensions have found outside the history. */
  readonly anomalies?: readonly Anomaly[];
  /** The requirements of the run's extensions, and the evidence for them. */
  readonly requirements?: readonly Requirement[];
  readonly evidence?: readonly Evidence[];
}

/** Lists the planned and the manual faults. The final partitions follow the load. */
export function listFaultsUnderLoad({ faults, manualFaults = [] }: RunRecord): FaultRecord[] {
  return [...faults, ...manualFaults];
}
