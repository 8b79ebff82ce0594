import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { bugsDoc } from '../../../scripts/docs/write.ts';
import { formatBugs, listBugs, unsuitableMethods } from './bug-list.ts';

test('docs/store/bugs.md matches the generated table', async () => {
  const page = readFileSync(new URL('../../../docs/store/bugs.md', import.meta.url), 'utf8');
  expect(page).toBe(await bugsDoc());
});

test('hermes bugs prints one paragraph per bug and an example command', () => {
  const bugs = listBugs();
  const lines = formatBugs(bugs);
  for (const { name, cannot, explore, id } of bugs) {
    expect(lines.some((line) => line.includes(` ${name} `))).toBe(true);
    for (const [, why] of unsuitableMethods(cannot)) expect(lines.join('\n')).toContain(`: ${why}`);
    if (explore !== undefined)
      expect(lines).toContain(`     hermes explore --config ${explore} --bug ${id}`);
  }
  expect(lines.at(-1)).toMatch(/^try {2}hermes fuzz --bug /);
  expect(formatBugs([])).toEqual([]);
});
