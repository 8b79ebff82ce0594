import { globSync, readFileSync } from 'node:fs';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

if (!process.features.typescript) {
  throw new Error(
    `the tests need the checkout's Node 24, but this is Node ${process.versions.node}; run npm test or npx vitest.`,
  );
}

/** `npm test` leaves out these unit tests, each of which takes more than four seconds. */
const SLOW = [
  'commands/findings.test.ts',
  'scripts/docs/findings.test.ts',
  'src/api.test.ts',
  'src/bench/load/clients.test.ts',
  'src/checkers/analyze/check-in-worker.test.ts',
  'src/checkers/analyze/check-registers.test.ts',
  'src/checkers/analyze/explain-suspects.test.ts',
  'src/checkers/analyze/external-formats.test.ts',
  'src/checkers/analyze/external-shapes.test.ts',
  'src/checkers/analyze/parallel-keys.test.ts',
  'src/checkers/check-columnar.test.ts',
  'src/checkers/corpus.test.ts',
  'src/checkers/elle/corpus.test.ts',
  'src/checkers/elle/decide-level.test.ts',
  'src/checkers/elle/edge-cases.test.ts',
  'src/checkers/elle/garbage.test.ts',
  'src/checkers/linearizability/brute-force.test.ts',
  'src/checkers/linearizability/evidence.test.ts',
  'src/checkers/linearizability/frontier/depth-first.test.ts',
  'src/checkers/linearizability/frontier/tiers.test.ts',
  'src/checkers/linearizability/self-check.test.ts',
  'src/checkers/linearizable-updates.test.ts',
  'src/checkers/models/in-place.test.ts',
  'src/checkers/online/memory.test.ts',
  'src/checkers/online/online-checker.test.ts',
  'src/checkers/properties/properties.test.ts',
  'src/checkers/suspect-rows.test.ts',
  'src/cli/merge/merge-shards.test.ts',
  'src/cli/new-file.test.ts',
  'src/cluster/proxy/streams.test.ts',
  'src/nemesis/constraints.test.ts',
  'src/history/import/columnar/operation-rows.test.ts',
  'src/history/read-columnar.test.ts',
  'src/history/encodings.test.ts',
  'src/history/formats/write-history.test.ts',
  'src/history/limits.test.ts',
  'src/kv/bugs/detect-bug.test.ts',
  'src/kv/protocols/craq/craq.test.ts',
  'src/kv/protocols/epaxos/recovery.test.ts',
  'src/kv/protocols/hermes/model.test.ts',
  'src/kv/protocols/hermes/scripts.test.ts',
  'src/kv/protocols/hermes/survivor.test.ts',
  'src/kv/protocols/hermes/tla/tla-model.test.ts',
  'src/kv/replay/releases.test.ts',
  'src/kv/server/faulty-disk.test.ts',
  'src/kv/sim/hermes-bugs.test.ts',
  'src/kv/sim/hermes.test.ts',
  'src/kv/sim/invariant-monitor.test.ts',
  'src/kv/sim/membership-bugs.test.ts',
  'src/kv/sim/membership.test.ts',
  'src/kv/simulate/simulate-plan.test.ts',
  'src/kv/simulate/simulated-batch.test.ts',
  'src/kv/target/replica-admin.test.ts',
  'src/report/check-report.test.ts',
  'targets/promises.test.ts',
];
const SMOKE = 'commands/smoke.cluster.test.ts';
/** These run each protocol mode with 10 seeds in `npm test` and with 60 to 100 otherwise. */
const CONFORMANCE =
  'src/kv/protocols/*/{abd,craq,epaxos,gryff,hermes,paxos,raft,solo,wpaxos,zab}.test.ts';
/** CI runs only some of the seeds or variants of these files. */
const REDUCED = [
  'examples/compose/compose.cluster',
  'src/extensions/sql/sql.cluster',
  'src/kv/protocols/epaxos/recovery',
  'src/kv/replicated/exactly-once.cluster',
  'src/kv/server/half-close.cluster',
  'src/kv/sim/{hermes,membership}',
].map((name) => `${name}.test.ts`);

/**
 * The tests in these directories share a process, which saves loading and compiling their modules for each file. A
 * test that changes global state, or that measures threads or memory, must be listed in `NEEDS_ISOLATION`.
 */
const SHARED =
  '{workloads,src/{base,checkers,history,maelstrom,report,nemesis,runner,cluster/wire,search/shrink,kv/{bugs,codec,explore,protocols,replay,resp,scene,shrink,sim,simulate,table,trace}}}';
const NEEDS_ISOLATION = [
  'src/base/{invocation,secrets,modules/import-file}',
  'src/checkers/online/memory',
  'src/history/scratch-file',
  'src/checkers/analyze/{check-in-worker,user-modules}',
  'src/runner/setup/test-setup',
  'src/kv/bugs/finding-arguments',
  'src/report/markdown/bug-report',
].map((name) => `${name}.test.ts`);

/**
 * Node imports the tests itself, because code that Vite has transformed is slower to load and to run. These tests need
 * Vite for JSX or for `vi.mock`. Coverage needs it for all tests.
 */
const NEEDS_VITE = ['src/cli/doctor/findings.test.ts', 'src/cli/fuzz/live-view.test.tsx'];
const NATIVE = {
  experimental: { viteModuleRunner: process.argv.includes('--coverage'), nodeLoader: false },
};

const TESTS = '{src,workloads,targets,commands,examples,bin,scripts,bench}/**/*.test.{ts,tsx}';
const UNIT = {
  // Some tests terminate their own threads, which occasionally takes down a parent thread and the whole run.
  pool: 'forks',
  setupFiles: ['scripts/unit-setup.js'],
  sequence: { groupOrder: 0 },
  maxWorkers: '100%', // The default leaves one core idle.
  testTimeout: 30_000,
};

function find(patterns: string | readonly string[], exclude: readonly string[] = []): string[] {
  return globSync(patterns, { cwd: import.meta.dirname, exclude: [...exclude, '**/node_modules'] });
}

/**
 * `--mode quick` is `npm test`, `--mode rest` is what CI runs after it, and `--mode nightly` is what CI leaves out. Any
 * other mode runs everything.
 */
function selectTests(
  mode: string,
): Record<'isolated' | 'transformed' | 'shared' | 'cluster', string[]> {
  const missing = SLOW.filter((file) => find(file).length === 0);
  if (missing.length > 0) throw new Error(`SLOW lists missing files: ${missing.join(', ')}`);
  const isSlow = (file: string): boolean =>
    SLOW.includes(file) || (isCluster(file) && file !== SMOKE);
  const reduced = find([CONFORMANCE, ...REDUCED]);
  const files = find(TESTS).filter((file) => {
    if (mode === 'quick') return !isSlow(file);
    if (mode === 'rest') return isSlow(file) && !isNightly(file);
    return mode !== 'nightly' || isNightly(file) || reduced.includes(file);
  });
  // The directory of `external.case.ts` is removed after the first file that imports it.
  const canShare = (file: string): boolean =>
    !readFileSync(new URL(file, import.meta.url), 'utf8').includes('/external.case.ts');
  const shared = new Set(find(`${SHARED}/**/*.test.ts`, NEEDS_ISOLATION).filter(canShare));
  const unit = files.filter((file) => !isCluster(file));
  return {
    isolated: unit.filter((file) => !shared.has(file) && !NEEDS_VITE.includes(file)),
    transformed: unit.filter((file) => NEEDS_VITE.includes(file)),
    shared: unit.filter((file) => shared.has(file)),
    cluster: files.filter(isCluster),
  };
}

/** These take minutes. Starting them first keeps one of them from running alone at the end. */
const LONGEST = [
  'scripts/docs/guides',
  'commands/targets',
  'commands/kubernetes',
  'commands/exact',
  'examples/compose/compose',
].map((name) => `${name}.cluster.test.ts`);

class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number =>
      LONGEST.some((name) => moduleId.endsWith(name)) ? 0 : 1;
    return (await super.sort(files)).toSorted((a, b) => rank(a) - rank(b));
  }
}

function isCluster(file: string): boolean {
  return file.endsWith('.cluster.test.ts') || isNightly(file);
}

function isNightly(file: string): boolean {
  return file.endsWith('.nightly.test.ts');
}

export default defineConfig(({ mode }) => {
  const { isolated, transformed, shared, cluster } = selectTests(mode);
  if (mode === 'quick' || mode === 'rest')
    process.env['HERMES_SEEDS'] ??= mode === 'quick' ? '10' : '24';
  else process.env['HERMES_THOROUGH'] ??= '1';
  return {
    test: {
      disableConsoleIntercept: true,
      sequence: { sequencer: LongestFirst },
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
            ...NATIVE,
            pool: 'forks',
            // Real processes depend on real time, so they run last and only three files at a time.
            sequence: { groupOrder: 1 },
            maxWorkers: 3,
            testTimeout: 120_000,
            hookTimeout: 60_000,
          },
        },
      ].map((project) => ({ extends: true as const, ...project })),
    },
  };
});
