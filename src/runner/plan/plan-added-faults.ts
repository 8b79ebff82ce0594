/** Decides which faults and scripts the episodes of a run on real nodes add to its kinds. */
import { isSimulated, ownsNodes } from '../../base/deployment-facts.ts';
import type { NodeName } from '../../base/operation.ts';
import { findFaultCaveat, KILL_THEN_POWER } from '../../nemesis/kinds.ts';
import { explainMissingPromise } from '../../nemesis/kinds/corrupt.ts';
import { allowsShape, type FaultChoice, parseNemesis } from '../../nemesis/nemesis.ts';
import type { DamageOptions, ScriptOptions } from '../../nemesis/schedules/episode-options.ts';
import type { FaultSet } from './fault-set.ts';
import {
  declaresDurability,
  declaresFailedSyncs,
  findDataLocation,
  findMode,
  hasDynamicQuorum,
  keepsPlannedTimes,
  type PlanContext,
} from './plan-context.ts';
import { explainNoPayloads } from './plan-payloads.ts';
import type { PlanRequest } from './plan-request.ts';
import { mayMix } from './plan-disk-crashes.ts';

/** A larger value adds no boundary that several of these would not cross. */
const MAX_BULK_VALUE_BYTES = 1_000_000;

/** Returns the graceful restart, the disk error and the power loss of a default run, unless the user has named their kinds. The runtime may not support them. */
export function listAddedFaults(
  request: PlanRequest,
  context: PlanContext,
  { usable, hasDefaults }: FaultSet,
  nodes: readonly NodeName[],
): FaultChoice[] {
  if (!hasDefaults || explainUnsuitable(request, context) !== undefined) return [];
  const mode = findMode(request.mode, context);
  const mayCrashAll =
    allowsShape(usable, { kind: 'kill', shape: 'all' }) &&
    mode?.faultCaveats?.[KILL_THEN_POWER] === undefined;
  const words = [
    'restart:one',
    // The node with the error must be a minority.
    ...(mayCrashAll && nodes.length >= 3 ? ['disk:[full,eio]'] : []),
    ...(mayCrashAll ? ['power:all'] : []),
  ];
  return parseNemesis(words).flatMap(({ kind, shapes: all }) => {
    const shapes = all.filter((shape) => !(mode && findFaultCaveat(mode, { kind, shape })));
    const isNew = !usable.some((each) => each.kind === kind);
    return isNew && shapes.length > 0 ? { kind, shapes, shapesNamed: false, asked: false } : [];
  });
}

/** Returns the damage that the run adds, if it may crash all nodes. The system must promise to survive it, unless the user has named it. */
export function planDamage(
  { mode }: PlanRequest,
  context: PlanContext,
  { usable, hasDefaults }: FaultSet,
  nodes: readonly NodeName[],
): DamageOptions | undefined {
  const { subject, capabilities, services } = context;
  const isPossible =
    allowsShape(usable, { kind: 'kill', shape: 'all' }) &&
    capabilities.corrupt === true &&
    declaresDurability(mode, context) &&
    !hasDynamicQuorum(mode, context) &&
    !keepsPlannedTimes(context) &&
    services === undefined &&
    nodes.length >= 3;
  if (!isPossible) return undefined;
  const isNamed = (shape: string): boolean => allowsShape(usable, { kind: 'corrupt', shape });
  const isDefault = (shape: string): boolean =>
    hasDefaults &&
    explainMissingPromise(subject.target, shape) === undefined &&
    typeof capabilities[`corrupt:${shape}`] !== 'string';
  // A checksum reveals a flipped bit, but a file that ends early may look complete.
  const shapes = isSimulated(context) ? ['stale'] : ['stale', 'truncate'];
  return {
    shapes: shapes.filter((shape) => isNamed(shape) || isDefault(shape)),
    wipes: !isSimulated(context) && isDefault('wipe') && !isNamed('wipe'),
    isSimulated: isSimulated(context),
  };
}

/** Returns the options of the catch-ups and of the crashes under large values, or their obstacle. */
export function planScriptOptions(
  request: PlanRequest,
  context: PlanContext,
  choices: readonly FaultChoice[],
): ScriptOptions | string {
  const obstacle = explainUnsuitable(request, context) ?? nameConflict(request);
  if (obstacle !== undefined) return obstacle;
  const { workload, subject, module } = context;
  // The values go to further keys of the workload's kind, which a custom workload might list.
  const mayWrite =
    !request.valueBytes &&
    module === undefined &&
    workload.needs.includes('write') &&
    context.operations.includes('write') &&
    explainNoPayloads(context) === undefined;
  const { maxValueBytes = 0 } = subject.target;
  return {
    valueBytes: mayWrite ? Math.min(maxValueBytes, MAX_BULK_VALUE_BYTES) : undefined,
    // Only a power loss mounts the disks, and a kill at a step would expose what it may discard.
    seesSteps: choices.some(({ kind }) => kind === 'power') && mayMix(request, context),
    sparesOthers: findDataLocation(request.mode, context) === 'memory',
  };
}

/** A system that does not declare that it survives failed fsyncs gets them before a power loss only if the user names both. */
export function mayFailSyncs(
  request: PlanRequest,
  context: PlanContext,
  { usable, hasDefaults }: FaultSet,
): boolean {
  const error = { kind: 'disk', shape: 'eio' } as const;
  if (!mayMix(request, context)) return false;
  if (!declaresFailedSyncs(request.mode, context)) {
    const named = usable.filter(({ kind, shapesNamed }) => shapesNamed || kind === 'power');
    return allowsShape(named, error) && named.some(({ kind }) => kind === 'power');
  }
  if (allowsShape(usable, error)) return true;
  const { capabilities } = context;
  const mode = findMode(request.mode, context);
  const isTolerated = !(mode && findFaultCaveat(mode, error));
  const isSupported = capabilities.disk === true && typeof capabilities['disk:eio'] !== 'string';
  return hasDefaults && isTolerated && isSupported;
}

function explainUnsuitable({ mode }: PlanRequest, context: PlanContext): string | undefined {
  if (isSimulated(context)) return 'they need real nodes';
  if (!ownsNodes(context)) return 'they need nodes that the run starts';
  if (keepsPlannedTimes(context)) return 'the faults of this run have fixed times';
  if (hasDynamicQuorum(mode, context)) return 'the quorum follows the membership';
  return declaresDurability(mode, context) ? undefined : 'they need data on disk';
}

/** A script sets the times of its own faults, and large values may slow the system down. */
function nameConflict(request: PlanRequest): string | undefined {
  const flags = {
    '--nemesis-interval': request.nemesisIntervalS,
    '--nemesis-after': request.nemesisAfter,
    '--adaptive': request.adaptive || undefined,
    '--max-outage': request.maxOutageS,
  };
  const [flag] = Object.entries(flags).find(([, value]) => value !== undefined) ?? [];
  return flag && `not with ${flag}`;
}
