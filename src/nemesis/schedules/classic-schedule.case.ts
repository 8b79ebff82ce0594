import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { numberFaults, type Schedule } from '../fault.ts';
import type { FaultChoice } from '../nemesis.ts';
import { type FaultSupport, partitionBySupport } from '../support.ts';
import { buildClassicSchedule, type ClassicOptions } from './classic-schedule.ts';

/** Builds a numbered classic schedule from the supported part of `mix`. */
export function buildSchedule(
  random: Random,
  mix: readonly FaultChoice[],
  nodes: readonly NodeName[],
  support: FaultSupport,
  options: ClassicOptions,
): Schedule {
  const selected = partitionBySupport(mix, nodes, support, options.external);
  const { faults, skipped } = buildClassicSchedule(random, selected.usable, nodes, options);
  return { faults: numberFaults(faults), skipped: [...selected.skipped, ...skipped] };
}
