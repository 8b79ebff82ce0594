/**
 * Measures how soon `hermes shrink` reduces the failures of real systems to recipes, and how reliably those repeat. It
 * needs a build, root, etcd 3.4.23, ZooKeeper 3.8.0, Redis, and Docker with Compose.
 *
 *   --dir DIR          keeps the failed runs and the results                     (default: hermes-recipes in the temporary directory)
 *   --only lock,…      measures these cases, even if DIR has their results       (default: those that it lacks)
 *   --checkout DIR     also measures the shrinker of this built checkout, on the runs for which DIR lacks its result
 *   --jobs N           the number of clusters that run at the same time          (default: as each command chooses)
 *   --repeats 10       how often each recipe's repeat command runs               (default 10)
 *
 * It prints a table of all results in DIR, and exits with 1 if one misses its aim.
 */
import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { availableParallelism, loadavg, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { installApplications, useLocalImages } from '../examples/applications/applications.case.ts';
import { plural } from '../src/base/format.ts';
import { mapConcurrently } from '../src/base/map-concurrently.ts';
import { getSignature } from '../src/checkers/signature.ts';
import type { RecipeReport } from '../src/search/diagnosis/diagnosis-result.ts';
import { readDocument, readResults } from '../src/runner/run/results/read-run.ts';
import type { ShrinkResult } from '../src/search/shrink/shrink-result.ts';
import {
  type Command,
  readHunt,
  reproduces,
  ROOT,
  startHermes,
  type StartOptions,
  watch,
} from './run-hermes.ts';

interface Case {
  /** The arguments of the hunt that supplies the failed run. */
  readonly hunt: readonly string[];
  readonly signature: RegExp;
}

/** The times are in seconds from the start of the diagnosis, or null if it did not get that far. */
interface Measurement {
  readonly name: string;
  readonly recipe: RecipeReport | undefined;
  readonly foundS: number | null;
  readonly confirmedS: number | null;
  readonly repeated: readonly [failures: number, repeats: number];
  /** The mean of the machine's load average during the diagnosis. */
  readonly load: number;
}

const AIM = { foundS: 300, confirmedS: 600, faults: 3, repeated: 0.9 };
const { values: flags } = parseArgs({
  options: {
    dir: { type: 'string', default: join(tmpdir(), 'hermes-recipes') },
    only: { type: 'string' },
    checkout: { type: 'string' },
    jobs: { type: 'string' },
    repeats: { type: 'string', default: '10' },
  },
});
const DIR = resolve(flags.dir);
const JOBS = flags.jobs === undefined ? [] : ['--jobs', flags.jobs];
const LOCK = join(DIR, 'examples/applications/lock');
const ETCD = ['--target', 'etcd'];
const CASES: Readonly<Record<string, Case>> = {
  'etcd-compaction': { hunt: ETCD, signature: /^lost-event: at the start of a watch/ },
  'etcd-progress': { hunt: ETCD, signature: /^disordered-event: a progress notification/ },
  'etcd-snapshot': { hunt: ETCD, signature: /^disordered-event: a change/ },
  'etcd-revision': { hunt: ETCD, signature: /^different-event/ },
  zookeeper: { hunt: ['--target', 'zookeeper'], signature: /^(?:divergent|nonlinearizable)/ },
  lock: { hunt: [join(LOCK, 'lock.hermes.ts')], signature: /^assertion: no increment is lost/ },
};
const TWO_DEFECTS = 'two-defects';

function start(args: readonly string[], options: Omit<StartOptions, 'cwd'> = {}): Command {
  return startHermes(args, { ...options, cwd: DIR });
}

/** Returns a copy of the case's failed run. The first call hunts for it, and also keeps the runs of other cases. */
async function copyFailure(name: string, copy: string): Promise<string> {
  const { hunt } = CASES[name] as Case;
  const original = join(DIR, 'failures', name);
  if (name === 'lock' && !existsSync(LOCK))
    await useLocalImages(join(installApplications(DIR), 'lock'));
  const store = join(DIR, 'hunt');
  const keepFailures = async (): Promise<boolean> => {
    for (const { signature, examples } of (await readHunt(store))?.groups ?? [])
      for (const [other, each] of Object.entries(CASES)) {
        const into = join(DIR, 'failures', other);
        if (
          each.hunt === hunt &&
          each.signature.test(signature) &&
          examples[0] &&
          !existsSync(into)
        )
          cpSync(examples[0].dir, into, { recursive: true });
      }
    return existsSync(original);
  };
  rmSync(store, { recursive: true, force: true });
  if (!existsSync(original))
    await watch(
      start(['hunt', ...hunt, '--for', '30m', '--no-shrink', ...JOBS, '--store', store]),
      keepFailures,
    );
  if (!existsSync(original)) throw new Error(`The hunt did not find the failure of ${name}.`);
  const dir = join(DIR, copy, name);
  rmSync(dir, { recursive: true, force: true });
  cpSync(original, dir, { recursive: true });
  return dir;
}

type Progress = Pick<Measurement, 'foundS' | 'confirmedS'> & { readonly recipe: RecipeReport };

/** Follows the recipes in a directory, and records when each was first short enough and when it was confirmed. */
class Recipes {
  readonly #byFile = new Map<string, Progress>();
  readonly #loads: number[] = [];

  get all(): Progress[] {
    return [...this.#byFile.values()];
  }

  async update(pattern: string, seconds: number): Promise<void> {
    this.#loads.push(loadavg()[0] ?? 0);
    for (const file of globSync(join(pattern, 'recipe-*/recipe.json'))) {
      const recipe = (await readDocument<{ readonly report: RecipeReport }>(file))?.report;
      if (recipe === undefined) continue;
      const { foundS = null, confirmedS = null } = this.#byFile.get(file) ?? {};
      this.#byFile.set(file, {
        recipe,
        foundS: foundS ?? (recipe.faults.length <= AIM.faults ? seconds : null),
        confirmedS: confirmedS ?? (recipe.confirmed ? seconds : null),
      });
    }
  }

  /** Completes the measurement of a recipe by running its repeat command. */
  async measure(name: string, found: Progress | undefined, env = {}): Promise<Measurement> {
    const { recipe, foundS = null, confirmedS = null } = found ?? {};
    const load = this.#loads.reduce((sum, each) => sum + each) / this.#loads.length;
    const repeated = recipe === undefined ? ([0, 0] as const) : await repeat(recipe, env);
    return { name, recipe, foundS, confirmedS, repeated, load };
  }
}

async function repeat(recipe: RecipeReport, env: object): Promise<Measurement['repeated']> {
  const repeats = Array<RecipeReport>(Number(flags.repeats)).fill(recipe);
  let failures = 0;
  const jobs = Number(flags.jobs ?? 2 * availableParallelism());
  const results = mapConcurrently(repeats, jobs, (each) => reproduces(each, { cwd: DIR, env }));
  for await (const hasFailed of results) failures += Number(hasFailed);
  return [failures, repeats.length];
}

async function measureCheckout(name: string, root: string): Promise<string> {
  const dir = await copyFailure(name, 'before');
  const startedAt = performance.now();
  const { stdout } = await start(['shrink', dir, ...JOBS], { root: resolve(root) });
  const seconds = Math.round((performance.now() - startedAt) / 1000);
  const { after, reproduction } = JSON.parse(stdout || '{}') as Partial<ShrinkResult>;
  if (after === undefined || reproduction === undefined) return `nothing in ${seconds} s`;
  // A run may have several bugs, and a shrinker may end with another one than it began with.
  const { anomalies = [] } = (await readResults(join(dir, 'shrunk/results.json'))) ?? {};
  const { signature } = CASES[name] as Case;
  if (!anomalies.some((anomaly) => signature.test(getSignature(anomaly))))
    return `another failure in ${seconds} s`;
  return `${seconds} s, ${plural(after.faults, 'fault')}, fails ${reproduction.failures} of ${reproduction.tries}`;
}

/** The diagnosis is interrupted once the case's recipe is confirmed, because the rest does not affect the result. */
async function measure(name: string): Promise<Measurement[]> {
  const dir = await copyFailure(name, 'diagnosed');
  const { signature } = CASES[name] as Case;
  const recipes = new Recipes();
  const find = (): Progress | undefined =>
    recipes.all.find(({ recipe }) => recipe.signatures.some((each) => signature.test(each)));
  await watch(start(['shrink', dir, '--no-operations', ...JOBS]), async (seconds) => {
    await recipes.update(dir, seconds);
    return find()?.recipe.confirmed === true;
  });
  return [await recipes.measure(name, find())];
}

/**
 * Hunts in the example store, so the times include the search. A recipe counts for a defect if it passes with that fix
 * alone, and its repeat command runs with the other fix.
 */
async function measureTwoDefects(): Promise<Measurement[]> {
  const store = join(DIR, 'diagnosed', TWO_DEFECTS);
  rmSync(store, { recursive: true, force: true });
  const target = join(ROOT, 'examples/two-defects/target.ts');
  const recipes = new Recipes();
  const args = ['--target', target, '--nemesis', 'sweep,partition,kill', '--store', store];
  await watch(start(['hunt', ...args, ...JOBS]), async (seconds) => {
    await recipes.update(join(store, '*'), seconds);
    return recipes.all.filter(({ recipe }) => recipe.confirmed).length >= 2;
  });
  const measurements: Measurement[] = [];
  for (const [fix, other] of [
    ['log', 'cache'],
    ['cache', 'log'],
  ]) {
    let found;
    for (const each of recipes.all)
      if (
        found === undefined &&
        !(await reproduces(each.recipe, { cwd: DIR, env: { STORE_FIXES: fix } }))
      )
        found = each;
    const name = `${TWO_DEFECTS}: ${fix} (${recipes.all.length} recipes in all)`;
    measurements.push(await recipes.measure(name, found, { STORE_FIXES: other }));
  }
  return measurements;
}

function meetsAim({
  recipe,
  foundS,
  confirmedS,
  repeated: [failures, repeats],
}: Measurement): boolean {
  return (
    (foundS ?? Infinity) <= AIM.foundS &&
    (confirmedS ?? Infinity) <= AIM.confirmedS &&
    (recipe?.faults.length ?? Infinity) <= AIM.faults &&
    failures >= AIM.repeated * repeats
  );
}

function toCheckoutFile(name: string): string {
  return join(DIR, `${name}.checkout.txt`);
}

function formatRow(measurement: Measurement): string {
  const { name, recipe, foundS, confirmedS, repeated, load } = measurement;
  const before = existsSync(toCheckoutFile(name))
    ? readFileSync(toCheckoutFile(name), 'utf8')
    : '-';
  const times = [foundS, confirmedS].map((seconds) =>
    seconds === null ? 'never' : `${seconds} s`,
  );
  const counts = recipe && `${recipe.failures} of ${recipe.tries}`;
  const cells = [
    name,
    recipe?.title ?? 'none',
    ...times,
    counts ?? '-',
    repeated.join(' of '),
    meetsAim(measurement) ? 'yes' : 'no',
    load.toFixed(1),
    before,
  ];
  return `| ${cells.join(' | ')} |`;
}

const names = [...Object.keys(CASES), TWO_DEFECTS];
const toFile = (name: string): string => join(DIR, `${name}.json`);
const selected = flags.only?.split(',') ?? names.filter((name) => !existsSync(toFile(name)));
const unknown = selected.find((name) => !names.includes(name));
if (unknown !== undefined)
  throw new Error(`Invalid --only "${unknown}": expected ${names.join(', ')}.`);
mkdirSync(DIR, { recursive: true });
for (const name of selected) {
  const measurements = await (name === TWO_DEFECTS ? measureTwoDefects() : measure(name));
  writeFileSync(toFile(name), JSON.stringify(measurements, null, 2));
  console.error(measurements.map(formatRow).join('\n'));
}
for (const name of Object.keys(CASES))
  if (flags.checkout !== undefined && existsSync(toFile(name)) && !existsSync(toCheckoutFile(name)))
    writeFileSync(toCheckoutFile(name), await measureCheckout(name, flags.checkout));
const all = names
  .filter((name) => existsSync(toFile(name)))
  .flatMap((name) => JSON.parse(readFileSync(toFile(name), 'utf8')) as Measurement[]);
console.log(
  '| Failure | Recipe | Found | Confirmed | Trials fail | Repeat command fails | Meets the aim | Load | Other checkout |',
);
console.log('| --- | --- | ---: | ---: | ---: | ---: | --- | ---: | --- |');
console.log(all.map(formatRow).join('\n'));
if (!all.every(meetsAim)) process.exitCode = 1;
