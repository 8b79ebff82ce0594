/** The interface of everything that a user can attach to a run. The runner calls extensions without knowing any of them. */
import type { Target } from '../../cluster/target.ts';
import type { History } from '../../history/event.ts';
import type { PlanHooks } from '../plan/plan-context.ts';
import type { PlanRequest } from '../plan/plan-request.ts';
import type { Plan } from '../plan/plan.ts';
import type { Subject } from '../plan/subject.ts';
import type { BestEffort } from '../run/best-effort.ts';
import type { Recording, RunToRecord } from '../run/record-run.ts';
import type { Start } from '../run/start/open-run.ts';
import type { Results } from '../run/results/results.ts';
import type { RunExtension } from '../run/run-extension.ts';
import type { Deployment, OpenOptions } from './deployment.ts';
import type { LoadedWorkload, WorkloadLoader } from './user-modules.ts';
import type { Verdict } from '../../checkers/verdict.ts';

/** Returns the extension if the request asks for it. Throws a `UserError` if its options conflict with others. */
export type ExtensionFactory = (
  request: PlanRequest,
) => Promise<Extension | undefined> | Extension | undefined;

/** An extension serves all runs of a request. If several define a member that replaces something, the first one wins. */
export interface Extension extends PlanHooks {
  /** These are added to the request, and the later extensions see them. */
  readonly options?: PlanRequest;
  /** The options that the extension's own file sets, which the command that repeats a run leaves out. */
  readonly impliedOptions?: object;
  /** Whether each run needs a new cluster. */
  readonly needsOwnCluster?: boolean;
  /** Whether it finds the services that are only clients once the system runs. The warnings about faults are final only then. */
  readonly findsClients?: boolean;
  /** Replaces the system that `--target` and the related flags select. */
  resolveSubject?(request: PlanRequest): Promise<Subject>;
  /** Replaces the workload that `--workload` selects. */
  resolveWorkload?(request: PlanRequest): Promise<LoadedWorkload>;
  /** Adds a kind of file that `--workload` accepts. */
  readonly loadWorkload?: WorkloadLoader;
  /** Replaces the deployment that the flags select. */
  deploy?(target: Target, request: PlanRequest): Promise<Deployment>;
  /** The URL of a module that runs in the supervisor of a Compose project (`cluster/compose/companion.ts`). */
  readonly companion?: string;
  /** Joins a run before its system starts. */
  attach?(run: Attachment): Promise<RunExtension | RunExtension[] | undefined>;
  /** Performs the run elsewhere, in place of starting its system and recording it here. */
  record?(run: RunToRecord): Promise<Recording>;
  /** Adds to the evidence of a run's verdict, or reorders it. */
  amendVerdict?(verdict: Verdict, history: History): Verdict;
  /** Returns further members of a finished run's results. */
  addResults?(run: RunToRecord, finished: FinishedRun): Promise<Partial<Results>>;
}

export interface FinishedRun {
  readonly results: Results;
  readonly history: History;
  /** The last lines of each node's log, from before the system was stopped. */
  readonly logTails: NonNullable<Results['logs']>;
  /** Whether it is a failure worth confirming. */
  readonly needsReplay: boolean;
  readonly attempts: BestEffort;
}

export interface Attachment {
  readonly start: Start;
  readonly plan: Plan;
  /** The request, together with the flags with which a running cluster was started. */
  readonly flags: PlanRequest;
  readonly workload: LoadedWorkload;
  readonly options: OpenOptions;
}
