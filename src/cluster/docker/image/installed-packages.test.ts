import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testDirectory } from '../../../history/directory.case.ts';
import { resolveDependencies, parsePackages, toTarEntries } from './installed-packages.ts';

const directory = testDirectory();

const line = (name: string, needs = '', provides = '', essential = 'no', status = 'ii '): string =>
  [status, name, '1', essential, provides, '', needs].join('\t');

const PACKAGES = parsePackages(
  [
    line('store', 'lib (>= 2), runtime | other-runtime, mailer:any | post'),
    line('lib', 'store'),
    line('java', '', 'other-runtime (= 17), jre'),
    line('post'),
    line('shell', '', '', 'yes'),
    line('unrelated'),
    line('runtime', '', '', 'no', 'rc '),
  ].join('\n'),
);

test('includes dependencies, virtual packages and essential packages', () => {
  const names = resolveDependencies(PACKAGES, ['store'])?.map(({ name }) => name);
  expect(names?.toSorted()).toEqual(['java', 'lib', 'post', 'shell', 'store']);
});

test('treats a removed package as not installed', () => {
  expect(resolveDependencies(PACKAGES, ['store', 'runtime'])).toBeUndefined();
});

test.each([
  [0o644, 1],
  [0o640, 0],
  [0o600, 0],
])('copies a file only if everyone can read it (case %#)', (mode, count) => {
  const file = join(directory, String(mode));
  writeFileSync(file, 'text');
  chmodSync(file, mode);
  expect(toTarEntries(file)).toHaveLength(count);
});
