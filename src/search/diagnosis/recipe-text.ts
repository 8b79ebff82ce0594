/** Describes recipes in words. */
import { basename } from 'node:path';
import { count, duration, joinList, plural } from '../../base/format.ts';
import { formatMoment } from '../../nemesis/fault-text.ts';
import { describePayloads } from '../../runner/plan/plan-payloads.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { RecipeReport } from './diagnosis-result.ts';
import {
  findCommonNode,
  listRepeated,
  nameInPart,
  nameShape,
  overlaps,
  type Recipe,
  type Step,
} from './recipe.ts';
import { findEpisode, findWait, isHandover } from '../../nemesis/timing-access.ts';
import { summarizeFault } from '../../nemesis/fault-summary.ts';

/** Returns a name such as `kill:one`, or `pause:one of db` if the system has several kinds of services. */
export function nameStep(step: Step): string {
  const name = findEpisode(step)?.isScripted ? nameInPart(step) : nameShape(step);
  return step.role === undefined ? name : `${name} of ${step.role}`;
}

/** Adds what the fault interrupts, as in `kill:one before the sync of log`. */
export function nameWithMoment(step: Step): string {
  return `${nameStep(step)} ${formatMoment(summarizeFault(step))}`.trimEnd();
}

/** Returns a name that two sequences share if they have the same kinds of faults, at the same steps, in the same order. */
export function nameSequence(steps: readonly Step[]): string {
  return steps.map(nameWithMoment).join();
}

export function describeRecipe(
  recipe: Recipe,
): Pick<RecipeReport, 'title' | 'faults' | 'workload' | 'settings'> {
  return {
    title: formatTitle(recipe),
    faults: recipe.steps.map((step) => describeStep(step, recipe)),
    workload: describeWorkload(recipe),
    settings: listSettings(recipe.plan),
  };
}

export function listSettings({ mode, args = [], options, bugs }: Plan): string[] {
  return [
    ...(mode === undefined ? [] : [`mode ${mode.name}`]),
    ...args,
    ...Object.entries(options).map((entry) => entry.join('=')),
    ...bugs.map((bug) => `bug ${bug}`),
  ];
}

export function formatTitle({ steps, plan, schedule }: Recipe): string {
  if (steps.length === 0)
    return `${plan.workload.name}, without faults${plan.final.tour ? ' before the final partitions' : ''}`;
  const name = (step: Step): string =>
    `${isHandover(step) ? 'moving partitions' : nameWithMoment(step)}${step.isAdded ? ' (added)' : ''}`;
  const sequence = listRepeated(steps).map((step, i, all) => {
    const previous = all[i - 1];
    if (previous === undefined) return name(step);
    const next = name(step) === name(previous) ? 'another' : name(step);
    return `, ${overlaps(step, previous) ? 'meanwhile' : 'then'} ${next}`;
  });
  const background = steps
    .filter(({ isBackground }) => isBackground)
    .map((step) => (schedule === undefined ? `${name(step)} throughout` : name(step)));
  return [
    `${sequence.join('')}${findCommonNode(steps) === undefined ? '' : ' on the same node'}`,
    joinList([...new Set(background)]),
  ]
    .filter(Boolean)
    .join(', with ');
}

function describeStep(step: Step, { steps, schedule }: Recipe): string {
  if (isHandover(step))
    return `${nameStep(step)}: the majority moves after each acknowledged update`;
  if (schedule !== undefined)
    return `${nameStep(step)}, as in the ${findEpisode(step) ? 'episodes of the ' : ''}failed run`;
  const { nodes, forNs, isBackground, shape } = step;
  const after = findWait(step, 'operation');
  const target = nodes === 'leader' && shape !== 'leader' ? ' on the leader' : '';
  const length = isBackground ? 'throughout' : `for ${duration(Math.round(forNs / 1e6))}`;
  const trigger =
    after === undefined ? '' : `, triggered by ${after.name}${after.onNode ? ' on that node' : ''}`;
  const torn = step.params['torn'] === 1 ? ' with torn writes' : '';
  // A trial begins with a running node, even if the recipe's first crash was recorded during a recovery.
  const inRecovery =
    findWait(step, 'disk-operation')?.at.inRecovery && step !== listRepeated(steps)[0];
  const moment = `${formatMoment(summarizeFault(step))}${inRecovery ? ' in the recovery' : ''}`;
  return `${nameStep(step)}${target}${torn} ${length}${trigger}${moment && `, ${moment}`}`;
}

function describeWorkload({ plan, isSizeIrrelevant }: Recipe): string {
  const { workload, clients, nodes, services, suite, ops, timeLimitMs } = plan;
  const length = `for up to ${timeLimitMs / 1000} s`;
  if (suite?.mode === 'commands')
    return `the suite, ${plural(clients.count, 'command')} at a time, ${length}`;
  const mix = Object.entries(workload.mix).filter(([, weight]) => weight > 0);
  return [
    `${workload.name}${mix.length > 1 ? ` (${mix.map((entry) => entry.join('=')).join(',')})` : ''}`,
    `${plural(clients.count, 'client')}${services ? '' : ` on ${plural(nodes.length, 'node')}`}`,
    plural(workload.keys, 'key'),
    ...describePayloads(plan),
    ...(plan.maintenance ?? []).map((name) => `${name} in the background`),
    ...(isSizeIrrelevant ? ['small values (size does not matter)'] : []),
    `${count(Math.round((ops * 1000) / timeLimitMs))} operations per second ${length}`,
  ].join(', ');
}

/** Returns one line of progress about a recipe. */
export function summarizeRecipe(report: RecipeReport): string {
  const { title, shows, settings, confirmed, failures, tries, dir, again } = report;
  const name = basename(dir).replace('-', ' ');
  if (confirmed)
    return `${name} is confirmed: it failed in ${failures} of ${plural(tries, 'new run')}`;
  const configuration = settings.length === 0 ? '' : ` (${settings.join(' ')})`;
  return `${name} repeats the failure (${shows[0]}): ${title}${configuration}; ${again}`;
}

/** Describes the faults that preceded a violation. */
export function describeCut(faults: readonly string[]): string {
  if (faults.length === 0) return 'before any fault';
  return `after ${plural(faults.length, 'fault')} (${[...new Set(faults)].join(', ')})`;
}
