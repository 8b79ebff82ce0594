import { expect, test } from 'vitest';
import { warnOfIgnoredWords } from './nemesis-words.ts';

test.each([
  ['fitted,sweep', 'fitted', 'sweep'],
  ['classic,fitted', 'classic', 'fitted'],
  ['classic,all,swarm', 'swarm', 'all'],
])('--nemesis %s gets a warning', (words, ignored, winner) => {
  expect(warnOfIgnoredWords({ nemesis: [words] })).toEqual([
    `"${ignored}" in --nemesis is ignored, because "${winner}" takes precedence`,
  ]);
});

test.each(['all', 'classic,swarm', 'fitted,kill:one'])('--nemesis %s gets none', (words) => {
  expect(warnOfIgnoredWords({ nemesis: [words] })).toEqual([]);
});
