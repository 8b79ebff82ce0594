/** The interface through which an extension takes part in one run. Its members are in the order in which they are used. */
import type { NodeName, Op } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import type { Anomaly } from '../../checkers/verdict.ts';
import type { Session, System, SystemEvent } from '../../cluster/system.ts';
import type { ExitEvent } from '../../cluster/exits/assess-exit.ts';
import type { RuntimeOptions } from '../../cluster/runtime.ts';
import type { Target } from '../../cluster/target.ts';
import type { History, HistoryEvent } from '../../history/event.ts';
import type { Recorder } from '../../history/recorder.ts';
import type { Fault, FaultReport } from '../../nemesis/fault.ts';
import type { ClientPool } from '../clients/client-pool.ts';
import type { KeyPool } from '../clients/key-pool.ts';
import type { FaultPhase } from '../clients/pacers.ts';
import type { Plan } from '../plan/plan.ts';
import type { FaultRecord } from './faults/fault-record.ts';
import type { WriteOnceKeys } from '../clients/write-once.ts';
import type { WriteTemplate } from '../clients/write-template.ts';
import type { Phase, Progress, RunRecord } from './run-record.ts';
import type { Evidence, Requirement } from '../requirements/requirement.ts';

export interface Injector extends Pick<System, 'undo'> {
  inject(fault: Fault, done: (report: FaultReport) => void): void;
}

export type Roles = NonNullable<Plan['services']>;

export interface RunExtension {
  wrapTarget?(target: Target): Target;
  readonly beforeStart?: RuntimeOptions['beforeStart'];
  /** Called once the system has started, and before the faults are final. */
  prepare?(system: System): Promise<void>;
  /** Called once all extensions are prepared, or the start has failed. It is the last chance to call `Start.restart`. */
  reviewStart?(hasFailed: boolean): Promise<void>;
  /** Returns other roles for the services, if the started system shows them. The faults are then planned again. */
  reviseRoles?(roles: Roles): { readonly roles: Roles; readonly note?: string } | undefined;
  /** How long the clients must wait for a response, as the started system has shown. It can only raise the plan's timeout. */
  readonly clientTimeoutMs?: number;
  /** Whether the workload calls the user's code, whose exceptions are then reported as mistakes. */
  readonly runsUserCode?: boolean;
  /** The first id for the workload's operations, if the system may remember the ids of earlier runs. */
  readonly firstId?: number | undefined;
  /** Replaces the workload's operations and the system's clients. The extension then ends its operations itself. */
  readonly load?: OwnLoad | undefined;
  /** Wraps the session of one of the workload's clients, which are numbered from 0, or of a final read. */
  wrapSession?(session: Session, client: number | undefined): Session;
  wrapInjector?(injector: Injector): Injector;
  /** Called just before the first operation. */
  start?(run: RunControls): void;
  /** Performs a phase before the load and the faults. It must end soon after `stopLoad`. */
  open?(): Promise<void>;
  /**
   * Injects the extension's own faults under additional load. It is called after `open`, before the planned faults, and
   * again after them if the run has no limit. It must end soon after `stopLoad`.
   */
  readonly disturbLoad?: (() => Promise<void>) | undefined;
  describeOpening?(): Progress['opening'];
  /** Adds the extension's own disturbances to the circumstances of an exit. */
  reviewExit?(exit: ExitEvent): ExitEvent;
  /** Receives each change of a fault. It is skipped if its episode no longer needs it. */
  onFault?(fault: Fault, nodes: readonly NodeName[], phase: FaultPhase | 'skip'): void;
  /** Receives each event of the workload's clients. A completion is passed together with its invocation. */
  onOperation?(event: HistoryEvent, invocation?: HistoryEvent): void;
  /** Called when no further operation may start. It must be idempotent. The final phases wait for the promise, if there is one. */
  stopLoad?(): Promise<void> | void;
  /** Inspects the recovered system, in place of the final reads and the final write. */
  readonly observe?: ((done: () => void) => void) | undefined;
  /** Runs the extension's last phase, which may change or destroy data. */
  conclude?(done: () => void): void;
  /** Called when the run ends, which may be in any phase. Nothing may be recorded afterwards. */
  finish?(): void;
  /** The work that the extension has done beside the workload's operations. */
  readonly totals?: Pick<RunRecord, 'bulkBytes' | 'maintenance'>;
  /** Returns the anomalies that the extension has found outside the history. */
  listAnomalies?(): readonly Anomaly[];
  /** Returns what the run must show in order to pass. That must not depend on how far the run got. */
  listRequirements?(): readonly Requirement[];
  listEvidence?(): readonly Evidence[];
  /** Experiments on the healed system, and returns the first anomaly of the history with more evidence. */
  explain?(history: History, signal: AbortSignal): Promise<Anomaly | undefined>;
  /** Called before the system stops, or if it fails to start. Returns whatever could not be removed. It must be idempotent. */
  close?(): Promise<readonly string[]>;
}

export interface OwnLoad {
  readonly next: (at: {
    readonly threads?: number;
    readonly random: Random;
  }) => Op | 'wait' | 'done';
  readonly openSession: () => Session;
  /** Whether the services generate the only load themselves, so that the run lasts until its time limit. */
  readonly isSelfDriven: boolean;
}

/** The run as its extensions see it. */
export interface RunControls {
  readonly plan: Plan;
  readonly system: System;
  readonly recorder: Pick<Recorder, 'invoke' | 'complete' | 'observe' | 'final' | 'history'>;
  readonly keys: Pick<KeyPool, 'retire' | 'takeFresh' | 'recordInvocation'>;
  readonly load: Pick<ClientPool, 'pause' | 'startSurge' | 'stopSurge'>;
  /** The template of the workload's writes, once it has written anything, and its write-once keys. */
  readonly writes: {
    readonly write: WriteTemplate | undefined;
    readonly writeOnce: WriteOnceKeys | undefined;
  };
  /** Whether the run shares the cluster and the faults of another run, which acts on the cluster for both. */
  readonly isFollower: boolean;
  /** Resolves when the schedule of faults starts, which is after `open`. */
  readonly faultsStarted: Promise<void>;
  /** These record an operation that the extension performs itself, as one of the workload's. */
  readonly recordInvocation: Recorder['invoke'];
  readonly recordCompletion: Recorder['complete'];
  /** Returns the time on the history's clock. */
  nowNs(): number;
  /** Returns whether the workload is done with a key. */
  isRetired(key: number): boolean;
  /** Returns whether the run must end without waiting for the system, because it was interrupted or is already invalid. */
  isEndingEarly(): boolean;
  hasCrash(): boolean;
  /** Returns false once the load and the faults have ended. */
  isWorking(): boolean;
  isFaulty(): boolean;
  listActiveFaults(): readonly FaultRecord[];
  /**
   * Heals the active faults, and postpones the others until the returned function is called. By default it leaves shared
   * faults alone, because a routine suspension would deprive the other runs of theirs.
   */
  suspendFaults(evenIfShared?: boolean): () => void;
  enter(phase: Phase): void;
  /** Handles an event, such as a note, as if the system had reported it. */
  emit(event: SystemEvent): void;
  /** Appends a line to `events.jsonl`. */
  sample(line: Readonly<Record<string, unknown>>): void;
  /** Shows lines to the user while the run continues. */
  announce(lines: readonly string[]): void;
  /** Stops the workload and the faults. */
  stop(): void;
  /** Reports that the run is invalid, if possible with the key and the last invocation that are involved. */
  reportViolation(cause?: { readonly key: number; readonly invoke: HistoryEvent }): void;
  /** Ends the run because of a mistake in the user's code. */
  abort(error: Error): void;
}

/** A started system together with the extensions of its run. */
export interface OpenRun {
  readonly system: System;
  readonly extensions: readonly RunExtension[];
  /** Closes the extensions, and then stops the system. It is safe to call this more than once. */
  stop: System['stop'];
}
