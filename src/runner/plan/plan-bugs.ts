/** Plans the bugs of `--bug`, and the settings that they need in order to appear. */
import { UserError } from '../../base/user-error.ts';
import type { InjectableBug, Subject } from './subject.ts';
import { formatFlags, type PlanRequest } from './plan-request.ts';

/** Resolves bugs by name or number, in the given order. */
export function planBugs(names: readonly string[], subject: Subject): readonly InjectableBug[] {
  return names.map((name) => {
    if (subject.findBug !== undefined) return subject.findBug(name);
    throw new UserError(
      '--bug injects bugs only into the built-in store.',
      'Remove either --bug or --target.',
    );
  });
}

/** Tells the user that the run is not a plain one, because the injected bugs have chosen some of its settings. */
export function warnOfBugFlags(request: PlanRequest, subject: Subject): string[] {
  const bugs = planBugs(request.bugs ?? [], subject);
  const needs = bugs.flatMap(({ run }) => run ?? []);
  const settings = {
    ...withBugDefaults(request, bugs),
    workload: needs.find(({ workload }) => workload !== undefined)?.workload,
  };
  const added = Object.entries(settings).filter(
    ([field]) => Reflect.get(request, field) === undefined,
  );
  const flags = formatFlags(Object.fromEntries(added), {}).join(' ');
  return flags === '' ? [] : [`--bug adds the flags that expose the bug: ${flags}`];
}

/** Fills unset fields of the request with the settings that the injected bugs need. */
export function withBugDefaults(request: PlanRequest, bugs: readonly InjectableBug[]): PlanRequest {
  const needs = bugs.flatMap(({ run }) => (run === undefined ? [] : [run]));
  type Need = (typeof needs)[number];
  const first = <K extends keyof Need>(name: K): Need[K] | undefined =>
    needs.find((run) => run[name] !== undefined)?.[name];
  const mix = needs.find(
    (run) => run.mix !== undefined && run.workload === needs[0]?.workload,
  )?.mix;
  const faults = needs.flatMap(({ nemesis }) => nemesis ?? []);
  const named = faults.length > 1 ? faults.filter((text) => text !== 'none') : faults;
  return {
    ...request,
    nemesis: request.nemesis ?? (faults.length > 0 ? named : undefined),
    nodes: request.nodes ?? first('nodes'),
    keys: request.keys ?? first('keys'),
    opsPerKey: request.opsPerKey ?? first('opsPerKey'),
    concurrency: request.concurrency ?? first('concurrency'),
    ops: request.ops ?? first('ops'),
    timeLimitS: request.timeLimitS ?? first('timeLimitS'),
    timeScale: request.timeScale ?? first('timeScale'),
    mix: request.mix ?? (request.workload === undefined ? mix : undefined),
  };
}
