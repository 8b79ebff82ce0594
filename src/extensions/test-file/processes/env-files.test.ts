import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testDirectory } from '../../../history/directory.case.ts';
import { readEnvFiles } from './env-files.ts';

const root = testDirectory();
mkdirSync(join(root, '.git'));

function readValues(command: string, directory: string): string[] {
  return readEnvFiles(command, directory).flatMap(({ variables }) => Object.values(variables));
}

test('reads the environment files that a command may load, but no named pipe', () => {
  for (const name of ['api', 'config']) mkdirSync(join(root, name));
  const read = ['.env.local', 'api/.env', 'config/test.env'];
  for (const file of [...read, 'config/other.env', 'notes.txt'])
    writeFileSync(join(root, file), `# A comment\nexport FILE="${file}"\n`);
  execFileSync('mkfifo', [join(root, '.env')]);
  const values = readValues('(cd api && make) && node --env-file=config/test.env x.js', root);
  expect(values).toEqual(read);
});

test('reads an unquoted # both as a comment and as part of the value', () => {
  const directory = join(root, 'django');
  mkdirSync(join(directory, '.git'), { recursive: true });
  writeFileSync(join(directory, '.env'), 'SECRET_KEY=made#up # A comment\n');
  expect(readValues('', directory)).toEqual(['made', 'made#up']);
});

test('reads the files of every directory up to the root of the repository', () => {
  for (const name of ['shop/.git', 'shop/api/test'])
    mkdirSync(join(root, name), { recursive: true });
  for (const file of ['outside.env', 'shop/.env', 'shop/api/.env'])
    writeFileSync(join(root, file), `FILE=${file}`);
  expect(readValues('npm start', join(root, 'shop/api/test'))).toEqual([
    'shop/api/.env',
    'shop/.env',
  ]);
});
