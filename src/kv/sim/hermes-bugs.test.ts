/**
 * The property test must detect every injectable Hermes bug within a bounded number of seeds, and each failure must
 * shrink to a few steps that pass without the bug.
 *
 * With `HERMES_WRITE_STEPS=1`, the test searches for shorter schedules and writes them to `found/`. It also prints a
 * table with the seed, the failure, the number of steps, the length of the shortest violation known from exhaustive
 * search (which counts sending, acknowledging and completing separately and omits reads), and whether the history alone
 * exposes the bug.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { afterAll, describe, expect, test } from 'vitest';
import type { BugInfo } from '../protocols/bug-info.ts';
import type { Protocol } from '../protocols/protocol.ts';
import {
  FIXED,
  OPTIONS,
  SCRIPTED,
  SCRIPTED_OPTIONS,
  shrinkScenario,
  hermesScenario,
} from './hermes.case.ts';
import { replay } from './replay.ts';
import type { Scenario, ScenarioLimits } from './scenario.case.ts';
import { formatAnnotatedRun } from './run-text.ts';
import type { ShrunkRun } from './shrink.ts';
import { toReplayOptions, type RunOptions, simulate } from './simulate.case.ts';

const IS_WRITING = process.env['HERMES_WRITE_STEPS'] === '1';

const MAX_SEEDS = 2000;
/** The seed limit for liveness bugs, some of which are rare. */
const MAX_SEEDS_LIVENESS = 6000;
/** The number of seeds within which the history alone must expose a bug for the table to say so. */
const HISTORY_SEEDS = 500;

/** The number of failing runs to shrink. The shortest result is reported. */
const TO_SHRINK = IS_WRITING ? 4 : 1;
/** The number of seeds after the first failure in which to look for more. */
const EXTRA_SEEDS = 100;
const MAX_STEPS = 40;

/** The lengths of the shortest known violations, from the protocol's bug table. */
const SHORTEST: Readonly<Record<string, string>> = {
  M1: '4',
  M2: '2',
  M4: '12',
  M6: '13',
  M7: '12',
  M8: '8',
  M9: '12',
  M10: '9',
  M11: '11',
  M12: '8',
  M13: '7',
  M14: '7–9',
  M15: '13',
  M16: '8',
  M17: '7',
  M23: '3',
  M25: '9',
  M26: '3',
  M27: '6',
};

/** The bugs that appear only when nodes are removed. */
const NEEDS_VIEWS = new Set(['M4', 'M6', 'M10', 'M24', 'M35', 'M36', 'M37']);
/** The bugs that violate only liveness. */
const LIVENESS_BUGS = new Set(['M35', 'M36', 'M37']);
/** The protocol options that a bug needs in order to be reachable. */
const NEEDED_OPTIONS: Readonly<Record<string, Record<string, boolean | number>>> = {
  M35: { x1: true, x3: true, o3: true },
  M36: { x1: true, x3: true, eagerReplays: 0 },
};

/** The search parameters for a bug. Runs are short because few operations suffice and short runs are fast. */
interface BugSearch {
  readonly protocol: Protocol;
  readonly options: RunOptions;
  readonly limits: ScenarioLimits;
}

function searchFor(bug: BugInfo): BugSearch {
  const views = NEEDS_VIEWS.has(bug.id);
  const stuck = LIVENESS_BUGS.has(bug.id);
  return {
    protocol: views ? SCRIPTED : FIXED,
    options: {
      ...(views ? SCRIPTED_OPTIONS : OPTIONS),
      ...(stuck && { maxSettleSteps: 3000, checkEvery: 0 }),
    },
    limits: {
      nodes: stuck ? [3, 4] : views ? [3, 3, 4, 5] : [2, 3, 3, 5],
      requests: [6, 30],
      keys: [1, 2],
      ...(stuck && { kinds: ['register'] }),
      bugs: [bug.name],
      deadlines: false,
      views,
      options: { ...bug.options, ...NEEDED_OPTIONS[bug.id] },
    },
  };
}

/** Returns up to `count` scenarios that fail in the way expected for this bug. */
function find(
  bug: BugInfo,
  search: BugSearch,
  count: number,
  seeds: number,
  options: RunOptions,
): Scenario[] {
  const found: Scenario[] = [];
  let last = seeds;
  for (let seed = 1; seed <= last && found.length < count; seed++) {
    const scenario = hermesScenario(seed, search.limits);
    const { failure } = simulate(search.protocol, scenario, options);
    if (!failure || (failure.kind === 'progress') !== LIVENESS_BUGS.has(bug.id)) continue;
    found.push(scenario);
    last = Math.min(seeds, scenario.seed + EXTRA_SEEDS);
  }
  return found;
}

const rows: string[][] = [];

afterAll(() => {
  if (!IS_WRITING) return;
  const head = ['bug', 'name', 'seed', 'by history alone', 'broke', 'steps', 'shortest known'];
  const table = [head, ...rows];
  const widths = head.map((_, i) => Math.max(...table.map((row) => (row[i] as string).length)));
  for (const row of table)
    console.log(row.map((cell, i) => cell.padEnd(widths[i] as number)).join('  '));
});

function write(bug: BugInfo, search: BugSearch, small: ShrunkRun): void {
  const directory = new URL('found/', import.meta.url);
  mkdirSync(directory, { recursive: true });
  const settle = small.failure.kind === 'progress';
  const options = toReplayOptions({ ...search.options, settle });
  const text = formatAnnotatedRun(search.protocol, small.config, small.steps, options);
  writeFileSync(new URL(`${bug.id}-${bug.name}.txt`, directory), text);
}

/**
 * This bug is too rare for random search: it needs two members that are unaware of their removal, and a write at one of
 * them. The explorer detects it (`kv/bugs/detect-bug.ts`), and trace G8 reproduces it.
 */
const TOO_RARE = 'M24';

describe.each(FIXED.bugs.filter(({ id }) => id !== TOO_RARE))('$id $name', (bug) => {
  test(
    'is detected and shrinks to a schedule that fails only with the bug',
    { timeout: 120_000 },
    () => {
      const search = searchFor(bug);
      const { protocol, options } = search;
      const stuck = LIVENESS_BUGS.has(bug.id);
      const maxSeeds = stuck ? MAX_SEEDS_LIVENESS : MAX_SEEDS;
      const maxTries = stuck ? 500 : 4000;
      const shrinkBest = (count: number): ShrunkRun => {
        const found = find(bug, search, count, maxSeeds, options);
        expect(found.length, `not found in ${maxSeeds} seeds`).toBeGreaterThan(0);
        firstSeed = found[0]?.seed;
        return found
          .map((scenario) =>
            shrinkScenario(protocol, scenario, { ...options, mustPassWithoutBugs: true, maxTries }),
          )
          .toSorted((a, b) => a.steps.length - b.steps.length)[0] as ShrunkRun;
      };
      let firstSeed: number | undefined;
      let small = shrinkBest(stuck ? 1 : TO_SHRINK);
      // Shrinking may end in a local minimum, which other failing runs do not share.
      if (small.steps.length > MAX_STEPS) small = shrinkBest(3);
      const { kind, name } = small.failure;
      if (IS_WRITING) {
        const [byHistory] = find(bug, search, 1, HISTORY_SEEDS, { ...options, checkEvery: 0 });
        rows.push([
          bug.id,
          bug.name,
          String(firstSeed),
          byHistory ? `seed ${byHistory.seed}` : '–',
          name,
          String(small.steps.length),
          SHORTEST[bug.id] ?? '–',
        ]);
        write(bug, search, small);
      }
      const replayed = toReplayOptions({ ...options, settle: kind === 'progress' });
      const { failure } = replay(protocol, small.config, small.steps, replayed);
      expect(failure).toMatchObject({ kind, name });
      const real = replay(protocol, { ...small.config, bugs: [] }, small.steps, replayed);
      expect(real.failure).toBeUndefined();
      expect(small.steps.length).toBeLessThanOrEqual(MAX_STEPS);
    },
  );
});
