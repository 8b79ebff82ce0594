import { expect, test } from 'vitest';
import type { Verdict } from '../../checkers/verdict.ts';
import { excuseDistortedWaits } from './distorted-waits.ts';
import type { RunRecord } from './run-record.ts';

const RUN = {
  faults: [{ fault: { kind: 'clock' }, nodes: ['n1'], startNs: 1 }],
} as unknown as RunRecord;
const crash = (node: string) => ({ type: 'crash', detail: { node } });

test.each([
  ['the crash of a node with a moved clock', [crash('n1')], {}, 'unknown'],
  ['the crash of another node', [crash('n2')], {}, false],
  ['a crash and a lost write', [crash('n1'), { type: 'lost' }], {}, false],
  [
    'the crash of a program whose timers are not distorted',
    [crash('n1')],
    { monotonicJumps: true },
    false,
  ],
])('the verdict on %s', (_, anomalies, target, valid) => {
  expect(
    excuseDistortedWaits({ valid: false, anomalies } as unknown as Verdict, RUN, target).valid,
  ).toBe(valid);
});
