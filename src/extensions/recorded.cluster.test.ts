/**
 * Opens the runs that the release 535ffe4 stored: a test file's experiment, trigger and comparison, a SQL run, and a hunt with its
 * recipe. The archive also has the application, which was tested in /tmp/project.
 */
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { extract } from 'tar';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { start } from '../cli/start.case.ts';
import { usePrivateStateDirectory } from '../cluster/lab.case.ts';
import { testDirectory } from '../history/directory.case.ts';

const root = testDirectory();
const state = usePrivateStateDirectory();
afterAll(() => state.remove());

beforeAll(async () => {
  const file = fileURLToPath(new URL('recorded/535ffe4.tar.gz', import.meta.url));
  await extract({ file, cwd: root });
  for (const path of globSync(join(root, '**', '*.json')))
    writeFileSync(path, readFileSync(path, 'utf8').replaceAll('/tmp/project', root));
});

async function hermes(command: string, run: string, ...flags: string[]) {
  const [directory = ''] = globSync(join(root, 'runs', run));
  const env = { NODE_PATH: resolve('node_modules') };
  const argv = [command, directory, ...flags, '--store', join(root, 'new')];
  const { code, stdout, stderr } = await start(argv, env).ended;
  return { code, directory, output: (stdout + stderr).replaceAll(/\s+/g, ' ') };
}

const HELD = '! A is held before this reaches redis: SET KEY 1';
const KILLED = 'is killed before this reaches redis: SADD KEY:b';

describe('a stored run', () => {
  test.each([
    ['schedule/*', `${HELD} B calls add on api2`],
    ['trap/*', KILLED],
    ['comparison/*', 'state is 1. In either serial order, it is 2.'],
    ['booking/*', 'the invariant no_double_booking was violated'],
  ])('of %s keeps its verdict and its evidence', async (run, evidence) => {
    expect(await hermes('check', run)).toMatchObject({
      code: 1,
      output: expect.stringContaining(evidence),
    });
  });

  test.each([
    ['comparison/*', 'report.html', 'both serial orders'],
    ['hunt-*/recipe-1', 'report.md', '4 of 4'],
  ])('of %s gets its %s', async (run, name, text) => {
    const { directory } = await hermes(
      'report',
      run,
      ...(name.endsWith('md') ? ['--markdown'] : []),
    );
    expect(readFileSync(join(directory, name), 'utf8')).toContain(text);
  });

  test('of a hunt can be merged', async () => {
    const { stdout } = await start(['merge', ...globSync(join(root, 'runs/hunt-*/hunt.json'))])
      .ended;
    expect(stdout).toContain('1 recipe matches 4 of 4 failures');
  });

  test.each([
    ['schedule/*', HELD],
    ['trap/*', KILLED],
    ['comparison/*', HELD],
    ['hunt-*/recipe-1', 'counted'],
  ])('of %s fails again when it is replayed (nightly)', async (run, evidence) => {
    expect(await hermes('replay', run)).toMatchObject({
      code: 1,
      output: expect.stringContaining(evidence),
    });
  });
});
