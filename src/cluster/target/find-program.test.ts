import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { NodeInfo } from './node-info.ts';
import type { StartOptions } from './program.ts';
import type { Target } from '../target.ts';
import { resolveBuild, findProgram, installCommand, withBuild } from './find-program.ts';

let dir = '';
const need = (program: string) => ({
  program,
  package: 'some-db',
  folders: [join(dir, '*', 'bin')],
  version: ['--version'],
});
const target = (...programs: string[]): Target =>
  ({
    name: 'some',
    needs: programs.map(need),
    program: () => ({ command: 'hermes-some-db', args: ['x'] }),
  }) as unknown as Target;

beforeAll(() => {
  dir = mkdtempSync(join(tmpdir(), 'hermes-find-'));
  for (const version of ['9', '15']) {
    mkdirSync(join(dir, version, 'bin'), { recursive: true });
    const file = join(dir, version, 'bin', 'hermes-some-db');
    writeFileSync(file, `#!/bin/sh\necho "some db, version ${version}.2-rc.1 (x86)"\n`);
    chmodSync(file, 0o755);
  }
});
afterAll(() => rmSync(dir, { recursive: true, force: true }));

test('finds the newest of several versions and reports its version', async () => {
  const newest = join(dir, '15', 'bin', 'hermes-some-db');
  expect(findProgram(need('hermes-some-db'))).toBe(newest);
  expect(findProgram(need('hermes-no-db'))).toBeUndefined();
  const build = await resolveBuild(target('hermes-some-db'), undefined);
  expect(build).toEqual({
    path: newest,
    version: '15.2-rc.1',
    sha256: expect.stringMatching(/^[0-9a-f]{64}$/),
  });
});

test('names a missing program and the command that installs it', async () => {
  await expect(resolveBuild(target('hermes-no-db'), undefined)).rejects.toMatchObject({
    message: expect.stringContaining('hermes-no-db'),
    hint: expect.stringContaining(installCommand([need('hermes-no-db')])),
  });
});

test('looks for a non-Debian package in its own directory', () => {
  const mongod = { program: 'mongod', package: 'mongodb', from: 'conda-forge' } as const;
  expect(installCommand([mongod])).toBe('micromamba create -p /opt/mongodb -c conda-forge mongodb');
  expect(installCommand([need('a'), need('b'), mongod], 'apt-get')).toMatch(
    /^apt-get install some-db && micro/,
  );
});

test.each([
  ['apt-get', 'apt-get install mariadb-server galera-4'],
  ['dnf', 'dnf install mariadb-server mariadb-server-galera'],
  ['brew', 'brew install mariadb, and install libgalera_smm.so in a directory on your PATH'],
  [null, 'install mariadbd, libgalera_smm.so in a directory on your PATH'],
] as const)('adapts the install hint to the package manager %s', (manager, line) => {
  const needs = [
    { program: 'mariadbd', package: 'mariadb-server' },
    { program: 'libgalera_smm.so', package: 'galera-4' },
  ];
  expect(installCommand(needs, manager)).toBe(line);
});

test('prefers an earlier directory pattern to a later one', () => {
  const directories = [join(dir, '9', 'bin'), join(dir, '*', 'bin')];
  const found = findProgram({ ...need('hermes-some-db'), folders: directories });
  expect(found).toBe(join(dir, '9', 'bin', 'hermes-some-db'));
});

test("uses the user's build instead of the installed one", async () => {
  const own = join(dir, '9', 'bin', 'hermes-some-db');
  const build = await resolveBuild(target('hermes-some-db'), own);
  expect(build?.version).toBe('9.2-rc.1');
  const created = withBuild(target('hermes-some-db'), build);
  const started = created.program?.({} as NodeInfo, {} as StartOptions);
  expect(started?.command).toBe(own);
  expect(started?.env?.['PATH']).toContain(join(dir, '9', 'bin'));
  await expect(resolveBuild(target('hermes-some-db'), join(dir, 'nope'))).rejects.toThrow(
    'is not an executable file',
  );
});
