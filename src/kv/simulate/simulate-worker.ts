/** The entry point of a worker that simulates seeds with `simulatePlan` and posts each result. */
import { parentPort, workerData } from 'node:worker_threads';
import { UserError } from '../../base/user-error.ts';
import { makePlan } from '../../runner/plan/make-plan.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import { simulatePlan } from './simulate-plan.ts';
import { summarizeSeed, type SimulatedSeed } from './simulated-seed.ts';
import { prepareTest } from '../../extensions/extensions.ts';

/** The parameters that all seeds of a batch share. */
export interface SimulateJob {
  readonly request: PlanRequest;
  /** Regular expressions that no line of the nodes' logs may match. */
  readonly logPatterns?: readonly string[] | undefined;
  readonly knownSignatures?: readonly string[] | undefined;
}

export type WorkerResponse =
  | { readonly type: 'seed'; readonly seed: SimulatedSeed }
  | { readonly type: 'refused'; readonly message: string; readonly hint: string | undefined };

const { request, logPatterns, knownSignatures = [] } = workerData as SimulateJob;
const setupPromise = prepareTest(request);

parentPort?.on('message', (seed: number) => void simulate(seed));

async function simulate(seed: number): Promise<void> {
  parentPort?.postMessage(await runSeed(seed));
}

/** Simulates one seed. A `UserError` is returned to the parent thread, and any other error terminates the worker. */
async function runSeed(seed: number): Promise<WorkerResponse> {
  try {
    const { context } = await setupPromise;
    const plan = makePlan(request, seed, context);
    const { workload } = context;
    // A fault that has no effect with one seed may have an effect with another, so ineffective faults are reported only
    // for the whole batch.
    const simulation = await simulatePlan(plan, {
      workload,
      logPatterns,
      allowMissingFaults: true,
      needsSignatures: knownSignatures.length > 0,
    });
    return {
      type: 'seed',
      seed: summarizeSeed(simulation, request, { logPatterns }, knownSignatures),
    };
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    return { type: 'refused', message: error.message, hint: error.hint };
  }
}
