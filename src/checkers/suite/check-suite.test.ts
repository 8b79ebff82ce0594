import { expect, test } from 'vitest';
import { recordInMemory } from '../../history/recorder.ts';
import { checkHistory } from '../check.ts';
import type { Verdict } from '../verdict.ts';
import { parseCommandKind, type SuiteMode } from './suite-events.ts';

type Step = 'fault' | [f: string, value: object];

const DRIVER = 'parallel_driver_add';
const ENDING = 'eventually_check';
const TEMPLATE: Step = ['template', { name: 'main', commands: [DRIVER, ENDING] }];
const CHECK = 'anytime_check';
const CHECKED: Step = ['template', { name: 'main', commands: [DRIVER, CHECK] }];
const IDLE: Step = ['end', { activeNs: 0 }];
const ACTIVE: Step = ['end', { activeNs: 99e9 }];

function command(name: string, outcome: string): Step {
  const kind = parseCommandKind(name);
  return ['command', { name, kind, service: 'client', startNs: 0, outcome, error: 'exit code 1' }];
}

function assertion(kind: string, outcome: string, message = 'm'): Step {
  return ['assert', { kind, outcome, message, service: 'db' }];
}

function check(steps: readonly Step[], suite: SuiteMode = 'commands'): Verdict {
  let now = 0;
  const header = { checks: ['suite'], suite };
  const recorder = recordInMemory({ header, nowNs: () => (now += 1e9) });
  for (const step of steps)
    if (step === 'fault') recorder.nemesis('start kill', { id: 1, nodes: ['db'], links: [] });
    else recorder.observe(...step);
  return checkHistory(recorder.history);
}

function summarize(verdict: Verdict): string {
  if (verdict.valid === true) return verdict.weak ? 'weak' : 'valid';
  return verdict.valid === false ? 'invalid' : verdict.reason;
}

const ok = command(DRIVER, 'ok');
const killed = command(DRIVER, 'interrupted');
const ended = command(ENDING, 'ok');
const doubt: Step = ['doubt', { reason: 'not-recovered', why: 'The ending did not finish.' }];

test.each<[string, Step[], string]>([
  ['an interrupted command', [TEMPLATE, 'fault', killed, ok, ended, IDLE], 'valid'],
  ['an unreached condition', [TEMPLATE, ok, assertion('sometimes', 'unreached'), IDLE], 'valid'],
  [
    'no completion after the fault',
    [TEMPLATE, ok, 'fault', killed, ended, IDLE],
    'nothing-to-check',
  ],
  ['only assertions and an ending', [TEMPLATE, 'fault', killed, ended, ACTIVE], 'weak'],
  ['only assertions', [TEMPLATE, 'fault', killed, ACTIVE], 'nothing-to-check'],
  ['an unfinished ending', [TEMPLATE, 'fault', ok, doubt, IDLE], 'not-recovered'],
  [
    'a command that never started',
    [TEMPLATE, ok, command(ENDING, 'unstarted'), IDLE],
    'suite-incomplete',
  ],
  ['a check that ran', [CHECKED, ok, command(CHECK, 'ok'), IDLE], 'valid'],
  ['a check that never ran', [CHECKED, ok, IDLE], 'weak'],
  [
    'a check that was always interrupted',
    [CHECKED, ok, command(CHECK, 'interrupted'), IDLE],
    'weak',
  ],
  ['a truncated history', [TEMPLATE, ok], 'suite-incomplete'],
  ['a failure beside a doubt', [TEMPLATE, doubt, command(DRIVER, 'failed')], 'invalid'],
  ['no commands', ['fault', assertion('always', 'held'), ACTIVE], 'valid'],
  ['no commands and no activity', [assertion('always', 'held'), 'fault', IDLE], 'nothing-to-check'],
  [
    'no known assertion that can fail',
    ['fault', assertion('sometimes', 'held'), ACTIVE],
    'nothing-to-check',
  ],
])('the verdict on %s', (_, steps, expected) => expect(summarize(check(steps))).toBe(expected));

test('a silent suite may have an undeclared "unreachable", which counts once it is declared', () => {
  expect(check([IDLE])).toMatchObject({
    valid: 'unknown',
    why: expect.stringContaining('unless the program declares it'),
  });
  expect(summarize(check([assertion('unreachable', 'held'), ACTIVE]))).toBe('valid');
});

test('beside another workload, the absence of assertions only weakens a pass', () => {
  expect(summarize(check([IDLE], 'assertions'))).toBe('weak');
});

test('each assertion and command is one anomaly, in the order of their first failures', () => {
  const violation = assertion('unreachable', 'violated');
  const steps = [TEMPLATE, command(DRIVER, 'failed'), violation, violation];
  expect(check([...steps, assertion('unreachable', 'held')])).toMatchObject({
    anomalies: [
      { type: 'failed-command', form: DRIVER },
      { type: 'assertion', form: 'm', detail: { service: 'db', occurrences: 2 } },
    ],
    properties: [
      { name: DRIVER, valid: false },
      { name: ENDING, valid: 'unknown' },
      { name: 'm', valid: false, figures: { failed: 2 } },
    ],
  });
});
