import { existsSync, globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';

const root = fileURLToPath(new URL('..', import.meta.url));
const pages = globSync('{*,docs/**/*,src/*,examples/**/*,histories/*,bench/*}.md', {
  cwd: root,
  exclude: ['**/node_modules'],
});

test.each(pages)('every relative link in %s resolves', (page) => {
  const text = readFileSync(join(root, page), 'utf8');
  const links = Array.from(
    text.matchAll(/\]\(([^)#\s]+)(?:#[^)]*)?\)/g),
    ([, target]) => target ?? '',
  );
  const broken = links
    .filter((target) => !/^[a-z]+:/.test(target))
    .filter((target) => !existsSync(join(root, dirname(page), target)));
  expect(broken).toEqual([]);
});

test.each(pages)('every link to a heading in %s resolves', (page) => {
  const links = readFileSync(join(root, page), 'utf8').matchAll(/\]\(([^):#\s]+\.md)?#([^)]+)\)/g);
  for (const [, target, anchor] of links) {
    const path = target === undefined ? join(root, page) : join(root, dirname(page), target);
    expect(listAnchors(path), path).toContain(anchor);
  }
});

test('the index links to every page', () => {
  const index = readFileSync(join(root, 'docs/README.md'), 'utf8');
  const listed = globSync('{guides,reference,internals}/*.md', { cwd: join(root, 'docs') });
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
