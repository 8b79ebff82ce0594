/**
 * Measures how soon hunts find an unsynced log in etcd 3.4.23, ZooKeeper 3.8.0 and the built-in store. It needs a build,
 * root, FUSE and an idle machine. Each hunt ends as soon as it has its result.
 *
 * The searches `steps` and `timers` compare the two triggers of crashes in equal time, and the search `hunt` has no flags.
 * With `--repeats`, `hermes shrink` then reduces the failure of each such hunt to a confirmed recipe that names a step.
 *
 *   --only etcd,…      the systems                                  (default: store,etcd,zookeeper)
 *   --searches hunt,…  the searches                                 (default: steps,timers,hunt)
 *   --seeds 1..5       one hunt for each seed                       (default 1..5)
 *   --for 10m          the budget of each hunt                      (default 10m)
 *   --repeats 10       how often each recipe's repeat command runs  (default 0)
 *   --dir DIR          keeps the hunts and the results              (default: hermes-steps in the temporary directory)
 *
 * It skips the measurements that DIR already has, and prints a table of all of them.
 */
import { existsSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { given } from '../src/base/given.ts';
import { parseSeeds } from '../src/runner/fuzz-batch.ts';
import { readRecipe } from '../src/search/diagnosis/recipe-files.ts';
import type { RecipeReport } from '../src/search/diagnosis/diagnosis-result.ts';
import type { FailureGroup } from '../src/search/hunt/hunt-result.ts';
import { readHunt, reproduces, startHermes, watch } from './run-hermes.ts';
import { hasDiskTriggers } from '../src/nemesis/fault.ts';

interface System {
  readonly args: readonly string[];
  /** Further arguments of both compared searches. */
  readonly compared?: readonly string[];
  readonly signature: RegExp;
}

interface Measurement {
  readonly system: string;
  readonly search: string;
  readonly seed: number;
  /** The time until the first run with the defect had ended. */
  readonly foundS?: number;
  readonly faultsPerMinute: number;
  readonly failedRun?: string;
  readonly diagnosis?: Diagnosis;
}

interface Diagnosis {
  readonly recipe: RecipeReport | undefined;
  readonly seconds: number;
  /** Whether each run of the recipe's repeat command failed. */
  readonly repeats: readonly boolean[];
}

const SYSTEMS: Readonly<Record<string, System>> = {
  // Replicas hide this defect, and only rounds with steps have a single node and mostly reads by themselves.
  store: {
    args: ['--protocol', 'abd', '--bug', 'unsynced-log'],
    compared: [
      '--nodes=1',
      '--keys=1',
      '--ops-per-key=200',
      '--workload=register',
      '--mix=read=8,write=1',
    ],
    signature: /^(?!crash|panic|not-)/,
  },
  etcd: { args: ['--target', 'etcd'], signature: /tocommit|^divergent/ },
  // A crash does not count, because 3.8.0 also fails to start if a power loss alone leaves its newest log empty.
  zookeeper: { args: ['--target', 'zookeeper'], signature: /^(?!crash|panic|not-)/ },
};
const SEARCHES: Readonly<Record<string, readonly string[]>> = {
  steps: ['--nemesis', 'steps', '--no-shrink'],
  timers: ['--nemesis', 'combined,kill,power,disk:slow', '--no-shrink'],
  hunt: [],
};

const { values: flags } = parseArgs({
  options: {
    only: { type: 'string', default: Object.keys(SYSTEMS).join() },
    searches: { type: 'string', default: Object.keys(SEARCHES).join() },
    seeds: { type: 'string', default: '1..5' },
    for: { type: 'string', default: '10m' },
    repeats: { type: 'string', default: '0' },
    dir: { type: 'string', default: join(tmpdir(), 'hermes-steps') },
  },
});
const cwd = resolve(flags.dir);

function parseNames(flag: 'only' | 'searches', table: object): string[] {
  const names = flags[flag].split(',');
  const unknown = names.find((name) => !(name in table));
  if (unknown === undefined) return names;
  throw new Error(`Invalid --${flag} "${unknown}": expected ${Object.keys(table).join(', ')}.`);
}

/** Returns a short recipe that names a step and has shown the defect, preferably a confirmed one. */
async function findRecipe(store: string, { signature }: System): Promise<RecipeReport | undefined> {
  const stored = await Promise.all(
    globSync(join(store, '**/recipe.json')).map((file) => readRecipe(file).catch(() => undefined)),
  );
  return stored
    .filter((each) => each !== undefined)
    .filter(({ recipe }) => recipe.steps.length <= 3 && hasDiskTriggers(recipe.steps))
    .map(({ report }) => report)
    .filter(({ shows }) => shows.some((each) => signature.test(each)))
    .toSorted((a, b) => Number(b.confirmed) - Number(a.confirmed))[0];
}

async function measure(
  name: string,
  search: string,
  seed: number,
  store: string,
): Promise<Measurement> {
  const system = SYSTEMS[name] as System;
  rmSync(store, { recursive: true, force: true });
  const isHunt = search === 'hunt';
  const findGroup = async (): Promise<FailureGroup | undefined> =>
    (await readHunt(store))?.groups.find(
      ({ status, signature }) => status === 'new' && system.signature.test(signature),
    );
  const args = [
    ...system.args,
    ...(SEARCHES[search] ?? []),
    ...(isHunt ? [] : (system.compared ?? [])),
  ];
  const hunt = startHermes(
    ['hunt', ...args, '--for', flags.for, '--seed', `${seed}`, '--store', store],
    { cwd },
  );
  await watch(hunt, async () => (await findGroup()) !== undefined);
  const result = await readHunt(store);
  if (result === undefined) throw new Error(`The hunt in ${name} did not start.`);
  const group = await findGroup();
  return {
    system: name,
    search,
    seed,
    faultsPerMinute: (result.coverage.faults.effective * 60_000) / result.durationMs,
    ...given({
      foundS: group && Math.round(group.firstMs / 1000),
      failedRun: group?.examples[0]?.dir,
    }),
  };
}

async function diagnose(failedRun: string, system: System): Promise<Diagnosis> {
  let seconds = 0;
  await watch(startHermes(['shrink', failedRun, '--no-operations'], { cwd }), async (elapsed) => {
    seconds = elapsed;
    return (await findRecipe(failedRun, system))?.confirmed === true;
  });
  const recipe = await findRecipe(failedRun, system);
  const repeats: boolean[] = [];
  while (recipe !== undefined && repeats.length < Number(flags.repeats))
    repeats.push(await reproduces(recipe, { cwd }));
  return { recipe, seconds, repeats };
}

function load(file: string): Measurement {
  return JSON.parse(readFileSync(file, 'utf8')) as Measurement;
}

function save(file: string, measurement: Measurement): void {
  writeFileSync(file, JSON.stringify(measurement, null, 2));
  const { seed, diagnosis } = measurement;
  console.error(`seed ${seed} ${formatRow([measurement])} ${diagnosis?.recipe?.title ?? ''}`);
}

function formatRow(same: readonly Measurement[]): string {
  const [{ system, search }] = same as [Measurement];
  const share = (items: readonly unknown[]): string =>
    `${items.filter(Boolean).length} of ${items.length}`;
  const diagnoses = same.flatMap(({ diagnosis }) => diagnosis ?? []);
  const cells = [
    system,
    search,
    share(same.map(({ foundS }) => foundS !== undefined)),
    same.map(({ foundS = '-' }) => foundS).join(', '),
    Math.round(same.reduce((sum, each) => sum + each.faultsPerMinute, 0) / same.length),
    diagnoses.length > 0 ? share(diagnoses.map(({ recipe }) => recipe)) : '',
    diagnoses.length > 0 ? share(diagnoses.flatMap(({ repeats }) => repeats)) : '',
  ];
  return `| ${cells.join(' | ')} |`;
}

const systems = parseNames('only', SYSTEMS);
const searches = parseNames('searches', SEARCHES);
mkdirSync(cwd, { recursive: true });
for (const name of systems)
  for (const seed of parseSeeds(flags.seeds, 1, 1))
    for (const search of searches) {
      const store = join(cwd, `${name}-${search}-${seed}`);
      const file = `${store}.json`;
      if (!existsSync(file)) save(file, await measure(name, search, seed, store));
      const { failedRun, diagnosis } = load(file);
      if (search === 'hunt' && Number(flags.repeats) > 0 && failedRun && diagnosis === undefined)
        save(file, {
          ...load(file),
          diagnosis: await diagnose(failedRun, SYSTEMS[name] as System),
        });
    }
const all = globSync(join(cwd, '*.json')).toSorted().map(load);
console.log(
  '| System | Search | Found | Seconds, by seed | Faults per minute | Recipes with a step | Repeat command fails |',
);
console.log('| --- | --- | ---: | --- | ---: | ---: | ---: |');
for (const same of Map.groupBy(all, ({ system, search }) => `${system} ${search}`).values())
  console.log(formatRow(same));
