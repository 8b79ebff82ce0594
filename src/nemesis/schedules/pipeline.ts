/** Draws a schedule: a generator and the user's nemeses produce the faults, and the same steps then finish them all. */
import { given } from '../../base/given.ts';
import type { NodeName, OpName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { type Fault, type Nemesis, numberFaults, type Schedule, sortByStart } from '../fault.ts';
import { placeholderNodes } from '../groups.ts';
import type { SelectedFaults } from '../support.ts';
import { makeAdaptive } from './adaptive-schedule.ts';
import {
  DEFAULT_SCHEDULE_NS,
  type GeneratorName,
  type GeneratorOptions,
  GENERATORS,
} from './generators.ts';
import { addUpgradeSteps, type UpgradeOptions } from './upgrade-schedule.ts';

export interface ScheduleSpec extends GeneratorOptions, SelectedFaults {
  readonly generator: GeneratorName;
  readonly nemeses: readonly Nemesis[];
  readonly adaptive: boolean;
  /** The operation that every fault waits for. */
  readonly after: OpName | undefined;
  readonly upgrade: UpgradeOptions | undefined;
  /** The maintenance operations that faults may interrupt. */
  readonly maintenance: readonly string[];
}

/** `endpoints` are the nodes that clients connect to. */
export function drawSchedule(
  random: Random,
  endpoints: readonly NodeName[],
  spec: ScheduleSpec,
): Schedule {
  const { generator, services, upgrade } = spec;
  const nodes = services === undefined ? endpoints : placeholderNodes(services);
  const generated = GENERATORS[generator](random, endpoints, spec);
  let { faults } = generated;
  faults = addMaintenance(random.split('maintenance'), faults, spec.maintenance);
  faults = [...damageOneMinority(faults), ...drawCustom(random.split('faults'), nodes, spec)];
  if (spec.adaptive)
    faults = makeAdaptive(
      random.split('adaptive'),
      faults,
      spec.durable && spec.intervalNs === undefined,
    );
  faults = sortByStart(faults).map((fault) => withTrigger(fault, spec));
  if (upgrade !== undefined) faults = addUpgradeSteps(faults, upgrade);
  return { ...generated, faults: numberFaults(faults) };
}

/** File damage is permanent, so damage to different minorities would add up to a majority. */
function damageOneMinority(faults: readonly Fault[]): Fault[] {
  const nodes = faults.find(({ kind }) => kind === 'corrupt')?.nodes ?? [];
  return faults.map((fault) => (fault.kind === 'corrupt' ? { ...fault, nodes } : fault));
}

/** Lets half of the faults interrupt a maintenance operation, which a node cannot perform while it recovers. */
function addMaintenance(
  random: Random,
  faults: readonly Fault[],
  names: readonly string[],
): Fault[] {
  return faults.map((fault) => {
    const { atStep } = fault;
    const isSuitable = names.length > 0 && !atStep?.inRecovery && atStep?.step === undefined;
    return isSuitable && random.chance(1, 2)
      ? { ...fault, maintenance: random.pick(names) }
      : fault;
  });
}

function drawCustom(random: Random, nodes: readonly NodeName[], spec: ScheduleSpec): Fault[] {
  const { nemeses, services, durationNs = DEFAULT_SCHEDULE_NS, intervalNs } = spec;
  return nemeses.flatMap((nemesis) => {
    const source = random.split(`nemesis ${nemesis.name}`);
    return sortByStart(
      nemesis.schedule(source, services?.aimed ?? nodes, { durationNs, intervalNs }),
    );
  });
}

function withTrigger(fault: Fault, { after, adaptive }: ScheduleSpec): Fault {
  if (after === undefined || fault.atStep !== undefined) return fault;
  // By default a fault waits only for its own length, which an adaptive schedule has no need to keep.
  return { ...(adaptive && given({ waitNs: fault.recoveryNs })), ...fault, after };
}
