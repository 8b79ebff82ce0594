import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testDirectory } from '../../../history/directory.case.ts';
import { readEnvFiles } from './env-files.ts';

const root = testDirectory();

test('reads the environment files that a command may load, but no named pipe', () => {
  for (const name of ['api', 'config']) mkdirSync(join(root, name));
  const read = ['.env.local', 'api/.env', 'config/test.env'];
  for (const file of [...read, 'config/other.env', 'notes.txt'])
    writeFileSync(join(root, file), `# A comment\nexport FILE="${file}"\n`);
  execFileSync('mkfifo', [join(root, '.env')]);
  const files = readEnvFiles('(cd api && make) && node --env-file=config/test.env x.js', root);
  expect(files.flatMap(Object.values)).toEqual(read);
});

test('reads an unquoted # both as a comment and as part of the value', () => {
  const directory = join(root, 'django');
  mkdirSync(directory);
  writeFileSync(join(directory, '.env'), 'SECRET_KEY=made#up # A comment\n');
  expect(readEnvFiles('', directory).flatMap(Object.values)).toEqual(['made', 'made#up']);
});
