/**
 * Measures how often a plain `hermes fuzz` finds an injectable bug, without any of the bug's own flags.
 *
 *   --runtime NAME      sim, process, netns or docker                  (default sim)
 *   --seeds 1..3        the seeds of each bug                          (default 1..3)
 *   --only raft,M1      only these protocols, bugs or groups (core, members-and-snapshots)
 *   --sample N          only N bugs, which the first seed chooses at random
 *   --flags JSON        options of `fuzz()`, such as {"nodes":3} or {"nemesis":["classic"]}
 *   --correct           runs each protocol without a bug, so that any failure is a false alarm or a real defect
 *
 * It prints a total for each group of bugs, and exits with 1 if a run with `--correct` does not pass.
 */
import { parseArgs } from 'node:util';
import { random } from '../src/base/random.ts';
import { type BlindRun, listBlindBugs, runBlind } from '../src/kv/bugs/blind-run.case.ts';
import { PROTOCOL_NAMES } from '../src/kv/protocols/protocols.ts';

interface Subject {
  readonly protocol: string;
  readonly group: string;
  readonly bug?: string;
}

const { values } = parseArgs({
  options: {
    runtime: { type: 'string', default: 'sim' },
    seeds: { type: 'string', default: '1..3' },
    only: { type: 'string' },
    sample: { type: 'string' },
    flags: { type: 'string', default: '{}' },
    correct: { type: 'boolean', default: false },
  },
});
const [first = 1, last = first] = values.seeds.split('..').map(Number);
const flags = { ...(JSON.parse(values.flags) as object), runtime: values.runtime };
const isSelected = (...names: string[]): boolean =>
  values.only?.split(',').some((name) => names.includes(name)) ?? true;

const all = listBlindBugs();
const sampled = random(first)
  .shuffle(all)
  .slice(0, Number(values.sample ?? Infinity));
const subjects: readonly Subject[] = values.correct
  ? PROTOCOL_NAMES.filter((name) => isSelected(name)).map((protocol) => ({
      protocol,
      group: 'all',
    }))
  : all.filter(
      (each) => sampled.includes(each) && isSelected(each.protocol, each.bug, each.id, each.group),
    );

for (const [group, members] of Map.groupBy(subjects, (each) => each.group)) {
  const total: BlindRun[] = [];
  for (const [protocol, same] of Map.groupBy(members, (each) => each.protocol))
    total.push(...(await measure(protocol, same)));
  console.log(`${group}: ${summarize(total)}`);
  if (values.correct && total.some(({ valid }) => valid !== true)) process.exitCode = 1;
}

/** Runs every seed of each subject of one protocol, and prints the protocol's result. */
async function measure(protocol: string, selected: readonly Subject[]): Promise<BlindRun[]> {
  const cells: string[] = [];
  const total: BlindRun[] = [];
  for (const subject of selected) {
    const runs: BlindRun[] = [];
    for (let seed = first; seed <= last; seed++) {
      const run = await runBlind(subject, seed, flags);
      if (run.problem !== undefined && (values.correct || run.valid !== false))
        console.error(`${subject.bug ?? protocol}, ${run.problem}`);
      runs.push(run);
    }
    if (subject.bug !== undefined) cells.push(`${subject.bug} ${countInvalid(runs)}`);
    total.push(...runs);
  }
  console.log(`${protocol}: ${summarize(total)}\n  ${cells.join(', ')}`.trimEnd());
  return total;
}

function countInvalid(runs: readonly BlindRun[]): number {
  return runs.filter(({ valid }) => valid === false).length;
}

function summarize(runs: readonly BlindRun[]): string {
  const passes = runs.filter(({ valid }) => valid === true);
  const mean = (name: 'seconds' | 'handovers'): string =>
    (passes.reduce((sum, run) => sum + run[name], 0) / passes.length).toFixed(1);
  const percent = Math.round((100 * countInvalid(runs)) / runs.length);
  const unknown = runs.length - passes.length - countInvalid(runs);
  const pass =
    passes.length > 0 && `; a pass has ${mean('handovers')} handovers in ${mean('seconds')} s`;
  return `${percent} % of ${runs.length} runs are invalid and ${unknown} unknown${pass || ''}`;
}
