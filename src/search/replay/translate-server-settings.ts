/** Adapts the server settings of a recipe to another build, which may spell a setting differently or lack it. */
import {
  formatServerSetting,
  type Knobs,
  removeArguments,
} from '../../runner/plan/plan-server-settings.ts';
import type { ServerSetting } from '../../runner/plan/subject.ts';
import type { Recipe } from '../diagnosis/recipe.ts';

/** `from` holds the server settings of the recipe's build, and `to` those of the build that repeats it. They correspond by name. */
export function translateServerSettings(recipe: Recipe, from: Knobs, to: Knobs): Recipe {
  let args = recipe.plan.args ?? [];
  const knobs = recipe.knobs.flatMap((serverSetting) => {
    const setting = findCounterpart(serverSetting, from, to);
    if (setting === 'same') return serverSetting;
    // The user's own arguments stay last, so that they still override the server settings.
    args = [...(setting?.args ?? []), ...removeArguments(args, serverSetting)];
    return setting === undefined ? [] : formatServerSetting(setting);
  });
  if (knobs.join() === recipe.knobs.join()) return recipe;
  return { ...recipe, knobs, plan: { ...recipe.plan, args, ...(recipe.plan.knobs && { knobs }) } };
}

function findCounterpart(
  serverSetting: string,
  from: Knobs,
  to: Knobs,
): ServerSetting | 'same' | undefined {
  const isServerSetting = (setting: ServerSetting): boolean =>
    formatServerSetting(setting) === serverSetting;
  const [name, values] = Object.entries(from).find(([, each]) => each.some(isServerSetting)) ?? [];
  if (name === undefined || values === undefined || to[name]?.some(isServerSetting)) return 'same';
  // The values correspond by position only if both builds have all of them.
  return to[name]?.length === values.length
    ? to[name][values.findIndex(isServerSetting)]
    : undefined;
}
