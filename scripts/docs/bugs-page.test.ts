import { expect, test } from 'vitest';
import { renderBugTable } from './bugs-page.ts';

test('counts only the attempts that detected a bug', () => {
  const bug = {
    protocol: 'p',
    name: 'one',
    id: 'M1',
    breaks: 'a | b',
    anomaly: 'wrong',
    smallest: '1 node',
    explore: '3-w1',
    needs: '',
    cannot: {},
  };
  const found = { effort: 1, seconds: 1, broke: 'I1' };
  const bugs = { M1: { explore: found, sim: found, clients: { tried: 9, seconds: 1 } } };
  const page = renderBugTable(
    [bug],
    { machine: 'a machine', bugs },
    { M1: ['[shrunk](../src/M1.txt)'] },
  );
  expect(page).toContain('any bug except M1.');
  expect(page).toContain('| `hermes explore` | 1 |');
  expect(page).toContain('history | 0 |');
});
