import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { testDirectory } from '../../../history/directory.case.ts';
import { listExpansions, readEnvFiles } from './env-files.ts';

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

function createProject(name: string, file: string, text: string): string {
  const directory = join(root, name);
  for (const each of ['.git', dirname(file)]) mkdirSync(join(directory, each), { recursive: true });
  writeFileSync(join(directory, file), text);
  return directory;
}

test.each([
  ['an unquoted #', 'KEY=made#up # A comment\n', ['made', 'made#up']],
  ['a colon', 'KEY: made-up\n', ['made-up']],
  ['two definitions', 'KEY="first"\nKEY=last\n', ['last', 'first']],
  ['a byte order mark and CRLF', '\uFEFFKEY=made up\r\nOTHER=1\r\n', ['made up']],
  ['over a megabyte', `KEY=made-up\n#${'-'.repeat(1e6)}`, []],
])('has the values that any loader reads from a file with %s', (name, text, expected) => {
  const files = readEnvFiles('', createProject(name, '.env', text));
  expect(files.flatMap(({ variables }) => variables['KEY'] ?? [])).toEqual(expected);
});

test("reads the .env beside a Django project's settings", () => {
  const directory = createProject('django', 'mysite/.env', 'SECRET_KEY=made-up');
  expect(readValues('python manage.py runserver', directory)).toEqual(['made-up']);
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

test.each([
  [String.raw`made\$up`, ['made$up']],
  ['$WORD-${WORD}', ['first-first', 'second-second']],
  ['${INHERITED}', ['inherited']],
  ['${MISSING:-made-up}', ['made-up']],
  ['${WORD:-made-up}', ['first', 'second', 'made-up']],
  ['${MISSING-${WORD:+made-up}}', ['made-up']],
  ['${INDIRECT}', ['inherited!']],
  ['${INHERITED:?is required}', ['inherited']],
  ['${MISSING:?is required}', ['']],
  ['order-$9fKq', ['']],
  ['long-made-up$9fKq', ['long-made-up']],
  ['redis://app:order-$9fKq@host', ['redis://app:@host']],
  ['redis://app:$INHERITED@$MISSING', ['redis://app:inherited@']],
])('expands %s as any loader may', (value, expected) => {
  const files = [
    { path: '.env', variables: { KEY: value, WORD: 'first', INDIRECT: '$INHERITED!' } },
    { path: '.env.local', variables: { WORD: 'second' } },
  ];
  const values = listExpansions(files, { INHERITED: 'inherited' }).flatMap(({ KEY }) => KEY ?? []);
  expect(new Set(values)).toEqual(new Set(expected));
});

test('the expansion of a variable that refers to itself ends', () => {
  const files = [{ path: '.env', variables: { KEY: '$KEY'.repeat(20) } }];
  expect(listExpansions(files, {})).toHaveLength(2);
});
