/**
 * Checks the inexpensive rows of docs/store/bugs.md: bugs that a small exploration or a few simulated runs must
 * detect. The same exploration must find nothing when the bug is not injected.
 */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { selectVariants } from '../../base/cases.case.ts';
import { parseConfiguration } from '../explore/configurations.ts';
import { explore } from '../explore/explore.ts';
import { abd } from '../protocols/abd/abd.ts';
import type { BugInfo } from '../protocols/bug-info.ts';
import { hermesModel } from '../protocols/hermes/model.ts';
import { hermes } from '../protocols/hermes/hermes.ts';
import { RAFT_BUGS } from '../protocols/raft/bugs.ts';
import type { DetectionResults } from './detect-bug.ts';
import { findBugExamples } from './bug-examples.ts';
import { listBugs } from './bug-list.ts';
import {
  type Detection,
  type Detections,
  DETECTION_METHODS,
  detectByExploration,
  detectBySimulation,
} from './detect-bug.ts';

const { bugs: hunted } = JSON.parse(
  readFileSync(new URL('../../../docs/bugs.json', import.meta.url), 'utf8'),
) as DetectionResults;

function getDetection(id: string, world: keyof Detections): Detection | undefined {
  const found = hunted[id]?.[world];
  return found !== undefined && 'effort' in found ? found : undefined;
}

const CHEAP_STATES = 25_000;
const CHEAP_SEEDS = 2;
const { bugs } = hermes;

test('every bug is detected by at least one method, by a dedicated script or by the liveness test', async () => {
  const examples = await findBugExamples(listBugs());
  const liveness = readFileSync(new URL('../sim/liveness.test.ts', import.meta.url), 'utf8');
  for (const { id } of bugs.filter(({ name }) => !liveness.includes(`['${name}'`))) {
    const found = DETECTION_METHODS.filter((world) => getDetection(id, world) !== undefined);
    expect([...found, ...(examples[id] ?? [])], id).not.toEqual([]);
  }
});

const explored = bugs.filter(
  ({ id }) => (getDetection(id, 'explore')?.effort ?? Infinity) < CHEAP_STATES,
);

describe.each(explored)('$id $name', (bug) => {
  const before = getDetection(bug.id, 'explore') as Detection;

  test('is detected by model checking, as the table states', { timeout: 60_000 }, async () => {
    const found = await detectByExploration(bug, { states: CHEAP_STATES });
    expect(found?.broke).toBe(before.broke);
  });

  test('causes no violation when it is not injected', { timeout: 60_000 }, async () => {
    const bounds = parseConfiguration(bug.explore as string, hermes)!;
    const options = { ...bounds.options, ...bug.options };
    const limits = { states: Math.min(before.effort, 1000) };
    expect((await explore(hermesModel({ ...bounds, options }), { limits })).valid).not.toBe(false);
  });
});

/** The seed that exposes a bug changes whenever the use of the PRNG changes, so a few extra seeds are tried. */
const simulated = bugs.filter(
  ({ id }) => (getDetection(id, 'sim')?.effort ?? Infinity) <= CHEAP_SEEDS,
);

test.each(simulated)('$id $name is detected in simulation', { timeout: 90_000 }, async (bug) => {
  const limits = { seeds: 10 * CHEAP_SEEDS, seconds: 80, invariants: true };
  expect(await detectBySimulation(bug, limits)).toHaveProperty('effort');
});

test('a log that is not synced at recovery is detected in simulation, by the clients alone', async () => {
  const bug = abd.bugs.find(({ name }) => name === 'unsynced-log') as BugInfo;
  const limits = { seeds: 200, seconds: 80, invariants: false };
  expect(await detectBySimulation(bug, limits)).toMatchObject({ broke: 'nonlinearizable' });
});

test.each(
  selectVariants(
    RAFT_BUGS.filter(({ needsMoves, options }) => needsMoves || options !== undefined),
  ),
)(
  '$id $name is detected with its own flags, by the clients alone',
  { timeout: 150_000 },
  async (bug) => {
    const limits = { seeds: 30, seconds: 140, invariants: false };
    expect(await detectBySimulation(bug, limits)).toMatchObject({ broke: 'nonlinearizable' });
  },
);
