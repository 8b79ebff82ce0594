/** Draws a schedule: a generator and the user's nemeses produce the faults, and the same steps then finish them all. */
import { given } from '../../base/given.ts';
import type { NodeName, OpName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { REJOIN_NS } from '../constraints.ts';
import {
  type Fault,
  type Nemesis,
  numberFaults,
  type Schedule,
  scheduleEndNs,
  sortByStart,
} from '../fault.ts';
import { KINDS } from '../kinds.ts';
import { aimAtGroups, placeholderNodes } from '../groups.ts';
import type { SelectedFaults } from '../support.ts';
import { makeAdaptive } from './adaptive-schedule.ts';
import {
  DEFAULT_SCHEDULE_NS,
  type GeneratorName,
  type GeneratorOptions,
  GENERATORS,
} from './generators.ts';
import {
  buildHandoverSchedule,
  type HandoverOptions,
  listHandoverKinds,
} from './handover-schedule.ts';
import { addUpgradeSteps, type UpgradeOptions } from './upgrade-schedule.ts';

export interface ScheduleSpec extends GeneratorOptions, SelectedFaults {
  readonly generator: GeneratorName;
  /** If set, the generator gets only the kinds that cannot accompany the handovers. */
  readonly handovers?: HandoverOptions | undefined;
  readonly nemeses: readonly Nemesis[];
  readonly adaptive: boolean;
  /** The operation that every fault waits for. */
  readonly after: OpName | undefined;
  readonly upgrade: UpgradeOptions | undefined;
  /** The maintenance operations that faults may interrupt. */
  readonly maintenance: readonly string[];
}

/** The usual length of a run with handovers, unless that many failovers take longer. */
const HANDOVERS_NS = 13.5e9;
const HANDOVERS_FAILOVERS = 8;

/** `endpoints` are the nodes that clients connect to. */
export function drawSchedule(
  random: Random,
  endpoints: readonly NodeName[],
  spec: ScheduleSpec,
): Schedule {
  if (spec.handovers !== undefined)
    return drawWithHandovers(random, endpoints, spec, spec.handovers);
  const { generator, services, upgrade } = spec;
  const nodes = services === undefined ? endpoints : placeholderNodes(services);
  const generated = GENERATORS[generator](random.split('faults'), spec.usable, nodes, spec);
  let { faults } = generated;
  // Consecutive faults must stay on the one node that their generator has chosen.
  if (services !== undefined && generator !== 'combined' && generator !== 'steps')
    faults = aimAtGroups(random.split('groups'), faults, services, endpoints);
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
  return { faults: numberFaults(faults), skipped: [...spec.skipped, ...generated.skipped] };
}

/** The first half of the run goes to the kinds and the groups of services that the handovers leave out, if there are any. */
function drawWithHandovers(
  random: Random,
  endpoints: readonly NodeName[],
  spec: ScheduleSpec,
  handovers: HandoverOptions,
): Schedule {
  const { replicas, failoverNs, data } = handovers;
  const hasOtherGroups = spec.services?.aimed.some((node) => !replicas.includes(node)) === true;
  const own = listHandoverKinds(handovers);
  const others = spec.usable.filter(({ kind }) => hasOtherGroups || !own.includes(kind));
  const usualNs = Math.max(HANDOVERS_NS * spec.regionScale, HANDOVERS_FAILOVERS * failoverNs);
  const { durationNs = others.length > 0 ? 1.5 * usualNs : usualNs } = spec;
  const first = drawSchedule(random, endpoints, {
    ...spec,
    usable: others,
    durationNs: durationNs / 2,
    handovers: undefined,
  });
  const needsRejoin =
    data !== 'disk' &&
    first.faults.some(({ kind, shape }) => KINDS[kind].costs(shape) !== 'nothing');
  const fromNs =
    scheduleEndNs(first.faults) + (needsRejoin ? Math.min(REJOIN_NS, durationNs / 4) : 0);
  const period = { fromNs, toNs: durationNs };
  const kinds = own.filter((kind) => spec.usable.some((choice) => choice.kind === kind));
  const later = buildHandoverSchedule(random.split('handovers'), kinds, period, handovers);
  return {
    faults: numberFaults(sortByStart([...first.faults, ...later])),
    // Handovers draw no shapes, so they do not miss one that the system lacks, such as `partition:leader`.
    skipped: first.skipped.filter(({ kind }) => hasOtherGroups || !kinds.includes(kind)),
  };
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
