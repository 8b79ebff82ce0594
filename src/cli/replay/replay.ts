/** Decides what the argument of `hermes replay` is, and replays it. */
import { given } from '../../base/given.ts';
import { UserError } from '../../base/user-error.ts';
import { readRecipe } from '../../search/diagnosis/recipe-files.ts';
import { isTraceName } from '../../kv/replay/named-trace.ts';
import { isScene } from '../../kv/replay/replay-scene.ts';
import { readScenario } from '../../kv/replay/scenario.ts';
import { replayInGuest } from './replay-in-guest.ts';
import type { Replayed, ReplayOptions } from './replay-options.ts';
import { replayPlan } from './replay-plan.ts';
import { replayRecipe } from './replay-recipe.ts';
import { replayLink, replayNamedTrace, replayRecordedSteps } from './replay-steps.ts';

export async function replay(options: ReplayOptions): Promise<Replayed> {
  const { run, trace, target, shellAt } = options;
  const recipe =
    run === undefined || trace || shellAt !== undefined ? undefined : await readRecipe(run);
  if (recipe !== undefined) return replayRecipe(recipe, options);
  rejectRecipeFlags(options);
  if (run !== undefined && isScene(run)) return replayLink(run, options);
  if (run !== undefined && (await isTraceName(run))) return replayNamedTrace(run, options);
  if (trace) return replayRecordedSteps(options);
  const scenario = run === undefined ? undefined : await readScenario(run);
  const mayBeExact = scenario === undefined && target === undefined;
  const exact = mayBeExact ? await replayInGuest(options) : undefined;
  return exact ?? replayPlan(options, scenario);
}

function rejectRecipeFlags({ run = 'the latest run', tries, against }: ReplayOptions): void {
  const [flag] = Object.keys(given({ tries, against }));
  if (flag === undefined) return;
  throw new UserError(
    `--${flag} needs a recipe, but ${run} is not one.`,
    'hermes hunt and hermes shrink write recipes for the failures of real clusters, in directories such as recipe-1.',
  );
}
