/**
 * `hermes replay RUN`: repeats a recorded run. A simulated run is the same to the last byte. A real one has the same
 * plan and seed, but its timing differs.
 */
import { buildInfo } from '../../harness/runner/build-info.ts';
import {
  type FuzzObserver,
  type FuzzResult,
  type FuzzRunOptions,
  fuzzRun,
} from '../../harness/runner/fuzz-run.ts';
import type { PlanRequest } from '../../harness/plan/plan-request.ts';
import { prepareTest } from '../../harness/plan/test-setup.ts';
import { readRun } from '../../harness/runner/read-run.ts';
import { type Scenario, type Seen, planOf, seenIn } from './scenario.ts';
import { setupOf } from '../../harness/runner/setup-of.ts';

export interface ReplayRequest {
  /** As `locate` takes it. */
  readonly run: string | undefined;
  readonly store: string;
  /** Path of the target, if it is not where it was. */
  readonly system: string | undefined;
}

export interface Replayed {
  readonly result: FuzzResult;
  /** The run that was repeated. */
  readonly of: string;
  /** Its recorded verdict; null: it did not come to an end. */
  readonly before: boolean | 'unknown' | null;
  /** Simulated runs: the same to the last byte. Null: a real run, or there is nothing to compare with. */
  readonly same: boolean | null;
  /** Whether the run was recorded by another version, whose protocols or simulator may behave differently. */
  readonly otherVersion: boolean;
  readonly notes: readonly string[];
  /** For a scenario: what its reads returned. */
  readonly seen?: readonly Seen[];
}

/** Throws a `UserError` for what a person can mend. */
export async function replayRun(
  request: ReplayRequest,
  options: Omit<FuzzRunOptions, 'plan' | 'store'>,
  observer: FuzzObserver,
): Promise<Replayed> {
  const { folder, plan, results } = await readRun(request.run, request.store);
  const setup = await setupOf(plan, request.system);
  const { store } = request;
  const result = await fuzzRun(setup, plan.seed, { ...options, store, plan }, observer);
  const [recorded, again] = [results?.traceHash, result.results.traceHash];
  const { version, commit } = await buildInfo();
  const otherVersion = plan.version !== version || plan.commit !== commit;
  return {
    result,
    of: folder.dir,
    before: results?.valid ?? null,
    same: recorded === undefined || again === undefined ? null : recorded === again,
    otherVersion,
    notes: otherVersion
      ? [
          `the run was made by version ${plan.version} (${plan.commit}); this is ${version} (${commit})`,
        ]
      : [],
  };
}

/** Runs the steps of a scenario, on replicas of the protocol that was asked for. */
export async function replayScenario(
  path: string,
  scenario: Scenario,
  { protocol, runtime }: Pick<PlanRequest, 'protocol' | 'runtime'>,
  options: Omit<FuzzRunOptions, 'plan'>,
  observer: FuzzObserver,
): Promise<Replayed> {
  const setup = await prepareTest({ protocol, runtime, workload: 'append', nemesis: ['none'] });
  const plan = planOf(scenario, setup);
  const result = await fuzzRun(setup, plan.seed, { ...options, plan }, observer);
  const seen = seenIn(scenario, result.history.events);
  return { result, of: path, before: null, same: null, otherVersion: false, notes: [], seen };
}

/** The result beside the verdict, in words. */
export function replayText(replayed: Replayed): string {
  const { of, before, same, otherVersion, result, notes, seen } = replayed;
  if (seen !== undefined)
    return seen
      .map(
        ({ node, atMs, messages }) => `  ${node} read     ${atMs} ms: ${JSON.stringify(messages)}`,
      )
      .join('\n');
  const said =
    same === true
      ? `✔ the same as ${of}, to the last byte (trace ${result.results.traceHash})`
      : same === false
        ? otherVersion
          ? `? not the same as ${of}, which was recorded under the rules of another version`
          : `✘ not the same as ${of}: its trace is another`
        : `  again        ${of}: ${before === null ? 'it had no verdict' : `it was ${before === true ? 'valid' : before === false ? 'invalid' : 'unknown'}`}`;
  return [said, ...notes.map((note) => `  note         ${note}`)].join('\n');
}
