/** Decides what the argument of `hermes replay` is, and replays it. */
import { isTraceName } from '../../kv/replay/named-trace.ts';
import { isScene } from '../../kv/replay/replay-scene.ts';
import { readScenario } from '../../kv/replay/scenario.ts';
import { replayInGuest } from './replay-in-guest.ts';
import type { Replayed, ReplayOptions } from './replay-options.ts';
import { replayPlan } from './replay-plan.ts';
import { replayLink, replayNamedTrace, replayRecordedSteps } from './replay-steps.ts';

export async function replay(options: ReplayOptions): Promise<Replayed> {
  const { run, trace, target } = options;
  if (run !== undefined && isScene(run)) return replayLink(run, options);
  if (run !== undefined && (await isTraceName(run))) return replayNamedTrace(run, options);
  if (trace) return replayRecordedSteps(options);
  const scenario = run === undefined ? undefined : await readScenario(run);
  const mayBeExact = scenario === undefined && target === undefined;
  const exact = mayBeExact ? await replayInGuest(options) : undefined;
  return exact ?? replayPlan(options, scenario);
}
