/** Decides whether an exception in a client's hook ends the run. */
import {
  describeError,
  isProgrammingError,
  targetError,
  WorkloadError,
} from '../../../base/client-error.ts';
import type { System, SystemEvent } from '../../../cluster/system.ts';
import type { Plan } from '../../plan/plan.ts';
import type { FaultRecord } from '../faults/fault-record.ts';
import type { Load } from './load.ts';

export interface FailingRun {
  readonly plan: Plan;
  readonly system: System;
  readonly load: Load;
  readonly nemesis: { readonly records: readonly FaultRecord[] };
  stopWork(): void;
  /** Ends the run because of a mistake in the user's code. */
  abort(error: Error): void;
}

export type ClientErrorHandler = (event: Extract<SystemEvent, { type: 'client-error' }>) => void;

/** How long the clients may fail to connect before the first one has. */
const NO_CLIENT_NS = 20e9;

export function createClientErrorHandler(run: FailingRun): ClientErrorHandler {
  const { plan, system } = run;
  const { tally, clients } = run.load;
  const deadlineNs = system.nowNs() + NO_CLIENT_NS * Math.max(1, plan.timing.scale);
  // The work would otherwise wait for the time limit.
  const stopUnlessConnected = (): void => {
    if (!clients.workers.some((worker) => worker.hasConnected)) run.stopWork();
  };
  return ({ hook, error }) => {
    if (hook === 'connect') {
      tally.takeConnectError(describeError(error));
      if (tally.connectErrors.length <= 1) system.at(deadlineNs, stopUnlessConnected);
    }
    // Once a fault has started, an unexpected response may be the cause of a programming error in a user's target.
    const isTargetBug =
      plan.target !== undefined &&
      isProgrammingError(error) &&
      run.nemesis.records.every(({ startNs }) => startNs === undefined);
    if (isTargetBug || error instanceof WorkloadError) run.abort(targetError(hook, error));
  };
}
