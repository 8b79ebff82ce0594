import { expect, test } from 'vitest';
import { TARGET_MEMBERS } from '../../src/runner/setup/module-members.ts';
import { readDoc } from './paths.ts';

test('the tables of custom targets list exactly the members of Target', () => {
  const [, section = ''] = readDoc('reference/targets.md').split(
    /^##+ (?:Custom targets|What `invoke`|Membership changes)/m,
  );
  const firstCells = (section.match(/^\|[^|]+/gm) ?? []).map((cell) => cell.split(':')[0]);
  const documented = Array.from(firstCells.join(' ').matchAll(/`(\w+)/g), ([, name]) => name);
  expect(new Set(documented)).toEqual(new Set(Object.keys(TARGET_MEMBERS)));
});
