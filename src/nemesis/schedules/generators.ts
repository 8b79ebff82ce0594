/** The table of the built-in schedules. Except for the default one, each is selected by its name in `--nemesis`. */
import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { type Schedule, stretchFaults } from '../fault.ts';
import type { FaultChoice } from '../nemesis.ts';
import { buildCombinedSchedule, type CombinedOptions } from './combined-schedule.ts';
import { buildDefaultSchedule } from './default-schedule.ts';
import { buildFittedSchedule, buildSweepSchedule } from './fitted-schedule.ts';
import { buildStepSchedule } from './step-schedule.ts';

export interface GeneratorOptions extends Omit<CombinedOptions, 'durationNs' | 'failoverNs'> {
  /** By default, each generator chooses its own duration. */
  readonly durationNs: number | undefined;
  /** The time that faults must outlast, if there is one. */
  readonly failoverNs: number | undefined;
  /** The unit of time of the fitted schedules, which need one even if there is no failover to outlast. */
  readonly fittedFailoverNs: number;
  /** The factor by which the latency between regions has lengthened the system's timeouts. */
  readonly regionScale: number;
}

type Generator<Options = GeneratorOptions, Result = Schedule> = (
  random: Random,
  choices: readonly FaultChoice[],
  nodes: readonly NodeName[],
  options: Options,
) => Result;

/** The approximate length of a default schedule. A fitted one also lasts for at least `MIN_FAILOVERS`. */
export const DEFAULT_SCHEDULE_NS = 12e9;
const MIN_FAILOVERS = 8;

/** If `--nemesis` names several generators, the first one in this table applies. */
export const GENERATORS = {
  steps: drawSteps,
  combined: inFailovers(buildCombinedSchedule),
  sweep: inFailovers(buildSweepSchedule),
  fitted: inFailovers(buildFittedSchedule),
  default: inDefaultTimeouts(buildDefaultSchedule),
};

export type GeneratorName = keyof typeof GENERATORS;

function drawSteps(...[random, choices, nodes, options]: Parameters<Generator>): Schedule {
  const failoverNs = options.fittedFailoverNs;
  return {
    faults: buildStepSchedule(random, choices, nodes, { ...options, failoverNs }),
    skipped: [],
  };
}

function inFailovers(build: Generator<CombinedOptions, Schedule['faults']>): Generator {
  return (random, choices, nodes, options) => {
    const failoverNs = options.fittedFailoverNs;
    const { durationNs = Math.max(DEFAULT_SCHEDULE_NS, MIN_FAILOVERS * failoverNs) } = options;
    const faults = build(random, choices, nodes, { ...options, durationNs, failoverNs });
    return { faults, skipped: [] };
  };
}

/** These faults are timed for the default timeouts, so they must slow down with them to still cause failovers. */
function inDefaultTimeouts(build: typeof buildDefaultSchedule): Generator {
  return (random, choices, nodes, options) => {
    const { durationNs, intervalNs, failoverNs, regionScale, services } = options;
    const stretch = failoverNs === undefined ? regionScale : 1;
    const { faults, skipped } = build(random, choices, nodes, {
      ...options,
      durationNs: durationNs && durationNs / stretch,
      intervalNs: intervalNs && intervalNs / stretch,
      unknownSystem: services !== undefined,
    });
    return { faults: stretchFaults(faults, stretch), skipped };
  };
}
