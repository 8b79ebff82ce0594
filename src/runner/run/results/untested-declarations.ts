/** Lists the declarations of a target that a run did not use, and those that would let it test more. */
import { ownsNodes } from '../../../base/deployment-facts.ts';
import { joinList, plural } from '../../../base/format.ts';
import { hasHandovers } from '../../../nemesis/fault.ts';
import { RESTART } from '../../../nemesis/schedules/episode-schedule.ts';
import {
  findDataLocation,
  findMode,
  findModeTarget,
  hasDynamicQuorum,
  type PlanContext,
} from '../../plan/plan-context.ts';
import { selectServerSettings } from '../../plan/plan-server-settings.ts';
import { listMaintenance } from '../../plan/plan-maintenance.ts';
import type { Plan } from '../../plan/plan.ts';
import { findDefaultsNs } from '../episodes/episodes.ts';
import type { FaultRecord } from '../faults/fault-record.ts';

const NEEDS_OWN_NODES = 'only possible if the run starts its own nodes';
/** More server settings than this are only counted, to keep the summary short. */
const MAX_NAMED_SETTINGS = 3;

/** Returns the members, maintenance operations, server settings and modes that the target declares and the run left out. */
export function listUnused(
  plan: Plan,
  faults: readonly FaultRecord[],
  context: PlanContext,
): string[] {
  return [
    describeMembers(plan, faults, context),
    describeMaintenance(plan, faults, context),
    describeDefaults(plan, faults),
    describeServerSettings(plan, context),
    describeModes(plan, context),
  ].filter((entry) => entry !== undefined);
}

function describeMembers(
  plan: Plan,
  faults: readonly FaultRecord[],
  context: PlanContext,
): string | undefined {
  const changes = faults.filter(({ fault }) => fault.kind === 'member');
  if (changes.some(({ bitten }) => bitten)) return undefined;
  // A change that has failed would fail again with the flag.
  const { error = 'try --nemesis member' } = changes.find((each) => each.error) ?? {};
  if (context.capabilities.member === true) return `member (${error})`;
  const { members, unable } = findModeTarget(plan.mode?.name, context);
  return members && `member (${unable?.member ?? NEEDS_OWN_NODES})`;
}

function describeMaintenance(
  { maintenance: inBackground = [] }: Plan,
  faults: readonly FaultRecord[],
  context: PlanContext,
): string | undefined {
  const unused = Object.keys(context.subject.target.maintenance ?? {}).filter(
    (name) =>
      !inBackground.includes(name) && !faults.some(({ maintenance }) => maintenance?.name === name),
  );
  if (unused.length === 0) return undefined;
  const isPossible = listMaintenance(context).length > 0;
  return `${joinList(unused)} (${isPossible ? 'try --nemesis maintenance' : NEEDS_OWN_NODES})`;
}

function describeDefaults(
  { knobs, omittedActions }: Plan,
  faults: readonly FaultRecord[],
): string | undefined {
  if (knobs === undefined || findDefaultsNs(faults) !== undefined) return undefined;
  const reason = omittedActions && (omittedActions[RESTART] ?? 'the run had too few episodes');
  const advice = [reason, 'try --no-knobs'].filter(Boolean).join('; ');
  return `the default settings (${advice})`;
}

/** A server setting counts as used if the nodes had one of its values, or the user's own value for the same setting. */
function describeServerSettings(
  { args = [], options }: Plan,
  context: PlanContext,
): string | undefined {
  const unused = Object.entries(
    selectServerSettings({ args, options: Object.keys(options) }, context),
  )
    .filter(([, values]) => !values.some((value) => value.args?.every((arg) => args.includes(arg))))
    .map(([name]) => `"${name}"`);
  if (unused.length === 0) return undefined;
  const knobs =
    unused.length > MAX_NAMED_SETTINGS
      ? plural(unused.length, 'other server setting')
      : `the ${unused.length === 1 ? 'server setting' : 'server settings'} ${joinList(unused)}`;
  return `${knobs} (${ownsNodes(context) ? 'try hermes hunt' : NEEDS_OWN_NODES})`;
}

function describeModes(plan: Plan, context: PlanContext): string | undefined {
  const used = findMode(plan.mode?.name, context);
  const others = context.modes.filter((mode) => mode !== used);
  return others[0] && `${plural(others.length, 'other mode')} (try --mode ${others[0].name})`;
}

/** Returns what the user's own target would gain by further declarations. They matter only if hermes starts its nodes. */
export function listUndeclared(plan: Plan, context: PlanContext): string[] {
  const { knobs, members } = findModeTarget(plan.mode?.name, context);
  if (plan.target === undefined || plan.workload.isTest || plan.services || !ownsNodes(context))
    return [];
  const mayCrashAll = hasHandovers(plan.faults) && !hasDynamicQuorum(plan.mode?.name, context);
  const lacksMembers = members === undefined && context.capabilities.member !== true;
  return [
    ...(findDataLocation(plan.mode?.name, context) === undefined && mayCrashAll
      ? ['kill:all (declare "survives" if the data is on disk)']
      : []),
    ...(lacksMembers && plan.nodes.length > 1 ? ['member (declare "members")'] : []),
    ...(knobs === undefined ? ['other server settings (declare "knobs")'] : []),
  ];
}
