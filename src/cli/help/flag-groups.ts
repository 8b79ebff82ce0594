/** Relates the groups of the table of options to the five parts of a test and to the topics of `hermes help`. */

export interface Part {
  readonly noun: string;
  readonly definition: string;
  /** The topic of `hermes help` that lists the choices. */
  readonly topic: string;
}

const SYSTEM: Part = { noun: 'system', definition: 'what is tested', topic: 'system' };
const RUNTIME: Part = { noun: 'runtime', definition: 'where its nodes run', topic: 'runtime' };
const WORKLOAD: Part = { noun: 'workload', definition: 'what the clients do', topic: 'workloads' };
const FAULTS: Part = { noun: 'faults', definition: 'what is injected meanwhile', topic: 'faults' };
const CHECK: Part = {
  noun: 'check',
  definition: 'what the history must satisfy',
  topic: 'checkers',
};

export const PARTS: readonly Part[] = [SYSTEM, RUNTIME, WORKLOAD, FAULTS, CHECK];

export interface FlagGroup {
  /** The heading in `--help-all`, and the `group` of the options. */
  readonly heading: string;
  /** The term of the glossary under which `hermes help` lists the flags. */
  readonly topic: string;
  readonly part?: Part;
}

/** The groups, in the order of `--help-all`. */
export const FLAG_GROUPS: readonly FlagGroup[] = [
  { heading: 'SYSTEM', topic: SYSTEM.topic, part: SYSTEM },
  { heading: 'YOUR CLUSTER', topic: 'compose', part: SYSTEM },
  { heading: 'TEST SUITE', topic: 'suite', part: WORKLOAD },
  { heading: 'KUBERNETES', topic: 'kubernetes', part: SYSTEM },
  { heading: 'RUNTIME', topic: RUNTIME.topic, part: RUNTIME },
  { heading: 'WORKLOAD', topic: WORKLOAD.topic, part: WORKLOAD },
  { heading: 'FAULT', topic: FAULTS.topic, part: FAULTS },
  { heading: 'CHECK', topic: CHECK.topic, part: CHECK },
  { heading: 'SEED', topic: 'seed' },
  { heading: 'BUILT-IN STORE', topic: 'protocols', part: SYSTEM },
  { heading: 'OUTPUT', topic: 'output' },
];

/** The topics that do not belong to a part, which the help names separately. */
export const OTHER_TOPICS: readonly string[] = FLAG_GROUPS.filter(
  ({ topic, part }) => topic !== part?.topic,
).map(({ topic }) => topic);
