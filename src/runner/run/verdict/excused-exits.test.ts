import { expect, test } from 'vitest';
import { assessExit, type ExcusedExit } from '../../../cluster/exits/assess-exit.ts';
import { explainWeakExits, groupExits } from './excused-exits.ts';

test.each([
  ['Error: lost the lease', 'list it in "mayExit"'],
  ['exception error: undefined function', 'without a stack trace'],
])('mayExit is suggested only if it would help: %s', (line, remedy) => {
  const exit = { node: 'n1', code: 1, signal: null, log: [line, '    at f (a.js:1:1)'] };
  const excused = assessExit(exit, { restart: 'and was restarted' }) as ExcusedExit;
  expect(explainWeakExits(groupExits([excused]))).toContain(remedy);
});
