/**
 * Measures how often `faults near` names a fault that a failure needs. Each injectable bug gets simulated default runs, and
 * the faults of each invalid one are shrunk until none can be removed without losing the anomaly that the summary shows
 * first. The standing faults, which last throughout a run, count neither as needed nor as named.
 *
 *   --cache DIRECTORY   keeps the runs and their needed faults, so that another ranking is measured without shrinking
 *   --seeds 1..3        the seeds of each bug                                            (default 1)
 *   --for SECONDS       stops adding runs to the cache after this time                   (default: no limit)
 *   --verbose           prints the needed faults and the summary of each miss
 *
 * It exits with 1 if fewer than four fifths of the runs name a needed fault.
 */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { reductions } from '../src/base/reductions.ts';
import { evidenceOf } from '../src/checkers/analyze/verdict-document.ts';
import { checkHistory } from '../src/checkers/check.ts';
import type { Anomaly } from '../src/checkers/verdict.ts';
import type { History } from '../src/history/event.ts';
import { listFaultIntervals } from '../src/history/fault-intervals.ts';
import { type BlindBug, listBlindBugs, planBlind } from '../src/kv/bugs/blind-run.case.ts';
import { simulatePlan } from '../src/kv/simulate/simulate-plan.ts';
import { verdictText } from '../src/report/verdict-text.ts';
import { until, withoutFaults, withRecordedFaults } from '../src/search/shrink/shrink-plan.ts';
import { type ExplicitPlan, makeExplicit } from '../src/search/trials/explicit-plan.ts';

/** A run that has passed has no history, and one whose failure did not recur has no needed faults. */
interface CachedRun {
  readonly history?: History;
  readonly needed?: readonly number[];
}

/** Removing a fault changes the random choices of the simulator, so each candidate runs with several seeds. */
const VARIANTS = 3;
const FIRST_VARIANTS = 10;
const TARGET_SHARE = 0.8;

const { values } = parseArgs({
  options: {
    cache: { type: 'string' },
    seeds: { type: 'string', default: '1' },
    for: { type: 'string', default: 'Infinity' },
    verbose: { type: 'boolean', default: false },
  },
});
const [first = 1, last = first] = values.seeds.split('..').map(Number);
const cache = values.cache ?? mkdtempSync(join(tmpdir(), 'hermes-faults-near-'));
mkdirSync(cache, { recursive: true });

const outcomes: string[] = [];
for (let seed = first; seed <= last; seed++)
  for (const bug of listBlindBugs()) {
    const name = `${bug.protocol}-${bug.bug}-${seed}`;
    const file = join(cache, `${name}.json`);
    if (!existsSync(file) && performance.now() < Number(values.for) * 1000)
      writeFileSync(file, JSON.stringify(await recordRun(bug, seed)));
    if (existsSync(file))
      outcomes.push(classify(name, JSON.parse(readFileSync(file, 'utf8')) as CachedRun));
  }
const counts = Map.groupBy(outcomes, (outcome) => outcome);
for (const [outcome, { length }] of counts) console.log(`${String(length).padStart(5)} ${outcome}`);
const hits = counts.get('named a needed fault')?.length ?? 0;
const share = hits / (hits + (counts.get('named no needed fault')?.length ?? 0));
console.log(`${Math.round(100 * share)} % of the runs that need a fault name one`);
if (!(share >= TARGET_SHARE)) process.exitCode = 1;

async function recordRun(bug: BlindBug, seed: number): Promise<CachedRun> {
  const plan = await planBlind(bug, seed, { runtime: 'sim' });
  const { history } = await simulatePlan(plan, { invariants: 0, check: false });
  const anomaly = findFirstAnomaly(history);
  if (anomaly === undefined) return {};
  const explicit = makeExplicit(withRecordedFaults(plan, history.nemesis), history.events);
  const endNs = evidenceOf([anomaly], history.events).at(-1)?.time ?? Infinity;
  const shrunk = await shrinkFaults(until(endNs)(explicit), anomaly);
  if (shrunk === undefined) return { history };
  const standing = plan.faults.filter(({ end }) => end.type === 'last').map(({ id }) => id);
  const ids = shrunk.faults.map(({ id }) => id);
  return { history, needed: ids.filter((id) => !standing.includes(id)) };
}

function findFirstAnomaly(history: History): Anomaly | undefined {
  const verdict = checkHistory(history);
  return verdict.valid === false ? verdict.anomalies[0] : undefined;
}

/** The operations are kept, because only the faults matter here. */
async function shrinkFaults(
  plan: ExplicitPlan,
  anomaly: Anomaly,
): Promise<ExplicitPlan | undefined> {
  const failing = await findFailingVariant(plan, anomaly, FIRST_VARIANTS);
  if (failing === undefined) return undefined;
  let best = failing;
  const candidates = reductions(() => best.faults);
  for (let next = candidates.next(); !next.done;) {
    const candidate = withoutFaults(best, new Set(next.value));
    const smaller = await findFailingVariant(candidate, anomaly, VARIANTS);
    best = smaller ?? best;
    next = candidates.next(smaller !== undefined);
  }
  return best;
}

/** Only an anomaly on the same key counts, because another one may have other causes. */
async function findFailingVariant(
  plan: ExplicitPlan,
  { type, key }: Anomaly,
  variants: number,
): Promise<ExplicitPlan | undefined> {
  for (let i = 0; i < variants; i++) {
    const variant = { ...plan, seed: plan.seed + i };
    const { verdict } = await simulatePlan(variant, { invariants: 0 });
    const anomalies = verdict.valid === false ? verdict.anomalies : [];
    if (anomalies.some((each) => each.type === type && each.key === key)) return variant;
  }
  return undefined;
}

/** Reads the faults from the printed summary, so that the result is what a user sees. */
function classify(name: string, { history, needed }: CachedRun): string {
  if (history === undefined) return 'passed';
  if (needed === undefined) return 'did not fail again';
  if (needed.length === 0) return 'needed no fault but the standing ones';
  const anomalies = [findFirstAnomaly(history) as Anomaly];
  const verdict = { valid: false, anomalies, checker: '', operations: 0, keys: 0 } as const;
  const text = verdictText({ verdict, history });
  const causes = listFaultIntervals(history.nemesis)
    .filter(({ value }) => needed.includes(value.id))
    .map(({ kind, fromNs }) => ({ kind, start: `from ${(fromNs / 1e6).toFixed(3)} ` }));
  const named = (text.split('faults near')[1] ?? '')
    .replaceAll(/\s+/g, ' ')
    .split(/(?<=\.\d{3} ms)/);
  const isHit = causes.some(({ kind, start }) =>
    named.some((line) => line.includes(start) && line.includes(`${kind} `)),
  );
  if (!isHit && values.verbose)
    console.log(
      `${name} needs ${causes.map(({ kind, start }) => `${kind} ${start}`).join('')}\n${text}\n`,
    );
  return isHit ? 'named a needed fault' : 'named no needed fault';
}
