/** The waits for the load, for an operation, for a message and for a disk operation. Each marks the moment of an injection. */
import type { NodeName } from '../../../../base/operation.ts';
import { retarget } from '../../../../nemesis/retarget.ts';
import type {
  DiskOperationWait,
  MessageWait,
  OperationWait,
  Trigger,
} from '../../../../nemesis/timing.ts';
import { findActivity, findRecoveryNs, isInEpisode } from '../../../../nemesis/timing-access.ts';
import type { FaultMoments } from '../fault-moments.ts';
import { type FaultState, initialState, mayStartLate } from '../fault-state.ts';
import {
  type Condition,
  type ConditionContext,
  isOver,
  pollUntil,
  type Proceed,
} from './condition.ts';
import type { Reactions } from './reactions.ts';

/** The system counts as busy once it has acknowledged this many updates under the raised load. */
const BUSY_UPDATES = 30;
/** Large values have reached their size after this long. */
const LARGE_VALUES_LEAD_NS = 500e6;

export function whenBusy(
  { timeoutNs }: Trigger & { type: 'busy' },
  entry: FaultState,
  run: ConditionContext,
  reactions: Reactions,
  proceed: Proceed,
): Condition {
  const arm = (): void => {
    const updates = reactions.updates + BUSY_UPDATES;
    const isBusy = (): boolean => reactions.updates >= updates;
    run.raiseLoad(entry);
    pollUntil(isBusy, run.nowNs() + timeoutNs, entry, run, (isMet) =>
      proceed(isMet ? 'busy' : 'timeout'),
    );
  };
  return { arm };
}

/** It proceeds again at each matching operation, until the executor has accepted the fault. */
export function whenEvent(
  wait: OperationWait | MessageWait,
  entry: FaultState,
  run: ConditionContext,
  proceed: Proceed,
): Condition {
  const message = wait.type === 'message' ? wait.message : undefined;
  const operation = wait.type === 'message' ? wait.orOperation : wait.name;
  const needsOwnNode = wait.type === 'operation' && wait.onNode === true;
  const onDelivery = (target: NodeName): void => {
    if (run.isStopped() || entry.waitsFor === undefined) return;
    Object.assign(entry, initialState(retarget(entry.fault, target)));
    run.at(run.nowNs() + (message?.delayNs ?? 0), () => proceed('message'));
  };
  return {
    arm(fromNs) {
      run.wait(entry, 'trigger');
      const cancel = message && run.system.onMessage?.(message, onDelivery);
      run.at(fromNs + wait.timeoutNs, () => {
        cancel?.();
        if (entry.waitsFor === undefined) return;
        run.wait(entry, 'idle');
        if (mayStartLate(entry, run.listActive())) proceed('timeout');
      });
    },
    observe({ type, f, node = '' }) {
      const isWaiting = entry.waitsFor === 'trigger' || entry.waitsFor === 'idle';
      if (!isWaiting || type !== 'ok' || f !== operation) return;
      if (needsOwnNode && !acceptsNode(entry, node, run.system.nodes)) return;
      if (mayStartLate(entry, run.listActive())) proceed('operation');
    },
  };
}

/** A node behind a proxy serves no client itself, so waiting for it only makes sense while it may be recovering. */
function acceptsNode(
  { fault, nodes }: FaultState,
  node: NodeName,
  endpoints: readonly NodeName[],
): boolean {
  if (nodes.includes(node)) return true;
  return findRecoveryNs(fault) !== undefined && nodes.some((each) => !endpoints.includes(each));
}

export function whenDiskOperation(
  wait: DiskOperationWait,
  entry: FaultState,
  run: ConditionContext,
  moments: FaultMoments,
  proceed: Proceed,
): Condition {
  const state = { isOver: () => isOver(entry, run), isPostponed: () => run.mustPostpone(entry) };
  const conclude = (): void => {
    if (entry.step !== undefined) proceed('step');
    else if (wait.orSkip) run.skip(entry);
    else proceed('timeout');
  };
  const setBreakpoint = (): void => void moments.awaitDiskOperation(wait, entry, state, conclude);
  const arm = (): void => {
    if (isInEpisode(entry.fault) && !wait.at.inRecovery) run.raiseLoad(entry);
    if (findActivity(entry.fault, 'large-values') === undefined) setBreakpoint();
    else run.at(run.nowNs() + LARGE_VALUES_LEAD_NS, setBreakpoint);
  };
  return { arm };
}
