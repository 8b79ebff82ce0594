/** Removes or weakens one factor of a recipe at a time: a fault, its trigger, the payloads, the uncited operations or a server setting. */
import { joinList } from '../../base/format.ts';
import { hasDiskTriggers } from '../../nemesis/fault.ts';
import {
  findActivity,
  findWait,
  isHandover,
  withMaintenance,
  withTrigger,
} from '../../nemesis/timing-access.ts';
import { aimAtOneNode } from '../../nemesis/groups.ts';
import { withSteps } from './plan-trial.ts';
import { removeServerSettings } from '../../runner/plan/plan-server-settings.ts';
import { listRepeated, type Recipe, type Step } from './recipe.ts';
import { nameWithMoment } from './recipe-text.ts';

export interface Variant {
  /** A name that is unique among the variants of a recipe and of those that are derived from it. */
  readonly name: string;
  readonly recipe: Recipe;
}

/** A recipe with more faults than this is too long to understand. */
export const MAX_STEPS = 3;
/** These shapes differ from `one` only in their number of nodes. */
const GROUP_SHAPES: ReadonlySet<string> = new Set(['minority', 'majority', 'all', 'rolling']);

/** Returns the controls of a recipe. Each lacks the factor that it is named after, and is otherwise the same. */
export function listControls(recipe: Recipe): Variant[] {
  const { steps, knobs } = recipe;
  const faults = steps.toReversed().map((step) => {
    const same = steps.filter((other) => nameWithMoment(other) === nameWithMoment(step));
    const position = same.length > 1 ? ` (fault ${steps.indexOf(step) + 1})` : '';
    const others = withoutFaults(steps, [step]);
    return { name: `${nameWithMoment(step)}${position}`, recipe: { ...recipe, steps: others } };
  });
  const timed = {
    name: 'the crash points',
    recipe: { ...recipe, steps: steps.map(withoutTrigger) },
  };
  return [
    ...withoutPayloads(recipe),
    ...(hasDiskTriggers(steps) ? [timed] : []),
    ...faults,
    ...withoutUncited(recipe),
    ...withoutMaintenance(recipe),
    ...knobs.map((serverSetting) => withoutServerSettings(recipe, [serverSetting])),
  ];
}

/** Returns the weaker recipes in the order in which they are worth trying. */
export function listWeakenings(recipe: Recipe): Variant[] {
  const { steps, knobs, schedule } = recipe;
  // A background fault or the handovers may be needed by either half, so both keep them.
  const repeated =
    schedule === undefined ? listRepeated(steps) : steps.filter((step) => !isHandover(step));
  const half = Math.floor(repeated.length / 2);
  const isLong = steps.length > MAX_STEPS;
  const halves = isLong && half > 0 ? [repeated.slice(0, half), repeated.slice(half)] : [];
  const fewer = [...halves, ...steps.map((step) => [step])].flatMap((removed) => {
    const rest = withoutFaults(steps, removed);
    // Added faults alone would be a recipe for another failure.
    if (rest.length > 0 && rest.every(({ isAdded }) => isAdded)) return [];
    const name = `faults ${removed.map(({ id }) => id).join()}`;
    return { name, recipe: isLong ? withSteps(recipe, rest) : { ...recipe, steps: rest } };
  });
  const milder = steps.flatMap((step, i) =>
    listMilder(step, recipe).map(([change, other]) => ({
      name: `${change} ${step.id}`,
      recipe: { ...recipe, steps: steps.with(i, other) },
    })),
  );
  return [
    ...withoutPayloads(recipe),
    ...fewer,
    ...withoutUncited(recipe),
    ...withoutMaintenance(recipe),
    ...(knobs.length > 1 ? [withoutServerSettings(recipe, knobs)] : []),
    ...milder,
    ...knobs.map((serverSetting) => withoutServerSettings(recipe, [serverSetting])),
  ];
}

/** A system that must tolerate a fault must also tolerate these. */
function listMilder(step: Step, { plan, steps, schedule }: Recipe): [change: string, step: Step][] {
  if (schedule !== undefined) return [];
  const { kind, shape, nodes, links, params } = step;
  const milder: [string, Step][] = [];
  if (findActivity(step, 'maintenance'))
    milder.push(['maintenance', withMaintenance(step, undefined)]);
  // The first crash of a chain often only causes the recovery in which the others occur.
  const [first, second] = steps.slice(0, 2).map((each) => findWait(each, 'disk-operation'));
  if (step === steps[0] && first && second && !second.at.sameFile)
    milder.push(['trigger', withoutTrigger(step)]);
  const node = links[0]?.[0] ?? nodes[0];
  const isWide =
    kind === 'partition' || (GROUP_SHAPES.has(shape) && nodes.length > 1 && links.length === 0);
  if (isWide && shape !== 'one' && nodes !== 'leader' && node !== undefined) {
    const groups = plan.services?.groups ?? [plan.nodes];
    milder.push(['nodes', { ...step, ...aimAtOneNode(step, node, { groups }) }]);
  }
  if (params['torn'] === 1) milder.push(['torn', { ...step, params: { ...params, torn: 0 } }]);
  else if (kind === 'power')
    milder.push([
      'severity',
      { ...step, kind: 'kill', shape: shape === 'entries' ? 'all' : shape },
    ]);
  return milder;
}

/** A crash that referred to the file of a removed one accepts a sync of any file. */
function withoutFaults(steps: readonly Step[], removed: readonly Step[]): Step[] {
  return steps.flatMap((step, i) => {
    if (removed.includes(step)) return [];
    const wait = findWait(step, 'disk-operation');
    if (wait === undefined || !removed.includes(steps[i - 1] as Step)) return [step];
    const { sameFile: _, ...at } = wait.at;
    return [withTrigger(step, { ...wait, at })];
  });
}

function withoutTrigger(step: Step): Step {
  return findWait(step, 'disk-operation') ? withTrigger(step, undefined) : step;
}

function withoutPayloads(recipe: Recipe): Variant[] {
  const { payloads, ...workload } = recipe.plan.workload;
  if (payloads === undefined) return [];
  const plan = { ...recipe.plan, workload: { ...workload, valueBytes: 0 } };
  return [{ name: 'large values', recipe: { ...recipe, plan, isSizeIrrelevant: true } }];
}

function withoutUncited(recipe: Recipe): Variant[] {
  const { plan, uncited } = recipe;
  if (uncited.length === 0) return [];
  const mix = { ...plan.workload.mix, ...Object.fromEntries(uncited.map((f) => [f, 0])) };
  const steps = recipe.steps.map((step) => {
    const name = findWait(step, 'operation')?.name;
    return name !== undefined && uncited.includes(name) ? withTrigger(step, undefined) : step;
  });
  const workload = { ...plan.workload, mix };
  return [
    {
      name: joinList(uncited),
      recipe: { ...recipe, steps, uncited: [], plan: { ...plan, workload } },
    },
  ];
}

function withoutMaintenance(recipe: Recipe): Variant[] {
  const { maintenance, ...plan } = recipe.plan;
  if (maintenance === undefined) return [];
  return [{ name: `${joinList(maintenance)} in the background`, recipe: { ...recipe, plan } }];
}

function withoutServerSettings(recipe: Recipe, removed: readonly string[]): Variant {
  const { knobs: drawn, ...plan } = recipe.plan;
  const knobs = recipe.knobs.filter((serverSetting) => !removed.includes(serverSetting));
  return {
    name: removed.join(' '),
    recipe: {
      ...recipe,
      knobs,
      plan: {
        ...plan,
        ...(drawn && knobs.length > 0 && { knobs }),
        ...removeServerSettings(plan, removed),
      },
    },
  };
}
