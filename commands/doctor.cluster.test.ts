import { existsSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { Examination } from '../src/cli/doctor/examine.ts';
import { testDirectory } from '../src/history/directory.case.ts';
import { type Ended, start } from '../src/cli/start.case.ts';

const directory = testDirectory();

const doctor = (state: string): Promise<Ended> =>
  start(['doctor', '--json'], { HERMES_STATE: state }).ended;

test('examines this machine and leaves nothing behind', async () => {
  const { code, stdout } = await doctor(`${directory}/not/there/yet`);
  const found = JSON.parse(stdout) as Examination;
  expect(code).toBe(0);
  expect(found.ready).toBe(true);
  expect(found.runtimes).toContain('process');
  expect(found.findings.map(({ name }) => name)).toEqual(
    expect.arrayContaining([
      'system',
      'node',
      'disk',
      'sockets',
      'process',
      'netns',
      'redis-cli',
      'docker',
    ]),
  );
  for (const finding of found.findings) {
    expect(finding.description).not.toBe('');
    expect(finding.works || finding.fix !== undefined).toBe(true);
  }
  expect(existsSync(`${directory}/not`)).toBe(false);
});

test('keeps an existing state directory', async () => {
  expect((await doctor(directory)).code).toBe(0);
  expect(existsSync(directory)).toBe(true);
});

test('exits with 254 and suggests a fix if the machine cannot run a cluster', async () => {
  writeFileSync(`${directory}/file`, '');
  const { code, stdout } = await doctor(`${directory}/file/state`);
  expect(code).toBe(254);
  const found = JSON.parse(stdout) as Examination;
  expect(found.ready).toBe(false);
  const broken = found.findings.filter((finding) => finding.needed && !finding.works);
  expect(broken.map(({ name, fix }) => [name, fix])).toEqual([
    ['state-folder', 'Set HERMES_STATE to a directory that you own on a local disk.'],
  ]);
});
