/** Draws a schedule: the phases and the user's nemeses produce the faults, and the same steps then finish them all. */
import type { OpName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import {
  type Fault,
  HANDOVER_SEQUENCE,
  numberFaults,
  type Schedule,
  sortByStart,
} from '../fault.ts';
import {
  findRecoveryNs,
  findSequence,
  findTrigger,
  findWait,
  isCompanion,
  withMaintenance,
  withSequence,
  withTrigger,
} from '../timing-access.ts';
import type { Nemesis } from '../custom-schedule.ts';
import { makeAdaptive } from './adaptive-schedule.ts';
import { coordinateDamage } from './episode-damage.ts';
import { isBackground } from './episode-shapes.ts';
import { DEFAULT_SCHEDULE_NS, drawPhases, type Phases } from './phases.ts';
import { addUpgrades, type UpgradeOptions } from './upgrade-schedule.ts';

export interface ScheduleSpec extends Phases {
  readonly nemeses: readonly Nemesis<Fault>[];
  readonly adaptive: boolean;
  /** The operation that every fault waits for. */
  readonly after: OpName | undefined;
  readonly upgrade: UpgradeOptions | undefined;
  /** The maintenance operations that faults may interrupt. */
  readonly maintenance: readonly string[];
  /** Whether the user has named those operations. */
  readonly isMaintenanceNamed?: boolean;
}

export function drawSchedule(random: Random, spec: ScheduleSpec): Omit<Schedule, 'skipped'> {
  const { system, upgrade } = spec;
  const { first, later, ...rest } = drawPhases(random, spec);
  let faults = addMaintenance(random.split('maintenance'), later, spec);
  faults = coordinateDamage(random.split('damage'), faults, system);
  faults = drawCustom(random.split('faults'), spec).reduce(addCustom, faults);
  const shortensGaps = system.durable && system.intervalNs === undefined;
  if (spec.adaptive) faults = makeAdaptive(random.split('adaptive'), faults, shortensGaps);
  faults = sortByStart([...first, ...faults.map((fault) => awaitOperation(fault, spec))]);
  if (upgrade !== undefined) faults = addUpgrades(faults, upgrade);
  return { ...rest, faults: numberFaults(faults) };
}

/**
 * Lets half of the faults interrupt a maintenance operation, which a node cannot perform while it recovers. A named
 * operation is interrupted by every fault that takes a node down.
 */
function addMaintenance(
  random: Random,
  faults: readonly Fault[],
  { maintenance: names, isMaintenanceNamed }: ScheduleSpec,
): Fault[] {
  return faults.map((fault) => {
    const at = findWait(fault, 'disk-operation')?.at;
    const isSuitable =
      names.length > 0 && !isCompanion(fault) && !at?.inRecovery && at?.step === undefined;
    const interrupts =
      isSuitable && (isMaintenanceNamed ? !isBackground(fault) : random.chance(1, 2));
    return interrupts ? withMaintenance(fault, random.pick(names)) : fault;
  });
}

function drawCustom(random: Random, spec: ScheduleSpec): Fault[][] {
  const { nemeses, durationNs = DEFAULT_SCHEDULE_NS } = spec;
  const { nodes, services, intervalNs } = spec.system;
  return nemeses.map((nemesis) => {
    const source = random.split(`nemesis ${nemesis.name}`);
    return sortByStart(
      nemesis.schedule(source, services?.aimed ?? nodes, { durationNs, intervalNs }),
    );
  });
}

/** Raises the sequence numbers of a user's faults above those in use, so that unrelated faults do not wait for each other. */
function addCustom(faults: readonly Fault[], custom: readonly Fault[]): Fault[] {
  const last = listSequences(faults).reduce((a, b) => Math.max(a, b), HANDOVER_SEQUENCE);
  const offset = listSequences(custom).reduce((most, each) => Math.max(most, last + 1 - each), 0);
  const renumber = (fault: Fault): Fault =>
    fault.due.type === 'time' ? fault : withSequence(fault, fault.due.sequence + offset);
  return [...faults, ...custom.map(renumber)];
}

function listSequences(faults: readonly Fault[]): number[] {
  return faults.flatMap((fault) => findSequence(fault) ?? []);
}

/** Implements `--nemesis-after`. A fault that waits for its disk or for another fault keeps that trigger. */
function awaitOperation(fault: Fault, { after, adaptive }: ScheduleSpec): Fault {
  if (after === undefined || isCompanion(fault)) return fault;
  const trigger = findTrigger(fault) ?? { type: 'busy', timeoutNs: 0 };
  if (trigger.type !== 'busy' && trigger.type !== 'operation' && trigger.type !== 'message')
    return fault;
  // A fault waits for its own length, which an adaptive schedule has no need to keep.
  const timeoutNs = Math.max(trigger.timeoutNs, (adaptive && findRecoveryNs(fault)) || fault.forNs);
  return trigger.type === 'message'
    ? withTrigger(fault, { ...trigger, orOperation: after, timeoutNs })
    : withTrigger(fault, { ...trigger, type: 'operation', name: after, timeoutNs });
}
