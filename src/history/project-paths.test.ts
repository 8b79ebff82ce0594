import {
  cpSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { testDirectory } from './directory.case.ts';
import { hideHome, resolvePaths, writeWithPaths } from './project-paths.ts';

afterEach(() => void vi.restoreAllMocks());

function workIn(dir: string): void {
  vi.spyOn(process, 'cwd').mockReturnValue(dir);
}

function create(root: string, ...files: readonly string[]): void {
  for (const file of files) {
    mkdirSync(dirname(join(root, file)), { recursive: true });
    writeFileSync(join(root, file), '');
  }
}

function describePaths(project: string): object {
  return { target: join(project, 'db.ts'), args: [`--config=${project}/conf/db.conf`] };
}

/** Returns a directory whose project `a` has a stored document in `sub/run`. */
async function store(): Promise<string> {
  const root = testDirectory();
  create(join(root, 'a'), '.git', 'db.ts', 'conf/db.conf', 'sub/run/plan.json');
  await writeWithPaths(join(root, 'a/sub/run/plan.json'), describePaths(join(root, 'a')));
  return root;
}

function read(dir: string): unknown {
  return resolvePaths(JSON.parse(readFileSync(join(dir, 'plan.json'), 'utf8')), dir);
}

test('a clone uses its own files, wherever the document is in it', async () => {
  const root = await store();
  cpSync(join(root, 'a'), join(root, 'b'), { recursive: true });
  renameSync(join(root, 'b/sub/run'), join(root, 'b/regression'));
  expect(read(join(root, 'b/regression'))).toEqual(describePaths(join(root, 'b')));
});

test('nearer files with the same names do not replace those of the repository', async () => {
  const root = await store();
  create(join(root, 'a/sub'), 'db.ts', 'conf/db.conf');
  expect(read(join(root, 'a/sub/run'))).toEqual(describePaths(join(root, 'a')));
});

test('missing files are not taken from outside the repository', async () => {
  const root = await store();
  create(root, 'db.ts', 'conf/db.conf');
  for (const name of ['db.ts', 'conf']) rmSync(join(root, 'a', name), { recursive: true });
  expect(read(join(root, 'a/sub/run'))).toEqual(describePaths(join(root, 'a')));
});

test('a project may leave its repository, and become part of another', async () => {
  const root = await store();
  rmSync(join(root, 'a/.git'));
  expect(read(join(root, 'a/sub/run'))).toEqual(describePaths(join(root, 'a')));
  create(root, '.git');
  expect(read(join(root, 'a/sub/run'))).toEqual(describePaths(join(root, 'a')));
});

test('stores no home directory, and keeps every other string', async () => {
  const root = await store();
  const others = ['/usr/bin/db', './db.ts', 'redis:7', join(root, 'a/items'), join(root, 'ab')];
  const document = { bin: join(homedir(), 'bin/db'), others };
  const file = join(root, 'a/plan.json');
  await writeWithPaths(file, document);
  expect(JSON.parse(readFileSync(file, 'utf8'))).toEqual({ bin: '<home>/bin/db', others });
  expect(read(join(root, 'a'))).toEqual(document);
});

test('text that looks like a stored path stays as it is', async () => {
  const dir = testDirectory();
  const document = { args: ['<project>/a', '--b=<home>/b', '<<project>/c', 'd <project>/d'] };
  await writeWithPaths(join(dir, 'plan.json'), document);
  expect(read(dir)).toEqual(document);
});

test('a project without a repository keeps its files, although others have the same names', async () => {
  const root = testDirectory();
  const project = join(root, 'a');
  for (const dir of [root, project, join(project, 'sub')]) create(dir, 'db.ts', 'conf/db.conf');
  create(project, 'sub/run/plan.json');
  workIn(project);
  await writeWithPaths(join(project, 'sub/run/plan.json'), describePaths(project));
  workIn(root);
  expect(read(join(project, 'sub/run'))).toEqual(describePaths(project));
  create(root, '.git');
  expect(read(join(project, 'sub/run'))).toEqual(describePaths(project));
});

test('a document from a store outside the project works there, and in any clone', async () => {
  const root = await store();
  create(root, 'store/run/plan.json', 'db.ts', 'conf/db.conf');
  workIn(join(root, 'a/sub'));
  await writeWithPaths(join(root, 'store/run/plan.json'), describePaths(join(root, 'a')));
  cpSync(join(root, 'a'), join(root, 'b'), { recursive: true });
  cpSync(join(root, 'store/run'), join(root, 'b/regression'), { recursive: true });
  workIn(testDirectory());
  expect(read(join(root, 'store/run'))).toEqual(describePaths(join(root, 'a')));
  expect(read(join(root, 'b/regression'))).toEqual(describePaths(join(root, 'b')));
});

test.each([
  ['link', 'a'],
  ['a', 'link'],
])(
  'a symbolic link may lead to the project: the store in %s, the files in %s',
  async (dir, files) => {
    const root = await store();
    symlinkSync('a', join(root, 'link'));
    await writeWithPaths(join(root, dir, 'sub/run/plan.json'), describePaths(join(root, files)));
    cpSync(join(root, 'a'), join(root, 'b'), { recursive: true });
    expect(read(join(root, 'b/sub/run'))).toEqual(describePaths(join(root, 'b')));
  },
);

test('the absolute paths of earlier releases stay, even beside a file with that name', async () => {
  const root = await store();
  expect(resolvePaths(describePaths('/old'), join(root, 'a'))).toEqual(describePaths('/old'));
});

test('hides the home directory only at the start of a path', () => {
  const home = homedir();
  expect(hideHome(`--dir=${home}/a /var${home}/a ${home}2/a`)).toBe(
    `--dir=~/a /var${home}/a ${home}2/a`,
  );
});
