/**
 * Measures how many injectable bugs the runs of `hermes hunt` find in the simulator. Each run is drawn for the correct
 * protocol, and the bug is then put into the finished plan, so that none of its own flags apply. A bug counts only if the
 * same plan passes without it. A plan that fails without a bug is a false alarm, and makes the exit code 1.
 *
 *   --sets 1..10     the sets of seeds; each bug has its own seeds in each set     (default 1..10)
 *   --seconds 3      CPU seconds for each bug                                      (default 3)
 *   --more 60        additional CPU seconds for each bug that is missed            (default 0)
 *   --correct 60     CPU seconds in which each correct protocol is hunted too      (default 0)
 *   --only M1,raft   only these bugs or protocols
 *   --flags JSON     fields of the request that stay fixed, such as '{"nemesis":["swarm"]}', to measure a mechanism
 */
import { parseArgs } from 'node:util';
import { quantile } from '../src/base/quantile.ts';
import { random } from '../src/base/random.ts';
import { SIMULATION_CHECK } from '../src/search/hunt/run-task.ts';
import { classifyRun } from '../src/search/hunt/classify-run.ts';
import { drawRequest, type SearchSpace } from '../src/search/hunt/draw-request.ts';
import { surveySystem } from '../src/search/hunt/search-space.ts';
import { makePlan } from '../src/runner/plan/make-plan.ts';
import { formatRepeatCommand, type PlanRequest } from '../src/runner/plan/plan-request.ts';
import { prepareTest } from '../src/extensions/extensions.ts';
import { parseSeeds } from '../src/runner/fuzz-batch.ts';
import { loadProtocol, PROTOCOL_NAMES } from '../src/kv/protocols/protocols.ts';
import { simulatePlan } from '../src/kv/simulate/simulate-plan.ts';

const { values: flags } = parseArgs({
  options: {
    sets: { type: 'string', default: '1..10' },
    seconds: { type: 'string', default: '3' },
    more: { type: 'string', default: '0' },
    correct: { type: 'string', default: '0' },
    only: { type: 'string' },
    flags: { type: 'string', default: '{}' },
  },
});

const totals = { runs: 0, wasted: 0, falseAlarms: 0 };

function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

/** Returns whether a run that ended within the budget found the bug. */
async function search(
  space: SearchSpace,
  bugs: string[],
  stream: string,
  seconds: number,
): Promise<boolean> {
  const seeds = random(stream);
  for (const end = cpuSeconds() + seconds; cpuSeconds() < end;) {
    const seed = seeds.next();
    const request = drawRequest(seed, space);
    const plan = makePlan(request, seed, (await prepareTest(request)).context);
    const result = await simulatePlan({ ...plan, bugs }, { limits: SIMULATION_CHECK });
    const isInTime = cpuSeconds() <= end;
    const run = classifyRun(
      { ...result, faults: [], leaderChanges: null },
      { knobs: [], known: [] },
    );
    totals.runs++;
    if (run.class === 'wasted') totals.wasted++;
    if (run.class !== 'failed') continue;
    const { verdict } = await simulatePlan(plan, { limits: SIMULATION_CHECK });
    if (verdict.valid !== false) return isInTime;
    totals.falseAlarms++;
    console.log(
      `false alarm: ${verdict.anomalies[0]?.why}\n  ${formatRepeatCommand(request, seed)}`,
    );
  }
  return false;
}

const isSelected = (...names: string[]): boolean =>
  flags.only?.split(',').some((name) => names.includes(name)) ?? true;
const isInvolved = (protocol: string): boolean =>
  isSelected(protocol, ...(loadProtocol(protocol)?.bugs ?? []).map(({ id }) => id));
const fixed = JSON.parse(flags.flags) as PlanRequest;
const protocols = await Promise.all(
  PROTOCOL_NAMES.filter((protocol) => protocol !== 'solo' && isInvolved(protocol)).map(
    async (protocol) => ({
      protocol,
      space: (await surveySystem(await prepareTest({ ...fixed, runtime: 'sim', protocol }))).space,
    }),
  ),
);
const bugs = protocols.flatMap(({ protocol, space }) =>
  (loadProtocol(protocol)?.bugs ?? [])
    .filter(({ id }) => isSelected(id, protocol))
    .map((bug) => ({ ...bug, space })),
);

// The first runs of a process are slow until the code is compiled, which would penalize the first bugs.
for (const { protocol, space } of protocols.filter((each) => isSelected(each.protocol)))
  await search(space, [], `correct ${flags.sets} ${protocol}`, Math.max(1, Number(flags.correct)));

const counts: number[] = [];
const missedSets = new Map<string, number>();
for (const set of parseSeeds(flags.sets, 1, 1)) {
  const missed: typeof bugs = [];
  for (const bug of bugs)
    if (!(await search(bug.space, [bug.name], `${set} ${bug.id}`, Number(flags.seconds))))
      missed.push(bug);
  for (const { id } of missed) missedSets.set(id, (missedSets.get(id) ?? 0) + 1);
  counts.push(bugs.length - missed.length);
  console.log(`set ${set}: ${counts.at(-1)} of ${bugs.length} bugs in ${flags.seconds} s each`);
  if (Number(flags.more) === 0) continue;
  const left: string[] = [];
  for (const { space, name, id } of missed)
    if (!(await search(space, [name], `${set} ${id} more`, Number(flags.more)))) left.push(id);
  console.log(
    `set ${set}: ${bugs.length - left.length} with ${flags.more} s more; missed ${left.join(' ')}`,
  );
}
console.log(
  `median: ${quantile(
    counts.toSorted((a, b) => a - b),
    0.5,
  )}`,
);
console.log(
  `sets that missed each bug: ${[...missedSets].map((entry) => entry.join(':')).join(' ')}`,
);
console.log(`${totals.runs} runs, ${totals.wasted} wasted, ${totals.falseAlarms} false alarms`);
process.exitCode = totals.falseAlarms === 0 ? 0 : 1;
