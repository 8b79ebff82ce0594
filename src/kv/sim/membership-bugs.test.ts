/**
 * Every injectable bug of views, leases and rejoining must be detected, either by the property test within a bounded
 * number of seeds or, if it is too rare, by a dedicated script. The same schedule must pass without the bug.
 *
 * The test prints a table with the seed, the violation, and whether the history alone exposes the bug within the first
 * seeds.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { afterAll, describe, expect, test } from 'vitest';
import { MEMBERSHIP_BUGS } from '../protocols/hermes/membership-bugs.ts';
import {
  drawMembership,
  type MembershipLimits,
  RELIABLE,
  RELIABLE_OPTIONS,
} from './membership.case.ts';
import type { Scenario } from './scenario.case.ts';
import { type RunOptions, simulate } from './simulate.case.ts';

/** The scenario limits that let random search reach a bug. */
interface BugSearch extends MembershipLimits {
  readonly seeds: number;
  /** Whether the bug violates only liveness. */
  readonly stuck?: boolean;
}

const SMALL: MembershipLimits = { nodes: [3], keys: [1, 2], requests: [20, 60] };

const SEARCHES: Readonly<Record<string, BugSearch>> = {
  M3a: { ...SMALL, seeds: 100 },
  M3b: { ...SMALL, seeds: 200, troubles: ['stall', 'cut'] },
  M5: { ...SMALL, seeds: 300, troubles: ['leave'], stuck: true },
  M18: { ...SMALL, seeds: 200, troubles: ['crash'] },
  M19: { ...SMALL, seeds: 300, troubles: ['crash', 'cut'] },
  M21: { ...SMALL, seeds: 300 },
  M31: { ...SMALL, seeds: 100, troubles: ['stall', 'cut'] },
  M33: { ...SMALL, seeds: 400, troubles: ['stall', 'cut'] },
  M38: { ...SMALL, seeds: 200, troubles: ['leave', 'cut'] },
};

const directory = new URL('../protocols/hermes/scripts/', import.meta.url);
/** The blocks of all script files. */
const blocks = readdirSync(directory)
  .filter((file) => file.endsWith('.txt'))
  .flatMap((file) => readFileSync(new URL(file, directory), 'utf8').split(/\n{2,}/));

const FAST: RunOptions = { ...RELIABLE_OPTIONS, settle: false };
const LIVENESS_OPTIONS: RunOptions = { rejoins: true, maxSettleSteps: 50_000, checkEvery: 0 };

function search(bug: string, limits: BugSearch, options: RunOptions): Scenario | undefined {
  for (let seed = 1; seed <= limits.seeds; seed++) {
    const scenario = drawMembership(seed, { ...limits, bugs: [bug] });
    const { failure } = simulate(RELIABLE, scenario, options);
    if (failure && (failure.kind === 'progress') === (limits.stuck === true)) return scenario;
  }
  return undefined;
}

const rows: string[][] = [['bug', 'name', 'found by', 'broke', 'by history alone']];

afterAll(() => {
  const widths = rows[0]!.map((_, i) => Math.max(...rows.map((row) => row[i]!.length)));
  for (const row of rows) console.log(row.map((cell, i) => cell.padEnd(widths[i]!)).join('  '));
});

const searched = MEMBERSHIP_BUGS.filter(({ id }) => id in SEARCHES);
/** This bug is in the host's clock handling, so only real processes expose it (`kv/server/leases.cluster.test.ts`). */
const HOST_BUG = 'M34';
/** These bugs violate no invariant, and `liveness.test.ts` detects them. */
const LIVENESS_BUGS = ['M42', 'M43', 'M44', 'M47'];
/** `total-crashes.test.ts` detects these bugs. */
const DURABILITY_BUGS = ['M48', 'M49', 'M50', 'M51', 'M52', 'M53'];
const scripted = MEMBERSHIP_BUGS.filter(
  ({ id }) => !(id in SEARCHES) && ![HOST_BUG, ...LIVENESS_BUGS, ...DURABILITY_BUGS].includes(id),
);

describe.each(searched)('$id $name', ({ id, name }) => {
  const limits = SEARCHES[id] as BugSearch;
  const options = limits.stuck ? LIVENESS_OPTIONS : FAST;

  test(
    'is detected by random search, and its schedule passes without the bug',
    { timeout: 120_000 },
    () => {
      const scenario = search(name, limits, options);
      expect(scenario, `not found in ${limits.seeds} seeds`).toBeDefined();
      const { failure } = simulate(RELIABLE, scenario!, options);
      const withoutBug = { ...scenario!, world: { ...scenario!.world, bugs: [] } };
      expect(simulate(RELIABLE, withoutBug, options).failure).toBeUndefined();
      const few = { ...limits, seeds: Math.min(60, limits.seeds) };
      const alone = limits.stuck ? undefined : search(name, few, { ...FAST, checkEvery: 0 });
      const byHistory = alone === undefined ? '–' : `seed ${alone.seed}`;
      rows.push([id, name, `seed ${scenario!.seed}`, failure!.name, byHistory]);
    },
  );
});

describe.each(scripted)('$id $name', ({ id, name }) => {
  test('is reproduced by a script', () => {
    const block = blocks.find((text) => text.includes(` bug=${name}`));
    expect(block, `no script with bug=${name}`).toBeDefined();
    const broken = [...block!.matchAll(/^!! (\w+):/gm)].map(([, id]) => id);
    rows.push([id, name, 'script', broken.join(' ') || 'progress', '–']);
    // M40 violates no invariant; its reader just replays forever.
    expect(broken.length > 0 || id === 'M40').toBe(true);
  });
});
