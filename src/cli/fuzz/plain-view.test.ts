import { expect, test, vi } from 'vitest';
import type { FaultRecord } from '../../runner/run/faults/fault-record.ts';
import { Tally } from '../../runner/run/load/tally.ts';
import { formatOnlineCheck, plainView, progressLine, violationText } from './plain-view.ts';
import { headline } from './headline.ts';
import { PLAN, progress } from './progress.case.ts';
import { runLeftMs } from './run-length.ts';

test('a progress line shows the time, operations, outcomes and the latest fault, if it is new', () => {
  expect(progressLine(PLAN, progress())).toBe(
    '  1.5 s  600 of 2,000, about 4 s left  ok 540  mismatch 0  fail 60  info 0  partition one',
  );
  expect(progressLine(PLAN, progress(), 1.2e9)).toMatch(/info 0$/);
  expect(progressLine(PLAN, { ...progress(), phase: 'reading' })).toMatch(
    /reading every key on every node$/,
  );
});

test('operations are counted towards a total only if the run ends there', () => {
  expect(progressLine({ ...PLAN, ops: 100 }, progress())).toContain('600 invoked');
  const faults = progress().faults.map(({ fault }) => fault);
  const timed = { ...PLAN, faults, timeLimitMs: 3000 };
  expect(progressLine(timed, progress())).toContain('600 invoked');
  expect(headline(timed)).toMatch(/5 clients, about 3 s$/);
});

test('the announced duration includes the restarts that the target has declared', () => {
  const [{ fault }] = progress().faults as [FaultRecord];
  const faults = [{ ...fault, kind: 'kill', shape: 'one', atNs: 9e9, forNs: 1e9 } as const];
  const plan = { ...PLAN, faults, timeLimitMs: 300_000 };
  expect(headline(plan)).toMatch(/about 10 s$/);
  expect(headline({ ...plan, restartMs: 5000 })).toMatch(/about 20 s$/);
  expect(headline({ ...plan, restartMs: 5000, temporaryKnobs: ['-x'] })).toMatch(/about 30 s$/);
});

test('a suite without commands shows no counts of operations', () => {
  const plan = { ...PLAN, suite: { mode: 'commands' } } as typeof PLAN;
  const line = progressLine(plan, { ...progress(), tally: new Tally() });
  expect(line).toContain('no commands');
  expect(line).not.toMatch(/invoked|ok 0/);
  expect(progressLine(plan, progress())).toContain('600 invoked');
});

const SEEN = {
  invoke: { index: 9, process: 6, type: 'invoke', f: 'read', value: null, node: 'n2', time: 1 },
  key: 2,
  timeNs: 1.2e9,
  stopped: false,
} as const;

test('reports a violation immediately, and shows the run as invalid from then on', () => {
  const lines: string[] = [];
  plainView((line) => lines.push(line)).onViolation?.(SEEN);
  expect(lines).toEqual([
    '  ✘ invalid since 1.2 s: no order explains the read of key 2 by process 6 on n2\n    The evidence follows when the run ends. Press Ctrl-C to end it now.',
  ]);
  expect(violationText({ ...SEEN, stopped: true })).toContain('No further operations start');
  expect(progressLine(PLAN, { ...progress(), violation: SEEN })).toContain('  invalid since 1.2 s');
});

test('prints the caveat directly below a violation', () => {
  const lines = violationText(SEEN, { ...PLAN, caveat: 'Failovers lose writes.' }).split('\n');
  expect(lines[1]).toBe('    caveat       Failovers lose writes.');
});

test("caps the remaining time at the plan's limit, and allows faults to outlast the operations", () => {
  const looked = progress();
  expect(runLeftMs(PLAN, looked)).toBe(3500);
  expect(runLeftMs({ ...PLAN, timeLimitMs: 2000 }, looked)).toBe(500);
  const faults = looked.faults.map(({ fault }) => ({ ...fault, atNs: 9e9, forNs: 1e9 }));
  expect(runLeftMs({ ...PLAN, faults }, looked)).toBe(8500);
  expect(runLeftMs(PLAN, { ...looked, phase: 'reading' })).toBeUndefined();
});

test('shows the progress of the online check', () => {
  const followed = { checked: 1200, waiting: 0, left: 0 };
  expect(formatOnlineCheck({ ...progress(), followed })).toBe('checked 1,200 events');
  expect(formatOnlineCheck({ ...progress(), followed: { ...followed, waiting: 7, left: 2 } })).toBe(
    'checked 1,200 events, 7 pending, 2 keys deferred',
  );
});

test('does not tick a step that got no response', () => {
  const lines: string[] = [];
  const view = plainView((line) => lines.push(line));
  view.onPhase?.('initial check of the client');
  view.onUnconfirmed?.();
  view.onRunning?.(progress);
  expect(lines).toEqual([expect.stringMatching(/^ {2}\? initial check/)]);
});

test('prints the seed, the timed set-up steps, and then periodic progress until the check', () => {
  vi.useFakeTimers();
  const lines: string[] = [];
  const view = plainView((line) => lines.push(line));
  view.onPlan?.(PLAN, undefined as never, []);
  view.onPhase?.('network');
  view.onPhase?.('3 replicas serving');
  view.onRunning?.(progress);
  vi.advanceTimersByTime(7000);
  view.onChecking?.();
  vi.advanceTimersByTime(60_000);
  view.close();
  vi.useRealTimers();
  expect(lines[0]).toBe(
    'hermes fuzz · seed 7 · hermes, 3 nodes, process · rmw on 10 keys at a time · 5 clients, 2,000 operations',
  );
  expect(lines[1]).toBe('  skipped loss: TCP has no packets here');
  expect(lines[2]).toMatch(/^ {2}✔ network +\S+ ms$/);
  expect(lines[3]).toMatch(/^ {2}✔ 3 replicas serving +\S+ ms$/);
  expect(lines.slice(4)).toEqual([
    progressLine(PLAN, progress()),
    progressLine(PLAN, progress(), 1.5e9),
  ]);
});

test('escapes control characters', () => {
  const lines: string[] = [];
  plainView((line) => lines.push(line)).onViolation?.({ ...SEEN, key: 'a\u202e\bb' });
  expect(lines[0]).toContain('a\\u202e\uFFFDb');
});
