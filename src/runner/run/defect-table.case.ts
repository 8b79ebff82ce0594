/** Crosses the defects of a real store with the circumstances that might hide them. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect } from 'vitest';
import { TEST_SEED } from '../../base/cases.case.ts';
import { random } from '../../base/random.ts';
import { testDirectory } from '../../history/directory.case.ts';
import type { Results } from './results.ts';
import { DEFECTS, KNOWN_CRASH } from './switched-store.case.ts';

const dir = testDirectory();
const known = join(dir, 'known.txt');
writeFileSync(known, KNOWN_CRASH);

/** The command gets a /dev without `fuse`, in a mount namespace of its own. */
export const WITHOUT_FUSE = [
  'unshare',
  '--mount',
  ...(process.getuid?.() === 0 ? [] : ['--map-root-user']),
  'sh',
  '-ec',
  `mkdir -p "$0"; mount -t tmpfs none "$0"
   for name in null zero random urandom; do touch "$0/$name"; mount --bind /dev/$name "$0/$name"; done
   ln -s /proc/self/fd "$0/fd"; mount --move "$0" /dev; exec "$@"`,
  join(dir, 'dev'),
];

interface Circumstance {
  readonly flags?: readonly string[];
  readonly prefix?: readonly string[];
  /** The run gets SIGINT at this line of its progress. */
  readonly interruptsAt?: RegExp;
  /** If the circumstance prevents a part of the test, a pass must give this reason. */
  readonly weakness?: RegExp;
}

const CIRCUMSTANCES: Readonly<Record<string, Circumstance>> = {
  'no obstacle': {},
  'no FUSE': { prefix: WITHOUT_FUSE, weakness: /no power loss could be injected \(.*fuse/ },
  'no namespaces': { flags: ['--runtime', 'process'], weakness: /no partition could be injected/ },
  'one node': { flags: ['--nodes', '1'] },
  'a short time limit': { flags: ['--time-limit', '5'], weakness: /power.* never took effect/ },
  'another known failure': { flags: ['--arg', 'known-crash', '--known', known] },
  'an interruption': { interruptsAt: /^ +(?:9|\d\d)\.\d s /m, weakness: /was interrupted/ },
};

const CELLS = [...DEFECTS, 'no-defect']
  .flatMap((defect) => Object.keys(CIRCUMSTANCES).map((name) => [defect, name] as const))
  // A single node has no failover that could be missing.
  .filter(([defect, name]) => defect !== 'never-fails-over' || name !== 'one node');

/** The whole table would take too long for one test file. */
export const HALVES = [0, 1].map((half) =>
  random(TEST_SEED)
    .shuffle(CELLS)
    .filter((_, i) => i % 2 === half),
);

export async function fuzzStore(defect: string, circumstance: Circumstance) {
  const { flags = [], prefix = [], interruptsAt } = circumstance;
  const [command = '', ...args] = [
    ...prefix,
    process.execPath,
    ...'bin/run.js fuzz --target src/runner/run/switched-store.case.ts'.split(' '),
    ...`--arg ${defect} --max-outage 10 --stop-on-violation --seed 1`.split(' '),
    // This defect makes the run wait for every one of its limits.
    ...(defect === 'stays-down' ? ['--time-scale', '0.2'] : []),
    ...flags,
  ];
  const store = join(dir, 'histories');
  const env = { CI: '1', HERMES_STATE: join(dir, 'state') };
  const child = execa(command, [...args, '--store', store], { env, reject: false });
  let hasSignalled = false;
  child.stderr.on('data', (text: Buffer) => {
    if (interruptsAt?.test(String(text)) && !hasSignalled) hasSignalled = child.kill('SIGINT');
  });
  const { exitCode, stdout, stderr } = await child;
  expect([0, 1, 2], stderr).toContain(exitCode);
  const results = JSON.parse(readFileSync(join(store, 'latest/results.json'), 'utf8')) as Results;
  const {
    weakReason = results.remainder && 'weakReason' in results.remainder
      ? results.remainder.weakReason
      : '',
  } = results;
  return { exitCode, weakReason, stdout };
}

export async function expectVerdict(defect: string, name: string): Promise<void> {
  const circumstance = CIRCUMSTANCES[name] as Circumstance;
  const { exitCode, weakReason, stdout } = await fuzzStore(defect, circumstance);
  const { weakness } = circumstance;
  if (defect === 'no-defect') expect(exitCode, stdout).toBe(0);
  else if (weakness === undefined) expect(exitCode, stdout).not.toBe(0);
  if (exitCode === 0) expect(weakReason, stdout).toMatch(weakness ?? /^$/);
}
