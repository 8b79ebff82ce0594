import { expect, test } from 'vitest';
import { omitExcerpt, outputTail } from './compose-command.ts';

test('the end of a failed build shows the output of its step, without colors', () => {
  const output = [
    ' > [2/2] RUN make:',
    '\u001B[91m0.3 no such module\u001B[0m',
    '------',
    'Dockerfile:2',
    '',
    '--------------------',
    '   1 |     FROM a',
    '',
    '   2 | >>> RUN make',
    '--------------------',
    'failed to solve: exit code: 2',
  ].join('\n');
  expect(outputTail(omitExcerpt(output), 3).split('\n')).toEqual([
    '0.3 no such module',
    'Dockerfile:2',
    'failed to solve: exit code: 2',
  ]);
});
