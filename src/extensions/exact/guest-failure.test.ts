import { expect, test } from 'vitest';
import { explainConsole, PROGRAM_EXIT } from './guest-failure.ts';

const REBOOT = '[    3.1] reboot: Restarting system';

test.each([
  [
    ['node: error while loading shared libraries: libnode.so', `${PROGRAM_EXIT} 127`, REBOOT],
    `${PROGRAM_EXIT} 127: node: error while loading shared libraries: libnode.so`,
  ],
  [
    ['Error: the run did not end', '    at main.js:1:1', 'Node.js v24.0.0', `${PROGRAM_EXIT} 1`],
    `${PROGRAM_EXIT} 1: Error: the run did not end`,
  ],
  [['[    9.0] Kernel panic - not syncing: Out of memory'], expect.stringContaining('--memory')],
  [['[    0.4] Kernel panic - not syncing: No init'], "the guest's kernel panicked: No init"],
  [[REBOOT], undefined],
])('explains the console %j', (lines, explanation) => {
  expect(explainConsole(lines.join('\n'), 512)).toEqual(explanation);
});
