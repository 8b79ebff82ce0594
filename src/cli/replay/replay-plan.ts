/** Implements `hermes replay` for the plan of a recorded run, and for a scenario file. */
import { acceptKnown } from '../../checkers/known-failures.ts';
import type { FuzzRunOptions } from '../../runner/fuzz-types.ts';
import {
  formatReads,
  replayScenario,
  type ScenarioResult,
} from '../../kv/replay/replay-scenario.ts';
import { formatReplay, type ReplayResult, replayRun } from '../../search/replay/replay-run.ts';
import type { Scenario } from '../../kv/replay/scenario.ts';
import { runFigure } from '../../report/charts/throughput-figure.ts';
import { pageOfRun } from '../../report/html/run-page.ts';
import { formatKnown } from '../../report/known-text.ts';
import { formatRun } from '../../report/run-text.ts';
import { plainView } from '../fuzz/plain-view.ts';
import { listenToSignals, type Signals } from '../fuzz/signals.ts';
import type { Replayed, ReplayOptions } from './replay-options.ts';

export async function replayPlan(
  options: ReplayOptions,
  scenario: Scenario | undefined,
): Promise<Replayed> {
  const { run, store, target, yes, print, note } = options;
  using signals = listenToSignals(() => note('stopping: checking the history so far'));
  const view = options.silent ? undefined : plainView(note);
  const runOptions = toRunOptions(options, signals);
  const request = { run, store, system: target, yes, note: options.silent ? undefined : note };
  const replaying: Promise<ReplayResult | ScenarioResult> =
    scenario === undefined
      ? replayRun(request, runOptions, view ?? {})
      : replayScenario(run as string, scenario, options, runOptions, view ?? {});
  const replayed = await replaying.finally(() => view?.close());
  print(formatRun(replayed.result, options));
  print('seen' in replayed ? formatReads(replayed.seen) : formatReplay(replayed));
  const { result, ...replay } = replayed;
  for (const line of formatKnown([result.results])) print(line);
  const { valid } = acceptKnown(result.results);
  if (replay.same === false && !replay.otherVersion)
    throw new Error('a simulated run was not reproduced exactly');
  // If the replay diverged from the recorded run, a valid verdict does not show that the recorded run would pass now.
  const isInconclusive = replay.same === false && valid === true;
  return {
    valid: isInconclusive ? 'unknown' : valid,
    document: { ...result.results, replay },
  };
}

function toRunOptions(
  { store, knownSignatures }: ReplayOptions,
  { interrupt, abort }: Signals,
): FuzzRunOptions {
  return {
    store,
    knownSignatures,
    keep: 'never',
    allowMissingFaults: true,
    check: { timeLimitS: undefined, memoryMb: undefined },
    draw: runFigure,
    page: pageOfRun,
    interrupt,
    abort,
  };
}
