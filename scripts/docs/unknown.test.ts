import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { readDoc, ROOT } from './paths.ts';

const declarations = readFileSync(`${ROOT}src/api.declarations.txt`, 'utf8');

test('the guide has one row for each reason of an unknown verdict', () => {
  const [union = ''] = /type UnknownReason =[^;]+/.exec(declarations) ?? [];
  const reasons = Array.from(union.matchAll(/'([a-z-]+)'/g), ([, reason]) => reason);
  const rows = Array.from(
    readDoc('guides/unknown.md').matchAll(/^\| `([a-z-]+)` \|/gm),
    ([, reason]) => reason,
  );
  expect(reasons).not.toEqual([]);
  expect(rows).toHaveLength(reasons.length);
  expect(new Set(rows)).toEqual(new Set(reasons));
});
