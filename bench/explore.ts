/**
 * Benchmarks the explorer and checks the table of configurations.
 *
 *     node bench/explore.ts                states per second and bytes per state
 *     node bench/explore.ts table [N]      check every row with up to N states (default one million)
 *     node bench/explore.ts table 3-w111   check the named rows
 *
 * Rates are per second of this process's CPU time, so that other load does not distort them. Wall-clock time is also
 * printed.
 */
import { hermes } from '../src/kv/protocols/hermes/hermes.ts';
import type { Bounds } from '../src/kv/protocols/model/bounds.ts';
import { count } from '../src/base/format.ts';
import { EXPLORED_CONFIGURATIONS } from '../src/kv/protocols/hermes/configurations.ts';
import { parseConfiguration } from '../src/kv/explore/configurations.ts';
import { explore } from '../src/kv/explore/explore.ts';
import { hermesModel } from '../src/kv/protocols/hermes/model.ts';

interface Measurement {
  readonly valid: boolean | 'unknown';
  readonly distinct: number;
  readonly line: string;
}

async function measure(name: string, overrides: Partial<Bounds> = {}): Promise<Measurement> {
  const bounds = { ...(parseConfiguration(name, hermes) as Bounds), ...overrides };
  const before = process.cpuUsage();
  const { valid, search, seconds } = await explore(hermesModel(bounds), {
    onProgress: ({ distinct }, s) =>
      process.stderr.write(`\r${name} ${count(distinct)} ${Math.round(s)} s `),
  });
  const cpuUsed = process.cpuUsage(before);
  const cpu = (cpuUsed.user + cpuUsed.system) / 1e6;
  const cells = [
    String(valid).padStart(7),
    count(search.generated).padStart(13),
    count(search.distinct).padStart(11),
    String(search.depth).padStart(4),
    `${cpu.toFixed(1)} s`.padStart(9),
    `${seconds.toFixed(1)} s`.padStart(9),
    count(Math.round(search.generated / cpu)).padStart(11),
    count(Math.round(search.bytes / search.distinct)).padStart(6),
  ];
  return { valid, distinct: search.distinct, line: cells.join('  ') };
}

const HEADER =
  'configuration                      valid         states     distinct  depth   cpu       wall     states/s  bytes';

async function printRates(): Promise<void> {
  console.log(HEADER);
  const rows: readonly (readonly [string, Partial<Bounds>])[] = [
    ['3-w110', { reduce: false }],
    ['3-w110', {}],
    ['3-r110', { reduce: false }],
    ['3-r111', {}],
    ['3-r110-rem1', {}],
  ];
  for (const [name, overrides] of rows) {
    const title = overrides.reduce === false ? `${name}, no reduction` : name;
    console.log(`${title.padEnd(32)}  ${(await measure(name, overrides)).line}`);
  }
}

/**
 * Explores the selected configurations. Returns false if one is not valid or its state count differs from the recorded
 * one.
 */
async function checkTable(words: readonly string[]): Promise<boolean> {
  const maxStates = words.length === 0 ? 1_000_000 : Number(words[0]);
  const rows = EXPLORED_CONFIGURATIONS.filter(({ name, states = Infinity }) =>
    Number.isNaN(maxStates) ? words.includes(name) : states <= maxStates,
  );
  console.log(`${HEADER}  reference model`);
  let passed = true;
  for (const { name, rules, states } of rows) {
    const { valid, distinct, line } = await measure(name);
    const mismatch =
      states === undefined || states === distinct ? '' : `  expected ${count(states)}`;
    passed &&= valid === true && mismatch === '';
    console.log(
      `${name.padEnd(32)}  ${line}  ${(rules === undefined ? '–' : count(rules)).padStart(13)}${mismatch}`,
    );
  }
  return passed;
}

const [subcommand, ...words] = process.argv.slice(2);
if (subcommand === 'table') process.exitCode = (await checkTable(words)) ? 0 : 1;
else await printRates();
