/** Simulates cgroup v1 and v2 with ordinary directories and files. */
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testDirectory } from '../history/directory.case.ts';
import { cpuGroups } from './cpu-limit.ts';

const all = testDirectory();

/**
 * Creates a fake cgroup hierarchy from the contents of /proc/self/cgroup and the existing groups with their
 * controllers.
 */
function kernel(own: string, directories: Readonly<Record<string, string>>) {
  const dir = mkdtempSync(join(all, 'cgroup-'));
  writeFileSync(join(dir, 'own'), own);
  for (const [directory, controllers] of Object.entries(directories)) {
    mkdirSync(join(dir, 'root', directory), { recursive: true });
    writeFileSync(join(dir, 'root', directory, 'cgroup.procs'), '');
    writeFileSync(join(dir, 'root', directory, 'cgroup.subtree_control'), controllers);
  }
  const root = join(dir, 'root');
  const make = cpuGroups(root, join(dir, 'own'));
  const read = (path: string): string => readFileSync(join(root, path), 'utf8');
  return { make, read };
}

const PREFIX = `hermes-bench-${process.pid}`;

test('cgroup v2: sets a quota with a short period under the group of this process', () => {
  const { make, read } = kernel('0::/user/shell\n', { 'user/shell': 'cpu memory', user: 'cpu' });
  if (typeof make === 'string') return expect.fail(make);
  const group = make('n1');
  group.addProcesses([12]);
  group.limit(0.2);
  expect(read(`user/shell/${PREFIX}-n1/cgroup.procs`)).toBe('12');
  expect(read(`user/shell/${PREFIX}-n1/cpu.max`)).toBe('1000 5000');
  group.limit(1.5);
  expect(read(`user/shell/${PREFIX}-n1/cpu.max`)).toBe('3000 2000');
  group.limit(undefined);
  expect(read(`user/shell/${PREFIX}-n1/cpu.max`)).toBe('max 2000');
});

test('cgroup v1: sets the same quota through the v1 files', () => {
  const { make, read } = kernel('4:memory:/x\n3:cpu,cpuacct:/\n0::/\n', { cpu: '' });
  if (typeof make === 'string') return expect.fail(make);
  const group = make('n1');
  group.limit(0.25);
  expect(read(`cpu/${PREFIX}-n1/cpu.cfs_quota_us`)).toBe('1000');
  expect(read(`cpu/${PREFIX}-n1/cpu.cfs_period_us`)).toBe('4000');
  group.limit(undefined);
  expect(read(`cpu/${PREFIX}-n1/cpu.cfs_quota_us`)).toBe('-1');
});

test('returns the reason if no cgroup can be created', () => {
  expect(kernel('0::/gone\n', {}).make).toMatch(/cannot create a cgroup/);
  expect(cpuGroups('/nowhere', '/nowhere')).toMatch(/does not support cgroups/);
});
