/** The bugs that the menu offers, each with a seed that shows it. The others need faults at particular moments. */

interface BugScene {
  readonly seed: number;
  /** The step at which the violation occurs. */
  readonly wrong: number;
}

export const BUG_SCENE_NODES = 3;

/** The keys are the names of the protocols and of their bugs. */
export const BUG_SCENES: Readonly<Record<string, Readonly<Record<string, BugScene>>>> = {
  hermes: {
    'commit-before-all-acks': { seed: 3, wrong: 7 },
    'read-while-invalid': { seed: 5, wrong: 91 },
    'ack-stale-rmw': { seed: 6, wrong: 70 },
    'write-plus-one': { seed: 1, wrong: 63 },
    'rmw-from-invalid': { seed: 6, wrong: 42 },
    'no-tie-break': { seed: 7, wrong: 28 },
    'val-any-timestamp': { seed: 8, wrong: 32 },
    'complete-on-higher-inv': { seed: 24, wrong: 4 },
    'o3-one-ack-too-few': { seed: 7, wrong: 26 },
    'o3-validates-rmw': { seed: 6, wrong: 30 },
  },
  abd: {
    'no-writer': { seed: 3, wrong: 63 },
    'one-too-few': { seed: 5, wrong: 7 },
    'take-any': { seed: 10, wrong: 49 },
  },
  craq: {
    'read-dirty': { seed: 12, wrong: 5 },
    'read-clean-while-dirty': { seed: 1, wrong: 97 },
    'forward-again': { seed: 14, wrong: 96 },
  },
  epaxos: {
    'committed-deps-only': { seed: 2, wrong: 11 },
    'execute-at-commit': { seed: 1, wrong: 79 },
  },
  gryff: {
    'rmw-as-write': { seed: 25, wrong: 65 },
    'ignore-base': { seed: 1, wrong: 23 },
    'ignore-previous': { seed: 2, wrong: 36 },
    'respond-at-execution': { seed: 18, wrong: 25 },
  },
  wpaxos: {
    'one-zone-too-few': { seed: 36, wrong: 43 },
    'partial-zone': { seed: 32, wrong: 25 },
    'forward-applied-twice': { seed: 32, wrong: 23 },
  },
};
