/** Lists what a target declares, and finds the declarations that the runs of a hunt have not tested. */
import { joinList } from '../../base/format.ts';
import { formatServerSetting } from '../../runner/plan/plan-server-settings.ts';
import type { SearchSpace } from './draw-request.ts';
import { listLoads, selectWorkloads } from './loads.ts';
import type { Coverage, Declaration } from './hunt-result.ts';

/** Leaves out what the user's flags rule out, because a longer hunt would not test that either. */
export function listDeclarations(space: SearchSpace): Declaration[] {
  const workloads = listLoads(space).flatMap((load) => selectWorkloads(load, space));
  const modes = workloads.flatMap((each) => each.modes.flatMap(({ name }) => name ?? []));
  const names = [...new Set(workloads.map(({ name }) => name))];
  return [
    ...listServerSettings(space),
    ...listFaults(space),
    ...listAlternatives('mode', [...new Set(modes)]),
    ...listAlternatives('workload', names),
  ];
}

/** A run is too short to reach a mild value, so only the most extreme one counts. */
function listServerSettings({ knobs }: SearchSpace): Declaration[] {
  return Object.entries(knobs).flatMap(([name, [extreme = {}]]): Declaration[] => {
    const setting = formatServerSetting(extreme);
    return setting === '' ? [] : [{ category: 'knob', name, feature: ['knob', setting] }];
  });
}

/** Returns the faults that test the target's members, its durability and its maintenance operations. */
function listFaults(space: SearchSpace): Declaration[] {
  const { fixed, workloads, steps, maintenance = [] } = space;
  if (fixed.nemesis !== undefined) return [];
  const modes = workloads.flatMap((each) => each.modes).filter(({ faults }) => faults.length > 0);
  const kinds = [
    ...(modes.some(({ faults }) => faults.includes('member')) ? ['member'] : []),
    ...(steps && modes.some(({ faults }) => faults.includes('power')) ? ['power'] : []),
  ];
  return [
    ...kinds.map((name): Declaration => ({ category: 'fault', name, feature: ['fault', name] })),
    ...(modes.length > 0 ? maintenance : []).map((name): Declaration => {
      return { category: 'maintenance operation', name, feature: ['trigger', name] };
    }),
  ];
}

/** Every run tests the only choice, whose name in a plan may differ from the flag that selects it. */
function listAlternatives(kind: 'mode' | 'workload', names: readonly string[]): Declaration[] {
  if (names.length < 2) return [];
  return names.map((name) => ({ category: kind, name, feature: [kind, name] }));
}

/** Returns one phrase for each category, such as `the server settings snapshots and compaction`. */
export function describeUntested({ declared = [], features }: Coverage): string[] {
  const isTested = ({ feature: [kind, name] }: Declaration): boolean =>
    Object.keys(features[kind] ?? {}).some(
      (each) => each === name || (kind === 'fault' && each.startsWith(`${name}:`)),
    );
  const untested = declared.filter((each) => !isTested(each));
  return [...Map.groupBy(untested, ({ category }) => category)].map(([category, same]) => {
    const names = joinList(same.map(({ name }) => name));
    // Stored hunts have the category `knob`.
    const noun = category === 'knob' ? 'server setting' : category;
    return `the ${noun}${same.length === 1 ? '' : 's'} ${names}`;
  });
}
