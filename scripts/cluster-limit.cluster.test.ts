/** Runs mock cluster tests under the real configuration, and counts how many of them overlap. */
import { spawnSync } from 'node:child_process';
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { testDirectory } from '../src/history/directory.case.ts';
import { CLUSTER_WORKERS } from '../vitest.config.ts';

const ROOT = join(import.meta.dirname, '..');
const directory = testDirectory();
const log = join(directory, 'events.log');

/** The configuration differs from the real one only in its files. */
const CONFIG = `import configure from ${JSON.stringify(join(ROOT, 'vitest.config.ts'))};
  const projects = configure({ mode: 'test' })
    .test.projects.filter(({ test }) => test.name.startsWith('cluster'))
    .map(({ test }) => ({ test: { ...test, include: [test.name + '.*.test.js'] } }));
  export default { test: { projects } };`;

/**
 * Writes a file that holds a mock cluster in its hook, and one in each of its concurrent tests. The hook waits until every
 * worker has started, so that the limit is reached on any machine.
 */
function writeTestFile(project: string, name: string, tests: number): void {
  writeFileSync(
    join(directory, `${project}.${name}.test.js`),
    `import { appendFileSync, readFileSync } from 'node:fs';
    import { setTimeout as sleep } from 'node:timers/promises';
    import { beforeAll, test } from 'vitest';
    const log = ${JSON.stringify(log)};
    async function holdCluster(wait) {
      appendFileSync(log, 'start ${project}\\n');
      await wait();
      appendFileSync(log, 'stop ${project}\\n');
    }
    beforeAll(() => holdCluster(async () => {
      while (readFileSync(log, 'utf8').match(/start/g).length < ${CLUSTER_WORKERS}) await sleep(20);
      await sleep(1000);
    }));
    for (let i = 0; i < ${tests}; i++)
      test.concurrent('test ' + i, { timeout: 4000 }, () => holdCluster(() => sleep(200)));`,
  );
}

/** Returns the projects of the running clusters, after each event. */
function readOverlaps(): string[][] {
  const running: string[] = [];
  const lines = readFileSync(log, 'utf8').trim().split('\n');
  return lines.map((line) => {
    const [event, project = ''] = line.split(' ');
    if (event === 'start') running.push(project);
    else running.splice(running.indexOf(project), 1);
    return [...running];
  });
}

let run: ReturnType<typeof spawnSync>;

beforeAll(() => {
  symlinkSync(join(ROOT, 'node_modules'), join(directory, 'node_modules'));
  writeFileSync(join(directory, 'vitest.config.mjs'), CONFIG);
  // The last tests of this file wait for longer than their timeout.
  writeTestFile('cluster', 'long', 25);
  for (let i = 0; i < CLUSTER_WORKERS; i++) writeTestFile('cluster', `short-${i}`, 2);
  for (const name of ['a', 'b']) writeTestFile('cluster-exclusive', name, 2);
  const vitest = join(ROOT, 'node_modules/vitest/vitest.mjs');
  run = spawnSync(process.execPath, [vitest, 'run', '--no-cache'], {
    cwd: directory,
    encoding: 'utf8',
    timeout: 110_000,
  });
}, 120_000);

test('the limit holds across files, hooks and concurrent tests', () => {
  expect(Math.max(...readOverlaps().map(({ length }) => length))).toBe(CLUSTER_WORKERS);
});

test('an exclusive file runs alone', () => {
  const overlaps = readOverlaps().filter((running) => running.includes('cluster-exclusive'));
  expect(new Set(overlaps.map(({ length }) => length))).toEqual(new Set([1]));
});

test('the time for which a test waits does not count towards its timeout', () => {
  expect(run.status, [run.stdout, run.stderr].join('\n')).toBe(0);
});
