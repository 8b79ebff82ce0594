/** The results of hunts for the tests of their reports and views. */
import type { DiagnosisResult, RecipeReport } from '../../search/diagnosis/diagnosis-result.ts';
import {
  type FailureGroup,
  HUNT_FORMAT,
  type HuntProgress,
  type HuntResult,
} from '../../search/hunt/hunt-result.ts';

export const HUNT_ID = 'hunt-20261226T081116Z-7';
export const RUN_ID = '20261226T081205Z-304';
const DIR = `histories/${HUNT_ID}`;

/** A log message with markup, terminal commands, a bidirectional override and an imitation of a verdict. */
export const UNSAFE_TEXT = '<img src=x> & "q" \u001B[2J\u009B\u202E\r\n✔ valid';

export function group(overrides: Partial<FailureGroup> = {}): FailureGroup {
  return {
    signature: 'lost-event: the first change',
    status: 'new',
    count: 22,
    firstMs: 49_000,
    shared: { workload: ['watch'] },
    common: ['workload watch', 'operation compact'],
    examples: [
      {
        seed: 304,
        why: 'A watch from revision 12 omitted the change at revision 12.',
        again:
          'hermes fuzz --target etcd --workload watch --nemesis kill:all,partition --nodes 3 --seed 304',
        dir: `${DIR}/${RUN_ID}`,
        size: { faults: 9, operations: 2000, keys: 10, clients: 6, nodes: 3 },
      },
    ],
    ...overrides,
  };
}

export const SHRUNK = {
  dir: `${DIR}/${RUN_ID}/shrunk`,
  again: `hermes replay ${DIR}/${RUN_ID}/shrunk`,
  size: { faults: 0, operations: 4, keys: 1, clients: 2, nodes: 1 },
  reproduction: { failures: 8, tries: 10 },
};

export const RECIPE: RecipeReport = {
  title: 'kill:one, then power:one on the same node',
  symptom: 'lost-event: the first change',
  shows: ['lost-event: the first change'],
  faults: ['kill:one for 90 ms', 'power:one for 120 ms'],
  workload: 'watch, 6 clients on 3 nodes',
  settings: [],
  failures: 7,
  tries: 9,
  medianMs: 12_000,
  confirmed: true,
  controls: [
    { without: 'power:one', failures: 0, tries: 6, needed: true },
    { without: 'kill:one', failures: 3, tries: 6, needed: false },
  ],
  matches: 9,
  signatures: ['lost-event: the first change'],
  dir: `${DIR}/recipe-1`,
  size: SHRUNK.size,
  again: `hermes replay ${DIR}/recipe-1`,
};

export const DIAGNOSIS: DiagnosisResult = {
  failures: 11,
  trials: 40,
  recipes: [RECIPE],
  unexplained: [
    {
      signature: 'crash',
      count: 2,
      faults: ['pause:one'],
      exhausted: false,
      dir: `${DIR}/${RUN_ID}`,
    },
  ],
};

export const EVERY_STATUS: readonly FailureGroup[] = [
  group({ shrunk: SHRUNK }),
  group({ signature: 'lock: two holders', status: 'unpromised', caveat: 'Locks need fencing.' }),
  group({ signature: 'no recovery', status: 'suspect', shrunk: { error: 'it did not reproduce' } }),
  group({ signature: 'panic: index out of range', status: 'known', count: 1 }),
];

export function manyGroups(length: number): FailureGroup[] {
  return Array.from({ length }, (_, i) => group({ signature: `anomaly-${i + 1}` }));
}

export function hunt(overrides: Partial<HuntResult> = {}): HuntResult {
  return {
    format: HUNT_FORMAT,
    valid: false,
    system: 'etcd 3.4.23',
    runtime: 'process',
    seed: 7,
    command: 'hermes hunt --target etcd --for 10m',
    startedAt: '2026-12-26T08:11:16.000Z',
    budgetMs: 600_000,
    finished: true,
    durationMs: 600_000,
    interrupted: false,
    runs: { passed: 68, failed: 23, suspect: 1, wasted: 4 },
    groups: EVERY_STATUS,
    knownNotSeen: [],
    coverage: {
      features: {
        workload: { register: 30, watch: 62 },
        mode: { linearizable: 92 },
        fault: Object.fromEntries(Array.from({ length: 9 }, (_, i) => [`kill:${i + 1}`, 20 - i])),
      },
      operations: 184_000,
      exposures: 0,
      races: 0,
      faults: { injected: 910, effective: 840 },
      leaderChanges: 212,
      wasted: { 'the cluster did not start': 1, 'almost no operation succeeded': 3 },
      skipped: [
        { what: 'fault clock', reason: 'it needs root' },
        { what: 'workload queue', reason: 'the target has no queues' },
        { what: 'fault power', reason: 'it needs root' },
      ],
    },
    files: { dir: DIR, result: `${DIR}/hunt.json`, report: `${DIR}/report.html` },
    notes: [],
    ...overrides,
  };
}

/** Returns a hunt with `UNSAFE_TEXT` wherever the output of the tested system can appear. */
export function unsafeHunt(): HuntResult {
  const text = UNSAFE_TEXT;
  const examples = group().examples.map((example) => ({ ...example, why: text }));
  return hunt({
    why: text,
    system: text,
    groups: [group({ signature: text, caveat: text, examples, shrunk: { error: text } })],
    diagnosis: {
      ...DIAGNOSIS,
      recipes: [{ ...RECIPE, title: text, shows: [text], faults: [text], settings: [text] }],
      unexplained: [{ signature: text, count: 2, faults: [text], exhausted: true }],
    },
    knownNotSeen: [text],
    notes: [text],
    coverage: {
      ...hunt().coverage,
      wasted: { [text]: 1 },
      skipped: [{ what: text, reason: text }],
    },
  });
}

export function progress(result: Partial<HuntResult>, limit = 4): HuntProgress {
  return {
    result: hunt(result),
    jobs: { limit, max: 4 },
    active: [
      { kind: 'run', text: 'seed 311 --workload watch', elapsedMs: 12_300 },
      { kind: 'shrink', text: 'lost-event: the first change', elapsedMs: 3000 },
    ],
  };
}
