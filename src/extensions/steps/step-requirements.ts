/** Lists what the experiments of a run must show, and what they have shown. It is pure. */
import { joinList, plural } from '../../base/format.ts';
import { nameStem } from '../../cluster/roles/evidence.ts';
import type { Evidence, Requirement } from '../../runner/requirements/requirement.ts';
import type { Plan } from '../../runner/plan/plan.ts';

/** What the experiments have reached. The names are those of single instances. */
export interface Reach {
  /** The services at either end of a step that a call has taken, and of one that an experiment has disturbed. */
  readonly seen: readonly string[];
  readonly disturbed: readonly string[];
  /** The writes that follow another, and before which no crash has been tried. */
  readonly missedCrashes: readonly string[];
  /** What to change if more time would not reach them. */
  readonly crashRemedy?: string;
  /** The services that take those writes, to which the same remedy applies. */
  readonly uncrashed?: readonly string[];
  /** The number of recurring writes that no fault has disturbed, although one was allowed to. */
  readonly undisturbedWrites?: number;
  readonly unlearnedActions: readonly string[];
}

const EXPERIMENTS = 'the essential experiments';
const MORE_TIME = '--nemesis steps without --time-limit runs every experiment';
const LONGER_LIMIT =
  'set a longer --time-limit; the triggered faults get a fifth of it, or 3 min without one';

/** Returns the name that all instances of a service share. */
export function nameGroup(service: string): string {
  return service.includes(':') ? service : nameStem(service);
}

type StepsOfPlan = Pick<Plan, 'steps' | 'services' | 'operations'>;

/** `connected` lists the dependencies that the application has connected to, some of which hermes did not start. */
export function listRequiredServices(
  { steps, services }: StepsOfPlan,
  connected: readonly string[],
): string[] {
  const all = [...(steps?.services.race ?? []), ...(services?.data ?? []), ...connected];
  return all.filter((name) => !services?.spared.includes(name));
}

export function listStepRequirements(
  plan: StepsOfPlan,
  connected: readonly string[],
): Requirement[] {
  const { steps, services, operations } = plan;
  // Neither the random runs of a hunt nor a replay is meant to cover the steps.
  if (steps === undefined || steps.budgetMs === 0 || steps.schedule || operations) return [];
  const groups = new Set(listRequiredServices(plan, connected).map(nameGroup));
  const remedy = services?.processes
    ? 'hermes relays only the connections without TLS whose addresses "env" names; list a service that no action uses in "spare"'
    : 'hermes relays only the TCP connections without TLS between services; list one that no action uses in "spare"';
  const common = { level: 'default', reason: 'nothing-to-check' } as const;
  const experiments = {
    ...common,
    name: EXPERIMENTS,
    problem:
      steps.services.kill.length > 0
        ? 'no crash between two writes was tried'
        : 'no experiment was tried',
    remedy,
  };
  return [
    ...Array.from(groups, (group) => ({
      ...common,
      name: nameSteps(group),
      problem: `no step of ${group} was disturbed`,
      remedy,
    })),
    experiments,
  ];
}

/** `isAlone` is whether the run already has `--nemesis steps`. */
export function listStepEvidence(reach: Reach, isAlone = false): Evidence[] {
  const moreTime = isAlone ? LONGER_LIMIT : MORE_TIME;
  const { seen, disturbed, uncrashed = [], undisturbedWrites = 0, unlearnedActions } = reach;
  const { missedCrashes, crashRemedy = moreTime } = reach;
  const crashes = missedCrashes.length;
  const gaps = [
    crashes > 0 && `${plural(crashes, 'crash', 'crashes')} between two writes`,
    undisturbedWrites > 0 && plural(undisturbedWrites, 'recurring write'),
    unlearnedActions.length > 0 && `the steps of ${joinList(unlearnedActions)}`,
  ].filter((gap) => gap !== false);
  return [
    ...uncrashed.map((service) => ({
      name: nameSteps(service),
      isMet: false,
      remedy: crashRemedy,
    })),
    ...seen.map((service) => ({
      name: nameSteps(service),
      isMet: disturbed.includes(service),
      remedy: moreTime,
    })),
    {
      name: EXPERIMENTS,
      isMet: gaps.length === 0,
      problem: `the run left out ${joinList(gaps)}`,
      remedy: crashes > 0 ? crashRemedy : moreTime,
    },
  ];
}

function nameSteps(service: string): string {
  return `steps of ${nameGroup(service)}`;
}
