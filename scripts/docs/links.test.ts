import { existsSync, globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { ROOT } from './paths.ts';

const pages = globSync('{*,docs/**/*,src/*,examples/**/*,histories/*,bench/*}.md', {
  cwd: ROOT,
  exclude: ['**/node_modules'],
});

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

/** Returns the anchors that GitHub generates for the headings of a page. */
function listAnchors(path: string): string[] {
  return Array.from(readFileSync(path, 'utf8').matchAll(/^#+ (.*)$/gm), ([, heading = '']) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\w -]/g, '')
      .replaceAll(' ', '-'),
  );
}
