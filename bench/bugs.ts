/**
 * Measures how quickly each injectable bug is detected in every environment that can expose it. `npm run bugs` writes
 * `docs/bugs.json` and generates the tables of `docs/store/bugs.md` from it.
 *
 *   --worlds explore,sim,clients,real   environments to search                 (default all)
 *   --only M1,abort-at-once             only these bugs
 *   --states N                          maximum states to explore              (default 3 million)
 *   --seeds N                           maximum simulated seeds per bug        (default 2000)
 *   --runs N                            maximum runs on real replicas          (default 3)
 *   --seconds S                         time limit per bug and environment     (default 30)
 *   --minutes M                         overall time limit                     (default 60)
 *
 * Bugs that are skipped keep their previous results, and each row is written as soon as it is known. A full run takes
 * about 40 minutes on two idle cores, mostly in searches that find nothing and reach their limit.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { arch, cpus, platform, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import type { BugInfo } from '../src/kv/protocols/bug-info.ts';
import { loadProtocol, PROTOCOL_NAMES } from '../src/kv/protocols/protocols.ts';
import { findBugExamples } from '../src/kv/bugs/bug-examples.ts';
import { listBugs } from '../src/kv/bugs/bug-list.ts';
import { renderBugTable } from '../scripts/docs/bugs-page.ts';
import type { DetectionResults } from '../src/kv/bugs/detect-bug.ts';
import { fuzzRun } from '../src/runner/fuzz-run.ts';
import {
  type Detections,
  type DetectionMethod,
  DETECTION_METHODS,
  detectByExploration,
  detectBySimulation,
} from '../src/kv/bugs/detect-bug.ts';
import { prepareTest } from '../src/extensions/extensions.ts';

const RESULTS_FILE = new URL('../docs/bugs.json', import.meta.url);
const PAGE = new URL('../docs/store/bugs.md', import.meta.url);

const { values: flags } = parseArgs({
  options: {
    worlds: { type: 'string', default: DETECTION_METHODS.join(',') },
    only: { type: 'string' },
    states: { type: 'string', default: '3000000' },
    seeds: { type: 'string', default: '2000' },
    runs: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '30' },
    minutes: { type: 'string', default: '60' },
  },
});

type BugSearch = (bug: BugInfo) => Promise<Detections[DetectionMethod]>;

const SEARCHES: Readonly<Record<DetectionMethod, BugSearch>> = {
  explore: (bug) => detectByExploration(bug, { states: Number(flags.states) }),
  sim: (bug) => searchSimulated(bug, true),
  clients: (bug) => searchSimulated(bug, false),
  real: searchReal,
};

async function searchSimulated(
  bug: BugInfo,
  invariants: boolean,
): Promise<Detections[DetectionMethod]> {
  if (bug.sim?.cannot !== undefined) return undefined;
  const limits = { seeds: Number(flags.seeds), seconds: Number(flags.seconds) };
  return detectBySimulation(bug, { ...limits, invariants });
}

/**
 * Searches for a bug on real replica processes, with a private state directory that keeps the user's clusters
 * untouched.
 */
async function searchReal({ name }: BugInfo): Promise<Detections[DetectionMethod]> {
  const scratch = await mkdtemp(join(tmpdir(), 'hermes-bugs-'));
  process.env['HERMES_STATE'] = join(scratch, 'state');
  const start = performance.now();
  const elapsedSeconds = (): number => (performance.now() - start) / 1000;
  const neverAborted = new AbortController().signal;
  try {
    const setup = await prepareTest({ runtime: 'process', bugs: [name] });
    for (let seed = 1; seed <= Number(flags.runs); seed++) {
      if (elapsedSeconds() > Number(flags.seconds))
        return { tried: seed - 1, seconds: elapsedSeconds() };
      const { results } = await fuzzRun(
        setup,
        seed,
        {
          store: scratch,
          keep: 'never',
          allowMissingFaults: true,
          check: { timeLimitS: 120, memoryMb: undefined },
          interrupt: neverAborted,
          abort: AbortSignal.timeout(180_000),
        },
        {},
      );
      const anomalyType = results.anomalies[0]?.type ?? 'invalid';
      if (results.valid === false)
        return { effort: seed, seconds: elapsedSeconds(), broke: anomalyType };
    }
    return { tried: Number(flags.runs), seconds: elapsedSeconds() };
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

const bugFilters = flags.only?.toLowerCase().split(',');
const selected = PROTOCOL_NAMES.flatMap((name) => loadProtocol(name)?.bugs ?? []).filter(
  ({ name, id }) =>
    bugFilters?.some((filter) => filter === name || filter === id.toLowerCase()) ?? true,
);
const methods = flags.worlds.split(',') as DetectionMethod[];
const before = JSON.parse(readFileSync(RESULTS_FILE, 'utf8')) as DetectionResults;
const bugs: Record<string, Detections> = { ...before.bugs };
const machine = `${platform()} ${arch()}, ${cpus().length} cores, Node ${process.versions.node}`;

const isOutOfTime = (): boolean => performance.now() > Number(flags.minutes) * 60_000;

for (const bug of selected)
  for (const method of methods) {
    if (isOutOfTime()) break;
    const detection = await SEARCHES[method](bug).catch((error: unknown) => {
      console.log(`${bug.id} ${method}: ${String(error)}`);
      return undefined;
    });
    if (detection === undefined) continue;
    bugs[bug.id] = { ...bugs[bug.id], [method]: detection };
    console.log(`${bug.id.padEnd(5)} ${method.padEnd(8)} ${JSON.stringify(detection)}`);
    const results: DetectionResults = { machine, bugs };
    writeFileSync(RESULTS_FILE, `${JSON.stringify(results, null, 2)}\n`);
    const listedBugs = listBugs();
    writeFileSync(PAGE, renderBugTable(listedBugs, results, await findBugExamples(listedBugs)));
  }
if (isOutOfTime())
  console.log(
    `Reached the ${flags.minutes}-minute limit; the remaining bugs keep their previous results.`,
  );
