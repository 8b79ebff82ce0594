import { globSync } from 'node:fs';
import { relative } from 'node:path';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import './bin/library/refuse-old-node.cjs';
import { SAMPLED_SHARE, SAMPLED_TESTS, SLOW_TESTS } from './scripts/slow-tests.ts';
import { divideFiles, readTimes, type TimedFile } from './scripts/test-times.ts';

/**
 * The number of cluster tests that run at once. Real processes miss their deadlines on an overloaded machine, so a higher
 * number shortens the suite but makes it less reliable.
 */
export const CLUSTER_WORKERS = 3;

const TIMES = readTimes();
/** The one cluster test of `npm test`, so that the README's command starts a real cluster. */
const SMOKE = 'commands/smoke.cluster.test.ts';

/**
 * Unit tests share a process, which saves loading and compiling their modules for each file. These get their own,
 * because they change global state such as timers, the environment or the known secrets, or measure threads or memory.
 */
const NEEDS_ISOLATION = [
  '{bin,commands}/*',
  'scripts/test-parts',
  'src/base/{invocation,secrets,*timers,modules/import-file}',
  'src/checkers/{online/memory,analyze/{check-in-worker,user-modules}}',
  'src/cli/{explain,hermes-command,main,fuzz/{every-flag,plain-view},repl/*}',
  'src/cluster/{logins,supervisor/healing-order}',
  'src/cluster/{session,target/address,clock/clock-faults,netns/{fault-rules,probe},kubernetes/*}',
  'src/cluster/docker/{engine,packet-features,image/{base-image,image-lock}}',
  'src/extensions/test-file/{network,preflight}',
  'src/history/{log-writer,scratch-file}',
  'src/kv/{bugs/finding-arguments,server/{client-server,response-delay},sim/large-store}',
  'src/report/markdown/bug-report',
  'src/runner/run/{episodes/background-maintenance,faults/conditions/reactions,logs/log-times}',
  'src/runner/setup/test-setup',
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
  // This file calls `sync`, which reaches every mounted disk on the machine, and expects no such call from others.
  'src/cluster/disk/agent.cluster.test.ts',
  // Two boots pause at the same time only if no other process takes QEMU's core at that moment (`serializeThreads`).
  'commands/exact.nightly.test.ts',
  // These hunts need more than two clusters to find their bugs in time.
  'scripts/docs/tutorial.nightly.test.ts',
  '*/**/*.soak.test.ts',
];

const TESTS = '{src,workloads,targets,commands,examples,bin,scripts,bench}/**/*.test.{ts,tsx}';
const UNIT = {
  // Some tests terminate their own threads, which occasionally takes down a parent thread and the whole run.
  pool: 'forks',
  setupFiles: ['scripts/unit-setup.js'],
  sequence: { groupOrder: 0 },
  maxWorkers: '100%', // The default leaves one core idle.
  // The slowest tests compute for 15 s, and share the cores with each other.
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

const SLOW = new Set(find(SLOW_TESTS));
const SAMPLED = new Set(find(SAMPLED_TESTS));

/**
 * `--mode quick` is `npm test`, and `--mode remaining` is what CI runs after it. `--mode unit` is `npm run check`, and
 * `--mode soak` runs only the searches that need luck.
 */
function isSelected(file: string, mode: string): boolean {
  const isUnit = file === SMOKE || !isCluster(file);
  const isQuick = isUnit && !SLOW.has(file);
  if (mode === 'unit') return isUnit;
  if (mode === 'quick') return isQuick;
  if (mode === 'remaining') return isSelected(file, 'ci') && (!isQuick || SAMPLED.has(file));
  if (mode === 'ci' && file.endsWith('.nightly.test.ts')) return false;
  return file.endsWith('.soak.test.ts') === (mode === 'soak');
}

function isCluster(file: string): boolean {
  return /\.(cluster|nightly|soak)\.test\.ts$/.test(file);
}

function selectTests(
  mode: string,
): Record<'isolated' | 'transformed' | 'shared' | 'sampled' | 'cluster' | 'exclusive', string[]> {
  const files = find(TESTS).filter((file) => isSelected(file, mode));
  const isolated = new Set(find(NEEDS_ISOLATION));
  const exclusive = new Set(find(NEEDS_IDLE_MACHINE));
  const unit = files.filter((file) => !isCluster(file));
  const isSampled = (file: string): boolean => mode === 'quick' && SAMPLED.has(file);
  const shared = unit.filter((file) => !isolated.has(file) && !NEEDS_VITE.includes(file));
  return {
    isolated: unit.filter((file) => isolated.has(file)),
    transformed: unit.filter((file) => NEEDS_VITE.includes(file)),
    shared: shared.filter((file) => !isSampled(file)),
    sampled: shared.filter(isSampled),
    cluster: files.filter((file) => isCluster(file) && !exclusive.has(file)),
    exclusive: files.filter((file) => exclusive.has(file)),
  };
}

/** The parts must not depend on the machine, so they assume that the unit tests have two cores. */
export function timeFile({ moduleId, project: { config } }: TestSpecification): TimedFile {
  const path = relative(import.meta.dirname, moduleId);
  const recorded = TIMES[path]?.[process.env['HERMES_THOROUGH'] === '1' ? 1 : 0] ?? 0;
  const workers = isCluster(path) ? config.maxWorkers : 2;
  return { path, seconds: Math.max(recorded, 0.2), stage: config.sequence.groupOrder, workers };
}

class ByRecordedTime extends BaseSequencer {
  override async shard(files: TestSpecification[]): Promise<TestSpecification[]> {
    const { index = 1, count = 1 } = this.ctx.config.shard ?? {};
    const part = divideFiles(files.map(timeFile), count)[index - 1];
    const paths = new Set(part?.files.map(({ path }) => path));
    return files.filter((file) => paths.has(timeFile(file).path));
  }

  /** Starting the longest files first keeps one of them from running alone at the end. */
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    // The files of a project stay together, because only consecutive files can share a process.
    const projects = Map.groupBy(await super.sort(files), ({ project }) => project);
    return [...projects.values()].flatMap((group) =>
      group.toSorted((a, b) => timeFile(b).seconds - timeFile(a).seconds),
    );
  }
}

export default defineConfig(({ mode }) => {
  const isThorough = !['quick', 'unit', 'remaining', 'ci'].includes(mode);
  process.env['HERMES_THOROUGH'] = isThorough ? '1' : '0';
  const { isolated, transformed, shared, sampled, cluster, exclusive } = selectTests(mode);
  const env = { HERMES_CASES: String(SAMPLED_SHARE * Number(process.env['HERMES_CASES'] ?? 1)) };
  return {
    test: {
      testNamePattern: isThorough ? '' : /^(?!.*\(nightly\))/s,
      disableConsoleIntercept: true,
      sequence: { sequencer: ByRecordedTime },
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
          test: { name: 'unit-sampled', include: sampled, isolate: false, env, ...UNIT, ...NATIVE },
        },
        {
          test: {
            name: 'cluster',
            include: cluster,
            ...CLUSTER,
            // Real processes depend on real time, so they run after the unit tests. The smoke test alone runs beside them.
            sequence: { groupOrder: mode === 'quick' ? 0 : 1 },
            maxWorkers: mode === 'quick' ? UNIT.maxWorkers : CLUSTER_WORKERS,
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
