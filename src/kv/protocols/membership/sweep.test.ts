import { expect, test } from 'vitest';
import { nextView, sweepView } from '../next-view.ts';
import { MAX_RECORDS } from './agreement.ts';
import { type IsolatedNode, TIMING, ref } from './isolated-node.case.ts';
import { member, one, without } from './member.case.ts';
import type { SweepPhase } from './messages.ts';
import { newSweep } from './sweep.ts';

function sweeper(): IsolatedNode {
  const n = member();
  n.state.sweep = newSweep(0);
  return n;
}

function tell(n: IsolatedNode, id: number, sweep: SweepPhase, inc = 1): void {
  n.get(ref(id, inc), { kind: 'VIEW_REQ', epoch: n.state.chosen.epoch, sweep });
}

const getPhase = (n: IsolatedNode, id = 0) => n.state.sweep?.phases.get(id);

test('D-2: a running acceptor outside the view must join before any update is held back', () => {
  const n = sweeper();
  n.get(ref(1), { kind: 'DECIDE', view: without(2) });
  n.beat();
  tell(n, 1, 'ready');
  expect(getPhase(n)).toBe('ready');
  tell(n, 2, 'ready');
  expect(getPhase(n)).toBe('held');
});

test('D-2: an acceptor that cannot receive does not prevent a sweep', () => {
  const n = sweeper();
  n.get(ref(1), { kind: 'DECIDE', view: without(2) });
  n.beat();
  n.hear(ref(2), { hears: [2] });
  tell(n, 1, 'ready');
  expect(getPhase(n)).toBe('held');
});

test('D-2: a member with an unhealthy disk takes part if a majority is ready', () => {
  const n = sweeper();
  tell(n, 1, 'joined');
  tell(n, 2, 'joined');
  expect(getPhase(n)).toBe('ready');
  tell(n, 1, 'ready');
  expect(getPhase(n)).toBe('held');
});

test('D-2: a probe expires, and its node is then no longer ready', () => {
  const n = sweeper();
  Object.assign(n.state.config.options, { probesDisk: true });
  tell(n, 1, 'ready');
  expect(getPhase(n)).toBe('joined');
  n.order('disk-is-healthy');
  expect(getPhase(n)).toBe('ready');
  n.beat(TIMING.stableUs);
  tell(n, 2, 'joined');
  expect(getPhase(n)).toBe('joined');
  n.order('disk-is-healthy');
  expect(getPhase(n)).toBe('held');
});

test('D-6: a sweep that fails is logged and counted, and the pause is proportional to its duration', () => {
  const n = sweeper();
  for (const id of [0, 1]) tell(n, id, 'drained');
  n.nowUs += TIMING.leaseUs;
  n.get(ref(1), { kind: 'DECIDE', view: nextView(one, one.full) });
  const detail = { nodes: [2], agoUs: TIMING.leaseUs };
  expect(n.events).toContainEqual({ type: 'sweep-failed', detail });
  expect(n.state.counters.failedSweeps).toBe(1);
  expect(n.state.sweep?.sinceUs).toBe(n.nowUs + 8 * TIMING.leaseUs);
});

test('ignores the phase of another epoch or incarnation, and a delayed earlier phase', () => {
  const n = sweeper();
  n.get(ref(1), { kind: 'DECIDE', view: nextView(one, one.full) });
  n.get(ref(1), { kind: 'VIEW_REQ', epoch: 1, sweep: 'drained' });
  tell(n, 1, 'drained', 2);
  expect(getPhase(n, 1)).toBeUndefined();
  tell(n, 1, 'drained');
  tell(n, 1, 'held');
  expect(getPhase(n, 1)).toBe('drained');
});

test('sweeps do not let the log grow', () => {
  const n = sweeper();
  for (let i = 0; i < 5 * MAX_RECORDS; i++)
    n.get(ref(1), { kind: 'DECIDE', view: sweepView(n.state.chosen) });
  expect(n.checkpoints).toBe(5);
});
