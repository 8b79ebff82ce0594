import { globSync } from 'node:fs';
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
  'commands/disk-steps.cluster',
  'examples/compose/compose.cluster',
  'src/extensions/sql/sql.cluster',
  'src/kv/protocols/epaxos/recovery',
  'src/kv/replicated/exactly-once.cluster',
  'src/kv/server/half-close.cluster',
  'src/kv/sim/{hermes,membership}',
].map((name) => `${name}.test.ts`);

/**
 * Unit tests share a process, which saves loading and compiling their modules for each file. These get their own,
 * because they change global state such as timers, the environment or the known secrets, or measure threads or memory.
 */
const NEEDS_ISOLATION = [
  '{bin,commands}/*',
  'src/base/{invocation,secrets,*timers,modules/import-file}',
  'src/checkers/{online/memory,analyze/{check-in-worker,user-modules}}',
  'src/cli/{explain,hermes-command,main,fuzz/{every-flag,plain-view},repl/*}',
  'src/cluster/{session,target/address,clock/clock-faults,netns/{fault-rules,probe},kubernetes/*}',
  'src/cluster/docker/{engine,packet-features,image/{base-image,image-lock}}',
  'src/history/scratch-file',
  'src/kv/{bugs/finding-arguments,server/{client-server,response-delay}}',
  'src/report/markdown/bug-report',
  'src/runner/{run/log-times,setup/test-setup}',
  'src/search/hunt/hunt-loop',
  'targets/url/*',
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
  const isolated = new Set(find(NEEDS_ISOLATION));
  const unit = files.filter((file) => !isCluster(file));
  return {
    isolated: unit.filter((file) => isolated.has(file)),
    transformed: unit.filter((file) => NEEDS_VITE.includes(file)),
    shared: unit.filter((file) => !isolated.has(file) && !NEEDS_VITE.includes(file)),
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
  // CI sets this to 1, so that it runs all the random cases of the quick tests too.
  if (mode === 'quick') process.env['HERMES_CASES'] ??= '0.25';
  if (mode === 'quick' || mode === 'rest')
    process.env['HERMES_SEEDS'] ??= mode === 'quick' ? '10' : '24';
  else process.env['HERMES_THOROUGH'] ??= '1';
  return {
    test: {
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
