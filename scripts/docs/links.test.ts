import { existsSync, globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { ROOT } from './paths.ts';

const pages = globSync('{*,docs/**/*,src/*,examples/**/*,histories/*,bench/*}.md', {
  cwd: ROOT,
  exclude: ['**/node_modules'],
});

const DIRECTORIES = 'bench,bin,commands,docker,docs,examples,scripts,src,targets,workloads';
const files = globSync(`{*,{${DIRECTORIES}}/**/*}`, { cwd: ROOT, exclude: ['**/node_modules'] });
const pathEnds = new Set(
  files.flatMap((file) => file.split('/').map((_, i, parts) => parts.slice(i).join('/'))),
);

const CITED_PATH = new RegExp(
  [
    // Without a directory or backticks, a name such as Node.js is prose.
    /(?<![\w./*<>}$@:-])(?:[\w.-]+\/)+[\w.-]+\.(?:tsx?|js|md)\b/.source,
    /(?<=`)[\w-][\w.-]*\.(?:tsx?|md)(?=`)/.source,
    `(?<=\`)(?:${DIRECTORIES.replaceAll(',', '|')})/[\\w./-]+(?=\`)`,
  ].join('|'),
  'g',
);

/** Matches the files of a user's project, generated files and placeholders. */
const USER_PATH = /^\.\/|^(?:mine|hermes\.config|x\.[a-z.]+)\.ts$|\.d\.ts$|NAME/;

test.each(pages)('every relative link in %s resolves', (page) => {
  const text = readFileSync(join(ROOT, page), 'utf8');
  const links = Array.from(
    text.matchAll(/\]\(([^)#\s]+)(?:#[^)]*)?\)/g),
    ([, target]) => target ?? '',
  );
  const broken = links
    .filter((target) => !/^[a-z]+:/.test(target))
    .filter((target) => !existsSync(join(ROOT, dirname(page), target)));
  expect(broken).toEqual([]);
});

test.each(pages)('every link to a heading in %s resolves', (page) => {
  const links = readFileSync(join(ROOT, page), 'utf8').matchAll(/\]\(([^):#\s]+\.md)?#([^)]+)\)/g);
  for (const [, target, anchor] of links) {
    const path = target === undefined ? join(ROOT, page) : join(ROOT, dirname(page), target);
    expect(listAnchors(path), path).toContain(anchor);
  }
});

test.each([
  ['docs', '{{guides,reference,internals}/*,store/README}.md'],
  ['docs/store', '!(README).md'],
])('the index of %s links to every page', (directory, pattern) => {
  const index = readFileSync(join(ROOT, directory, 'README.md'), 'utf8');
  const listed = globSync(pattern, { cwd: join(ROOT, directory) });
  expect(listed).not.toEqual([]);
  expect(listed.filter((page) => !index.includes(`](${page})`))).toEqual([]);
});

test('every repository path in a source comment exists', () => {
  const broken = files
    // This file's samples cite missing paths on purpose.
    .filter((file) => /\.(?:tsx?|js)$/.test(file) && join(ROOT, file) !== import.meta.filename)
    .flatMap((file) => findBrokenPaths(listComments(read(file))).map((path) => `${file}: ${path}`));
  expect(broken).toEqual([]);
});

test.each(['src/README.md', 'src/checkers/README.md', 'CONTRIBUTING.md'])(
  'every repository path in %s exists',
  (page) => expect(findBrokenPaths(read(page))).toEqual([]),
);

test.each([
  ['/** See `gone/words.ts` and `base/words.ts`. */', ['gone/words.ts']],
  ['/**\n * See docs/gone.md.\n */', ['docs/gone.md']],
  ['run(); // See `gone.ts` and `src/gone`.', ['gone.ts', 'src/gone']],
  ['// See `../gone/words.ts`.', ['../gone/words.ts']],
  ['// Node.js loads ./mine.ts and https://example.com/gone.ts.', []],
  ["load('src/gone.ts');", []],
])('the broken paths of %j are %j', (source, broken) => {
  expect(findBrokenPaths(listComments(source))).toEqual(broken);
});

function read(path: string): string {
  return readFileSync(join(ROOT, path), 'utf8');
}

function listComments(source: string): string {
  return (source.match(/^\s*(?:\/\*|\* |\/\/).*| \/\/ .*/gm) ?? []).join('\n');
}

/** A path may omit its leading directories, as `plan/make-plan.ts` does, so it must only be the end of an existing one. */
function findBrokenPaths(text: string): string[] {
  return Array.from(text.matchAll(CITED_PATH), ([path]) => path).filter(
    (path) => !USER_PATH.test(path) && !pathEnds.has(path.replaceAll(/^(?:\.\.\/)+|\/$/g, '')),
  );
}

/** Returns the anchors that GitHub generates for the headings of a page. */
function listAnchors(path: string): string[] {
  return Array.from(readFileSync(path, 'utf8').matchAll(/^#+ (.*)$/gm), ([, heading = '']) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\w -]/g, '')
      .replaceAll(' ', '-'),
  );
}
