import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

const read = (path: string): string => readFileSync(new URL(path, import.meta.url), 'utf8');

test('the guide has one row for each reason of an unknown verdict', () => {
  const [union = ''] = /type UnknownReason =[^;]+/.exec(read('../src/api.declarations.txt')) ?? [];
  const reasons = Array.from(union.matchAll(/'([a-z-]+)'/g), ([, reason]) => reason);
  const rows = Array.from(
    read('guides/unknown.md').matchAll(/^\| `([a-z-]+)` \|/gm),
    ([, reason]) => reason,
  );
  expect(reasons).not.toEqual([]);
  expect(rows).toHaveLength(reasons.length);
  expect(new Set(rows)).toEqual(new Set(reasons));
});
