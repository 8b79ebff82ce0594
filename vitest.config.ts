import { globSync } from 'node:fs';
import { defineConfig } from 'vitest/config';
import { BUNDLED } from './scripts/bundled.js';

if (!process.features.typescript) {
  throw new Error(
    `the tests need the checkout's Node 24, but this is Node ${process.versions.node}; run npm test or npx vitest.`,
  );
}

/** Half of the time that real clusters take. CI tries them, so does `CI=1 npm test`, and whoever names one of them. */
const SLOW = [
  'commands/{docker,fuzz,merge,targets}',
  'commands/cluster/cluster',
  'docs/{tutorial,reports/reports}',
  'src/harness/cluster/{rolling-kill,netns/netem}',
  'src/kv/server/leases',
].map((name) => `${name}.cluster.test.ts`);
const takesAll =
  process.env['CI'] !== undefined || process.argv.some((word) => word.includes('cluster.test'));

/**
 * The tests in these directories share a process, which saves loading and compiling their modules for each file. A
 * test that changes global state, or that measures threads or memory, must be listed in `NEEDS_ISOLATION`.
 */
const SHARED =
  '{workloads,src/{base,checkers,history,maelstrom,report,harness/{clients,nemesis,plan,runner,shrink,wire},kv/{bugs,codec,explore,protocols,replay,resp,scene,shrink,sim,simulate,trace}}}';
const NEEDS_ISOLATION = [
  'src/base/{pasteable,secrets,modules/import-file}',
  'src/checkers/online/memory',
  'src/history/scratch-file',
  'src/checkers/analyze/{brought*,check-in-worker}',
  'src/harness/plan/test-setup',
  'src/kv/bugs/finding-arguments',
].map((name) => `${name}.test.ts`);

const NOT_UNIT = ['**/*.cluster.test.ts', 'node_modules/**', 'dist/**'];
const UNIT = {
  // Some tests terminate their own threads, which occasionally takes down a parent thread and the whole run.
  pool: 'forks',
  setupFiles: ['scripts/unit-setup.js'],
  sequence: { groupOrder: 0 },
  maxWorkers: '100%', // The default leaves one core idle.
  testTimeout: 30_000,
};
const sharedTests = globSync(`${SHARED}/**/*.test.ts`, {
  cwd: import.meta.dirname,
  exclude: [...NOT_UNIT, ...NEEDS_ISOLATION],
});

export default defineConfig({
  test: {
    disableConsoleIntercept: true,
    globalSetup: 'scripts/quick-starts.js',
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
        'dist/{commands,src/{harness,report,cli}}/**/*.js',
      ],
      exclude: [
        '**/*.{test,case,bench}.{ts,tsx}',
        '**/*.{md,txt,d.ts}',
        '{src,dist/src}/harness/cluster/{hosts,docker/inside}/**',
        'src/web/playground/**', // It runs in a browser.
        ...BUNDLED.map((file) => `dist/${file}.js`),
      ],
      excludeAfterRemap: true,
      reporter: [['text', { skipFull: true }], 'json-summary'],
      thresholds: {
        'src/{kv/protocols,checkers}/**': { branches: 93 },
        '{src/!(kv|checkers)/**,src/kv/!(protocols)/**,commands/**,workloads/**}': { branches: 83 },
      },
    },
    projects: [
      {
        extends: true,
        test: {
          name: 'unit',
          include: [
            '{src,workloads,targets,commands,examples,bin,scripts,bench,docs}/**/*.test.{ts,tsx}',
          ],
          exclude: [...NOT_UNIT, ...sharedTests],
          ...UNIT,
        },
      },
      {
        extends: true,
        test: { name: 'unit-shared', include: sharedTests, isolate: false, ...UNIT },
      },
      {
        extends: true,
        test: {
          name: 'cluster',
          include: [
            '{src,workloads,targets,commands,examples,bin,scripts,docs}/**/*.cluster.test.ts',
          ],
          exclude: ['node_modules/**', 'dist/**', ...(takesAll ? [] : SLOW)],
          pool: 'forks',
          sequence: { groupOrder: 1 }, // Real processes depend on real time, so they run last and only a few at a time.
          maxWorkers: 2,
          testTimeout: 120_000,
          hookTimeout: 60_000,
        },
      },
    ],
  },
});
