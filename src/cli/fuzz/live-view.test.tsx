import { render } from 'ink-testing-library';
import { expect, test } from 'vitest';
import type { FaultKind } from '../../nemesis/fault.ts';
import type { FaultRecord } from '../../runner/run/faults/fault-record.ts';
import { Live, type LiveState } from './live-view.tsx';
import type { Progress } from '../../runner/run/run-record.ts';
import { PLAN, progress } from './progress.case.ts';
import { Rates } from './rates.ts';

function frameOf(state: Partial<LiveState>): string {
  const whole: LiveState = {
    plan: PLAN,
    warnings: [],
    steps: [],
    getProgress: undefined,
    checking: false,
    verdict: undefined,
    message: undefined,
    rates: new Rates(),
    ...state,
  };
  const { lastFrame, unmount } = render(<Live state={whole} />);
  const frame = lastFrame() ?? '';
  unmount();
  return frame;
}

test('renders nothing before the plan is known', () => {
  expect(frameOf({ plan: undefined })).toBe('');
});

test('shows each node with the fault that affects it', () => {
  const frame = frameOf({ getProgress: progress });
  expect(frame).toMatch(/n1 +serving +epoch 3 +lease 340 ms/);
  expect(frame).toMatch(/n3 +cut /);
  expect(frame).toMatch(/progress +█{6}░{14} {2}30 %.*\n {2}operations {2}600 of 2,000\n/);
  expect(frame).toMatch(/ok 540 {3}mismatch 0 {3}fail 60 {3}info 0/);
  expect(frame).toMatch(/read +p50 0\.21 ms/);
  expect(frame).toMatch(/faults +partition one \{n1 n2 \| n3\} 1\.5 s left · 1 of 2 done/);
});

test('a fault on every link hides neither the state of a node nor a more severe fault', () => {
  const partition = progress().faults[1] as FaultRecord;
  const as = (kind: FaultKind, links: FaultRecord['links']) => ({
    ...partition,
    fault: { ...partition.fault, kind },
    links,
  });
  const statesDuring = (...faults: FaultRecord[]) =>
    frameOf({ getProgress: () => ({ ...progress(), faults }) }).match(/(?<=^ {2}n\d +)\w+/gm);
  const standing = as('messages', [...partition.links, ['n1', 'n2'], ['n2', 'n1']]);
  const loss = as('loss', [['n2', 'n3']]);
  expect(statesDuring(standing)).toEqual(['serving', 'serving', 'silent']);
  expect(statesDuring(standing, partition, loss)).toEqual(['serving', 'loss', 'cut']);
  expect(statesDuring(standing, partition, as('pause', []))).toEqual([
    'serving',
    'serving',
    'paused',
  ]);
});

test('the progress follows the faults, but waits for the requested operations and the final reads', () => {
  const frameAt = (share: number, plan = PLAN, phase: Progress['phase'] = 'working') =>
    frameOf({
      plan,
      getProgress: () => ({ ...progress(), phase, coverage: { leftNs: 30e9, share } }),
    });
  expect(frameAt(0.8, { ...PLAN, minOps: 100 })).toContain('80 %  about 30 s left');
  expect(frameAt(1)).toContain(' 30 %');
  expect(frameAt(1, PLAN, 'reading')).toContain(' 99 %');
  expect(frameAt(1, PLAN, 'done')).toContain(' 100 %');
});

test('shows protocol-specific status', () => {
  const status = new Map([
    ['n1', { state: 'serving', epoch: 0, leaseLeftUs: null, facts: { term: 3, commit: 120 } }],
  ]) as unknown as ReturnType<typeof progress>['status'];
  const frame = frameOf({ getProgress: () => ({ ...progress(), status }) });
  expect(frame).toMatch(/n1 .* term 3, commit 120 +/);
});

test('shows killed, joining and leaseless nodes', () => {
  const looked = progress();
  const [, cut] = looked.faults;
  if (cut === undefined) throw new Error('there is no fault to copy');
  const killed = {
    ...cut,
    fault: { ...cut.fault, kind: 'kill' as const, links: [] },
    nodes: ['n1', 'n2'],
    links: [],
  };
  const status = new Map([
    ['n1', undefined],
    ['n2', { state: 'joining', epoch: 4, leaseLeftUs: 0, transfer: { keys: 61, of: 100 } }],
    ['n3', { state: 'no-lease', epoch: 4, leaseLeftUs: -5 }],
  ]) as unknown as ReturnType<typeof progress>['status'];
  const on = frameOf({ getProgress: () => ({ ...looked, status, faults: [killed] }) });
  expect(on).toMatch(/n1 +killed +epoch –/);
  expect(on).toMatch(/n2 +killed +epoch 4 +lease –/);
  expect(on).toMatch(/n3 +no-lease +epoch 4 +lease –/);
  const ending = { ...killed, endNs: 1.4e9 };
  const back = frameOf({ getProgress: () => ({ ...looked, status, faults: [ending] }) });
  expect(back).toMatch(/n1 +silent/);
  expect(back).toMatch(/n2 +joining 61 %/);
});

test('omits the epoch and lease for a third-party system', () => {
  const frame = frameOf({ getProgress: progress, plan: { ...PLAN, protocol: '' } });
  expect(frame).toMatch(/n1 +360 op\/s/);
  expect(frame).toMatch(/n3 +cut /);
  expect(frame).not.toMatch(/epoch|lease|serving/);
});

test('shows a message below the run', () => {
  expect(frameOf({ getProgress: progress, message: 'finishing' })).toMatch(
    /done\n(.*\n)*  finishing$/,
  );
});

test('shows the verdict while the cluster is being removed', () => {
  const frame = frameOf({
    getProgress: progress,
    checking: true,
    verdict: '✔ valid   50 operations',
  });
  expect(frame).toMatch(/\n✔ valid {3}50 operations\n {2}cleaning up$/);
  expect(frame).not.toContain('checking the history');
});

test('shows the share of the time limit if the operations are unlimited', () => {
  const plan = { ...PLAN, ops: 1_000_000, timeLimitMs: (progress().timeNs / 1e6) * 2 };
  expect(frameOf({ plan, getProgress: progress })).toMatch(
    /█{10}░{10} {2}50 %.*\n.* 600 invoked\n/,
  );
});

test('no line is wider than 80 columns', () => {
  const frame = frameOf({ getProgress: progress, checking: true });
  for (const line of frame.split('\n').slice(2)) expect(line.length).toBeLessThanOrEqual(80);
});

test('averages rates over at least half a second and draws a bar for each', () => {
  const rates = new Rates();
  const at = (timeNs: number, n: number) => ({
    timeNs,
    tally: { okByNode: new Map([['n1', n]]) },
    status: new Map([['n1', undefined]]),
  });
  rates.sample(at(1e9, 100) as never);
  rates.sample(at(1.2e9, 1000) as never);
  expect(rates.of('n1')).toBe(100);
  rates.sample(at(2e9, 500) as never);
  expect(rates.of('n1')).toBe(400);
  expect(rates.spark('n1')).toBe('▃█');
});

test('escapes control characters in messages, warnings and steps', () => {
  const text = 'a\u202e\bb';
  const steps = [{ text, beganMs: 0, endedMs: undefined }];
  const frame = frameOf({ message: text, warnings: [text], steps });
  expect(frame.split('a\\u202e\uFFFDb')).toHaveLength(4);
});

test('shows the current error of a step that is being retried', () => {
  expect(frameOf({ wait: 'still waiting: no leader' })).toContain('still waiting: no leader');
});
