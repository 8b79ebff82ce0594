/** Names the flags that give a run a weaker schedule or load than a plain one has, and the words that it ignores. */
import { hasHandovers } from '../../nemesis/fault.ts';
import { splitNemesis } from '../../nemesis/nemesis.ts';
import { NAMED_GENERATORS } from '../../nemesis/schedules/generators.ts';
import { planBugs } from './plan-bugs.ts';
import type { PlanContext } from './plan-context.ts';
import {
  findReplicas,
  isSteerable,
  listClassicLoadFlags,
  listClassicScheduleFlags,
} from './plan-handovers.ts';
import { CLASSIC } from './plan-nemesis.ts';
import type { PlanRequest } from './plan-request.ts';
import type { Plan } from './plan.ts';

/** `plan` must be the one that the request has produced, because a stored plan does not record these flags. */
export function warnOfSchedule(request: PlanRequest, plan: Plan, context: PlanContext): string[] {
  // In a test file, `steps` usually selects the application's schedules, which combine with any other word.
  const words = (request.nemesis ?? [])
    .flatMap(splitNemesis)
    .filter((word) => word !== 'steps' || !plan.workload.isTest);
  const [generator, ...others] = NAMED_GENERATORS.filter((name) => words.includes(name));
  if (generator !== undefined)
    return warnOfIgnored(words, [...others, CLASSIC, 'swarm'], generator);
  const isChosen = words.includes(CLASSIC) || plan.workload.isTest === true;
  const hasOnlyCustom = words.length > 0 && words.every((word) => context.nemeses.has(word));
  return [
    ...(words.includes('all') ? warnOfIgnored(words, ['swarm'], 'all') : []),
    ...(isChosen || hasOnlyCustom || plan.faults.length === 0
      ? []
      : warnOfClassic(request, plan, context)),
  ];
}

function warnOfIgnored(
  words: readonly string[],
  ignored: readonly string[],
  winner: string,
): string[] {
  return ignored
    .filter((word) => words.includes(word))
    .map((word) => `"${word}" in --nemesis is ignored, because "${winner}" takes precedence`);
}

function warnOfClassic(request: PlanRequest, plan: Plan, context: PlanContext): string[] {
  if (hasHandovers(plan.faults)) {
    const flags = listClassicLoadFlags(request);
    const isBuiltIn = request.workload !== undefined && context.module === undefined;
    if (flags.length === 0 && isBuiltIn && !isSteerable(context))
      flags.push(`--workload ${request.workload}`);
    return describeChoice(flags, 'the classic load, which does not follow the handovers');
  }
  const replicas = findReplicas(plan.nodes, context.services).length;
  const bugs = planBugs(request.bugs ?? [], context.subject);
  const flags = replicas >= 3 ? listClassicScheduleFlags(request, context, bugs) : [];
  // A single node has no replication that handovers could test.
  if (request.nodes === 2) flags.push('--nodes 2');
  // Without partitions, no flag is to blame, and the summary lists them as skipped.
  if (context.capabilities.partition !== true) return [];
  return describeChoice(flags, 'the classic schedule, which has no handovers');
}

function describeChoice(flags: readonly string[], choice: string): string[] {
  if (flags.length === 0) return [];
  return [`${flags.join(' and ')} ${flags.length === 1 ? 'selects' : 'select'} ${choice}`];
}
