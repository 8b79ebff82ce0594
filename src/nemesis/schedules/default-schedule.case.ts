import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { numberFaults, type Schedule } from '../fault.ts';
import type { FaultChoice } from '../nemesis.ts';
import { type FaultSupport, partitionBySupport } from '../support.ts';
import { buildDefaultSchedule, type DefaultOptions } from './default-schedule.ts';

/** Builds a numbered default schedule from the supported part of `mix`. */
export function buildSchedule(
  random: Random,
  mix: readonly FaultChoice[],
  nodes: readonly NodeName[],
  support: FaultSupport,
  options: DefaultOptions,
): Schedule {
  const selected = partitionBySupport(mix, nodes, support, options.external);
  const { faults, skipped } = buildDefaultSchedule(random, selected.usable, nodes, options);
  return { faults: numberFaults(faults), skipped: [...selected.skipped, ...skipped] };
}
