/** Adapts the knobs of a recipe to another build, which may spell a setting differently or lack it. */
import { formatKnob, type Knobs, removeArguments } from '../../runner/plan/plan-server-settings.ts';
import type { KnobSetting } from '../../runner/plan/subject.ts';
import type { Recipe } from '../diagnosis/recipe.ts';

/** `from` holds the knobs of the recipe's build, and `to` those of the build that repeats it. They correspond by name. */
export function translateKnobs(recipe: Recipe, from: Knobs, to: Knobs): Recipe {
  let args = recipe.plan.args ?? [];
  const knobs = recipe.knobs.flatMap((knob) => {
    const setting = findCounterpart(knob, from, to);
    if (setting === 'same') return knob;
    // The user's own arguments stay last, so that they still override the knobs.
    args = [...(setting?.args ?? []), ...removeArguments(args, knob)];
    return setting === undefined ? [] : formatKnob(setting);
  });
  if (knobs.join() === recipe.knobs.join()) return recipe;
  return { ...recipe, knobs, plan: { ...recipe.plan, args, ...(recipe.plan.knobs && { knobs }) } };
}

function findCounterpart(knob: string, from: Knobs, to: Knobs): KnobSetting | 'same' | undefined {
  const isKnob = (setting: KnobSetting): boolean => formatKnob(setting) === knob;
  const [name, values] = Object.entries(from).find(([, each]) => each.some(isKnob)) ?? [];
  if (name === undefined || values === undefined || to[name]?.some(isKnob)) return 'same';
  // The values correspond by position only if both builds have all of them.
  return to[name]?.length === values.length ? to[name][values.findIndex(isKnob)] : undefined;
}
