import { expect, test } from 'vitest';
import { renderBugTable } from './bugs-page.ts';

test('lists only the methods that detected a bug, and links to its examples', () => {
  const bug = {
    protocol: 'p',
    name: 'one',
    zoo: 'M1',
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
  expect(page).toContain(
    '| M1 | `one` | a \\| b | wrong | explorer (`3-w1`), simulator | [shrunk](../../src/M1.txt) |',
  );
});
