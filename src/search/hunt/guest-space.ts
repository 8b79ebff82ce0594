/** Narrows the search of an exact hunt, in which every choice of server settings needs its own snapshot. */
import { given } from '../../base/given.ts';
import type { Random } from '../../base/random.ts';
import type { ServerSetting } from '../../runner/plan/subject.ts';
import type { SearchSpace } from './draw-request.ts';

/** Leaves one cluster size and three choices of settings: the defaults, the most extreme values, and a random half. */
export function limitToGuests(space: SearchSpace, source: Random): SearchSpace {
  const serverSettings = Object.values(space.knobs);
  const choices = [
    serverSettings.flatMap((values) => values.slice(0, 1)),
    serverSettings.filter(() => source.chance(1, 2)).map((values) => source.pick(values)),
  ].filter((choice) => choice.length > 0);
  return {
    ...space,
    // Concurrent workloads would compete for the guest's only processor.
    isolatesRuns: false,
    nodeCounts: space.nodeCounts.slice(0, 1),
    knobs: choices.length === 0 ? {} : { settings: choices.map(combine) },
  };
}

function combine(settings: readonly ServerSetting[]): ServerSetting {
  return {
    args: settings.flatMap(({ args = [] }) => args),
    options: settings.flatMap(({ options = [] }) => options),
    ...given({ failoverMs: settings.find((each) => each.failoverMs !== undefined)?.failoverMs }),
  };
}
