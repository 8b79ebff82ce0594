/** Every bundled package gets a notice, or the build fails. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testDirectory } from '../src/history/directory.case.ts';
import { formatLicenses } from './licenses.ts';

const root = testDirectory();

/** Creates a package, and returns the path of its module. */
function createPackage(name: string, license: string, files: Record<string, string>): string {
  const directory = join(root, 'node_modules', name);
  mkdirSync(directory, { recursive: true });
  const manifest = JSON.stringify({ name, version: '1.0.0', license });
  for (const [file, text] of Object.entries({ 'package.json': manifest, 'index.js': '', ...files }))
    writeFileSync(join(directory, file), text);
  return join(directory, 'index.js');
}

test('the licence and notice files of a package are included, and our own modules are skipped', () => {
  const module = createPackage('@a/b', 'Apache-2.0', { LICENSE: 'terms', NOTICE: 'credits' });
  expect(formatLicenses([module, join(root, 'src/own.ts')])).toMatch(
    /libraries\.\n\n## @a\/b - 1\.0\.0 \(Apache-2\.0\)\n\nterms\n\ncredits\n$/,
  );
});

test('packages with the same notice share it', () => {
  const modules = ['two', 'one'].map((name) => createPackage(name, 'ISC', { LICENSE: 'terms' }));
  expect(formatLicenses(modules)).toMatch(
    /libraries\.\n\n## one - 1\.0\.0 \(ISC\)\n\n## two - 1\.0\.0 \(ISC\)\n\nterms\n$/,
  );
});

test('an MIT package without a licence file gets the terms and the copyright of its source', () => {
  const module = createPackage('bare', 'MIT', { 'index.js': '// Copyright (c) Example Ltd.\n' });
  expect(formatLicenses([module])).toContain('Copyright (c) Example Ltd.\n\nPermission is hereby');
});

test.each(['MIT', 'ISC'])('an %s package without any notice fails the build', (license) => {
  const module = createPackage(`silent-${license}`, license, {});
  expect(() => formatLicenses([module])).toThrow('no licence text was found');
});
