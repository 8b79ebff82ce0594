import { globSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { readTimes, selectQuick } from './scripts/test-times.ts';

if (!process.features.typescript) {
  throw new Error(
    `the tests need the checkout's Node 24, but this is Node ${process.versions.node}; run npm test or npx vitest.`,
  );
}

/**
 * The number of cluster tests that run at once. Real processes miss their deadlines on an overloaded machine, so a higher
 * number shortens the suite but makes it less reliable.
 */
export const CLUSTER_WORKERS = 3;

const TIMES = readTimes();
const SMOKE = 'commands/smoke.cluster.test.ts';
/** Only thorough runs include the tests that have "(nightly)" in their titles. */
const NOT_NIGHTLY = /^(?!.*\(nightly\))/s;
/** Matches the source of a file that has more tests, variants, random cases or seeds in a thorough run. */
const REDUCED =
  /\(nightly\)|IS_THOROUGH|HERMES_SEEDS|selectVariants|\bcases\(|\/(protocol|transcripts|simulated-history|link)\.case\.ts/;

/**
 * Unit tests share a process, which saves loading and compiling their modules for each file. These get their own,
 * because they change global state such as timers, the environment or the known secrets, or measure threads or memory.
 */
const NEEDS_ISOLATION = [
  '{bin,commands}/*',
  'src/base/{invocation,secrets,*timers,modules/import-file}',
  'src/checkers/{online/memory,analyze/{check-in-worker,user-modules}}',
  'src/cli/{explain,hermes-command,main,fuzz/{every-flag,plain-view},repl/*}',
  'src/cluster/{logins,supervisor/healing-order}',
  'src/cluster/{session,target/address,clock/clock-faults,netns/{fault-rules,probe},kubernetes/*}',
  'src/cluster/docker/{engine,packet-features,image/{base-image,image-lock}}',
  'src/extensions/test-file/preflight',
  'src/history/scratch-file',
  'src/kv/{bugs/finding-arguments,server/{client-server,response-delay}}',
  'src/report/markdown/bug-report',
  'src/runner/{run/{log-times,conditions/reactions},setup/test-setup}',
  'src/search/hunt/hunt-loop',
  'targets/{shared/retry,url/*}',
].map((name) => `${name}.test.ts`);

/**
 * Node imports the tests itself, because code that Vite has transformed is slower to load and to run. These tests need
 * Vite for JSX or for `vi.mock`. Coverage needs it for all tests.
 */
const NEEDS_VITE = [
  'src/cli/doctor/findings.test.ts',
  'src/cli/fuzz/live-view.test.tsx',
  'src/kv/replay/build-commit.test.ts',
];
const NATIVE = {
  experimental: { viteModuleRunner: process.argv.includes('--coverage'), nodeLoader: false },
};

/** No other test runs at the same time as these files. */
const NEEDS_IDLE_MACHINE = [
  // The scripts lose unsynced pages, which a `sync` in another test, such as Galera's state transfer, would write.
  'scripts/docs/reports.nightly.test.ts',
  // These hunts need more than two clusters to find their bugs in time.
  'examples/two-defects/two-defects.nightly.test.ts',
  'scripts/docs/tutorial.nightly.test.ts',
];

const TESTS = '{src,workloads,targets,commands,examples,bin,scripts,bench}/**/*.test.{ts,tsx}';
const UNIT = {
  // Some tests terminate their own threads, which occasionally takes down a parent thread and the whole run.
  pool: 'forks',
  setupFiles: ['scripts/unit-setup.js'],
  sequence: { groupOrder: 0 },
  maxWorkers: '100%', // The default leaves one core idle.
  // The slowest tests compute for 15 s, and share the cores with each other and with the check of the package.
  testTimeout: 60_000,
};
const CLUSTER = {
  ...NATIVE,
  pool: 'forks',
  // A worker runs one test or hook at a time, even a `concurrent` one, so the number of workers limits the clusters.
  maxConcurrency: 1,
  testTimeout: 120_000,
  hookTimeout: 60_000,
};

function find(patterns: string | readonly string[], exclude: readonly string[] = []): string[] {
  return globSync(patterns, { cwd: import.meta.dirname, exclude: [...exclude, '**/node_modules'] });
}

/**
 * `--mode quick` is `npm test`, `--mode rest` is what CI runs after it, and `--mode ci` is both. `--mode nightly` runs the
 * files that CI omits or reduces. Any other mode runs everything.
 */
function selectTests(
  mode: string,
  isThorough: boolean,
): Record<'isolated' | 'transformed' | 'shared' | 'cluster' | 'exclusive', string[]> {
  const all = find(TESTS).filter((file) => isThorough || !isNightly(file));
  const candidates = all.filter((file) => !isCluster(file));
  const quick = new Set([SMOKE, ...selectQuick(candidates, TIMES)]);
  const files = all.filter((file) => {
    if (mode === 'quick') return quick.has(file);
    if (mode === 'rest') return !quick.has(file);
    return mode !== 'nightly' || isNightly(file) || isReduced(file);
  });
  const isolated = new Set(find(NEEDS_ISOLATION));
  const unit = files.filter((file) => !isCluster(file));
  return {
    isolated: unit.filter((file) => isolated.has(file)),
    transformed: unit.filter((file) => NEEDS_VITE.includes(file)),
    shared: unit.filter((file) => !isolated.has(file) && !NEEDS_VITE.includes(file)),
    cluster: files.filter((file) => isCluster(file) && !NEEDS_IDLE_MACHINE.includes(file)),
    exclusive: files.filter((file) => NEEDS_IDLE_MACHINE.includes(file)),
  };
}

/** Starting the longest files first keeps one of them from running alone at the end. */
class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    // The files of a project stay together, because only consecutive files can share a process.
    const projects = Map.groupBy(await super.sort(files), ({ project }) => project);
    return [...projects.values()].flatMap((group) =>
      group.toSorted((a, b) => estimateSeconds(b) - estimateSeconds(a)),
    );
  }
}

/** A nightly file without a recorded time is assumed to take minutes. */
function estimateSeconds({ moduleId }: TestSpecification): number {
  return TIMES[relative(import.meta.dirname, moduleId)] ?? (isNightly(moduleId) ? 300 : 0);
}

function isReduced(file: string): boolean {
  return REDUCED.test(readFileSync(join(import.meta.dirname, file), 'utf8'));
}

function isCluster(file: string): boolean {
  return file.endsWith('.cluster.test.ts') || isNightly(file);
}

function isNightly(file: string): boolean {
  return file.endsWith('.nightly.test.ts');
}

export default defineConfig(({ mode }) => {
  process.env['HERMES_THOROUGH'] ??= ['quick', 'rest', 'ci'].includes(mode) ? '0' : '1';
  const isThorough = process.env['HERMES_THOROUGH'] === '1';
  if (!isThorough) {
    process.env['HERMES_CASES'] ??= '0.25';
    process.env['HERMES_SEEDS'] ??= '10';
  }
  const { isolated, transformed, shared, cluster, exclusive } = selectTests(mode, isThorough);
  return {
    test: {
      testNamePattern: isThorough ? '' : NOT_NIGHTLY,
      disableConsoleIntercept: true,
      sequence: { sequencer: LongestFirst },
      globalSetup: 'scripts/global-setup.js',
      // Child processes count too. They run either the sources or the build; the build is mapped back only for modules
      // that run solely in such processes, because two mappings of one file would count some branches twice. Threads,
      // killed processes, browsers, containers and remote hosts cannot be measured, so code that runs only there is
      // excluded.
      coverage: {
        provider: 'v8',
        reportOnFailure: true,
        autoAttachSubprocess: true,
        include: [
          '{src,commands,workloads,targets}/**',
          'dist/{commands,src/{nemesis,cluster,runner,extensions,search,report,cli}}/**/*.js',
          'dist/src/chunks/{commands,nemesis,cluster,runner,extensions,search,report,cli}-*.js',
        ],
        exclude: [
          '**/*.{test,case,bench}.{ts,tsx}',
          '**/*.{md,txt,d.ts}',
          '{src,dist/src}/cluster/{hosts,docker/inside}/**',
          'src/web/playground/**', // It runs in a browser.
        ],
        excludeAfterRemap: true,
        reporter: [['text', { skipFull: true }], 'json-summary'],
        thresholds: {
          'src/{kv/protocols,checkers}/**': { branches: 93 },
          '{src/!(kv|checkers)/**,src/kv/!(protocols)/**,commands/**,workloads/**}': {
            branches: 83,
          },
        },
      },
      projects: [
        { test: { name: 'unit', include: isolated, ...UNIT, ...NATIVE } },
        { test: { name: 'unit-vite', include: transformed, ...UNIT } },
        { test: { name: 'unit-shared', include: shared, isolate: false, ...UNIT, ...NATIVE } },
        {
          test: {
            name: 'cluster',
            include: cluster,
            ...CLUSTER,
            // Real processes depend on real time, so they run after the unit tests, which use every core.
            sequence: { groupOrder: 1 },
            maxWorkers: CLUSTER_WORKERS,
          },
        },
        {
          test: {
            name: 'cluster-exclusive',
            include: exclusive,
            ...CLUSTER,
            sequence: { groupOrder: 2 },
            maxWorkers: 1,
          },
        },
      ].map((project) => ({ extends: true as const, ...project })),
    },
  };
});
