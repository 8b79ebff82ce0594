/** The conditions that decide when a fault that is due is injected. */
import type { NodeName } from '../../../../base/operation.ts';
import type { Fault } from '../../../../nemesis/fault.ts';
import { retarget } from '../../../../nemesis/retarget.ts';
import type { FaultMoments } from '../fault-moments.ts';
import type { StartCause } from '../fault-record.ts';
import { type FaultState, initialState, mayStartLate } from '../fault-state.ts';
import type { Begin, Condition, ConditionContext } from './condition.ts';
import { whenWritten } from './disk-writes.ts';
import { whenBusy } from './episode-start.ts';
import type { Reactions } from './reactions.ts';
import { whenElected } from './takeover.ts';

/** How long before a fault without a step its maintenance operation starts. */
const MAINTENANCE_LEAD_NS = 300e6;
/** Large values have reached their size after this long. */
const BULK_LEAD_NS = 500e6;
const MEMBERS_POLL_NS = 20e6;
/** A node that has caught up shows within this time that it is ready. */
const READY_MS = 150;

export function createStartCondition(
  entry: FaultState,
  run: ConditionContext,
  moments: FaultMoments,
  reactions: Reactions,
  begin: Begin,
): Condition {
  const { atStep, maintenance, episode, accompanies, whileLagging } = entry.fault;
  const isOver = (): boolean => run.isStopped() || entry.state !== 'planned';
  const state = { isOver, isPostponed: (): boolean => run.mustPostpone(entry) };
  const beginAtStep = (): void => {
    if (entry.step !== undefined) begin('step');
    else if (whileLagging) run.skip(entry);
    else begin('timeout');
  };
  const step = whenDue(run, () => {
    if (episode !== undefined && !atStep?.inRecovery) run.raiseLoad(entry);
    const awaitStep = (): void => void moments.awaitStep(entry, state, beginAtStep);
    if (entry.fault.bulk === undefined) awaitStep();
    else run.at(run.nowNs() + BULK_LEAD_NS, awaitStep);
  });
  if (atStep !== undefined)
    return episode?.leaders === undefined ? step : whenBusy(entry, run, reactions, begin, step);
  const trigger = entry.fault.after === undefined ? undefined : whenTriggered(entry, run, begin);
  const inner =
    episode === undefined || accompanies
      ? selectTrigger(entry, run, begin)
      : whenBusy(entry, run, reactions, begin, trigger);
  const condition = whileLagging ? whenLagging(entry, run, inner) : inner;
  if (maintenance === undefined) return condition;
  // A node keeps running with a failed disk, so its operation continues until that is healed.
  const endsMaintenance = (): boolean =>
    entry.fault.kind === 'disk' ? run.isStopped() || isEnding(entry) : isOver();
  const arm = (dueNs: number): void => {
    run.at(dueNs - MAINTENANCE_LEAD_NS, () => void moments.maintain(entry, endsMaintenance));
    condition.arm?.(dueNs);
  };
  return { ...condition, arm };
}

function isEnding({ state }: FaultState): boolean {
  return state === 'stopping' || state === 'off';
}

function selectTrigger(entry: FaultState, run: ConditionContext, begin: Begin): Condition {
  const { after, onMessage, params, handover, afterWrites, settleNs } = entry.fault;
  const beginAsPlanned = (): void => begin(nameTimedStart(entry.fault));
  if (entry.fault.episode !== undefined) return whenDue(run, beginAsPlanned);
  if (afterWrites !== undefined) return whenWritten(entry, run, () => begin('writes'));
  if (entry.fault.afterTakeover) return whenElected(entry, run, begin);
  if (handover?.settleNs !== undefined)
    return whenSettled(entry, handover.settleNs, handover.holdNs, run, begin);
  if (settleNs !== undefined) return whenSettled(entry, settleNs, 0, run, begin);
  if (params['leaderLast'] === 1) return whenFollower(entry, run, beginAsPlanned);
  if (after === undefined && onMessage === undefined) return whenDue(run, beginAsPlanned);
  return whenTriggered(entry, run, begin);
}

function nameTimedStart({ accompanies, sequence }: Fault): StartCause {
  if (accompanies) return 'companion';
  return sequence === undefined ? 'time' : 'sequence';
}

function whenDue(run: ConditionContext, fn: () => void): Condition {
  return { arm: (dueNs) => run.at(dueNs, fn) };
}

/** Arms `inner` unless the node that the episode has made lag is ready. */
function whenLagging(entry: FaultState, run: ConditionContext, inner: Condition): Condition {
  const check = async (): Promise<void> => {
    const { number } = entry.fault.episode ?? {};
    const { nodes = [] } = run.entries.find(({ fault }) => fault.episode?.number === number) ?? {};
    const lagging = (await run.system.awaitReady?.(nodes, READY_MS)) ?? [];
    if (lagging.length === 0) run.skip(entry);
    else inner.arm?.(run.nowNs());
  };
  return { ...inner, ...whenDue(run, () => void check()) };
}

/**
 * Waits until the original members have been restored. It then waits up to `limitNs` for the system to settle, or for
 * `gapNs` if it cannot report that.
 */
function whenSettled(
  entry: FaultState,
  limitNs: number,
  gapNs: number,
  run: ConditionContext,
  begin: Begin,
): Condition {
  const beginAfter = (ns: number, cause: StartCause): void =>
    run.at(run.nowNs() + ns, () => begin(cause));
  const settle = (): void => {
    if (run.listActive().some(({ fault }) => fault.kind === 'member'))
      run.at(run.nowNs() + MEMBERS_POLL_NS, settle);
    else if (limitNs === 0) begin('settled');
    else if (run.system.settled === undefined) beginAfter(gapNs, 'sequence');
    else {
      run.wait(entry, 'settling');
      run.system.settled(Math.round(limitNs / 1e6), (problem) =>
        beginAfter(0, problem === undefined ? 'settled' : 'timeout'),
      );
    }
  };
  return whenDue(run, settle);
}

/** Waits for the fault's operation or message. The fault is injected anyway if neither occurs in time. */
function whenTriggered(entry: FaultState, run: ConditionContext, begin: Begin): Condition {
  const { after, onMessage, forNs, waitNs = forNs } = entry.fault;
  const onDelivery = (target: NodeName): void => {
    if (run.isStopped() || entry.waits === undefined) return;
    Object.assign(entry, initialState(retarget(entry.fault, target)));
    run.at(run.nowNs() + (onMessage?.delayNs ?? 0), () => begin('message'));
  };
  const wait = (dueNs: number): void => {
    run.wait(entry, 'trigger');
    const cancel = onMessage && run.system.onMessage?.(onMessage, onDelivery);
    run.at(dueNs + waitNs, () => {
      cancel?.();
      if (entry.waits === undefined) return;
      run.wait(entry, 'idle');
      if (mayStartLate(entry, run.listActive())) begin('timeout');
    });
  };
  return {
    arm: (dueNs) => run.at(dueNs, () => wait(dueNs)),
    observe({ type, f, node = '' }) {
      if (type !== 'ok' || f !== after) return;
      if (acceptsNode(entry, node, run.system.nodes) && mayStartLate(entry, run.listActive()))
        begin('operation');
    },
  };
}

function acceptsNode(entry: FaultState, node: NodeName, endpoints: readonly NodeName[]): boolean {
  const { afterOnNode, recoveryNs } = entry.fault;
  if (afterOnNode !== true || entry.nodes.includes(node)) return true;
  // A node behind a proxy serves no client itself, so waiting for it only makes sense while it may be recovering.
  return recoveryNs !== undefined && entry.nodes.some((each) => !endpoints.includes(each));
}

/** Begins a step of a rolling upgrade. If its node is a leader, it trades nodes with the next step whose node is not. */
function whenFollower(entry: FaultState, run: ConditionContext, begin: () => void): Condition {
  return whenDue(run, async () => {
    const leaders = (await run.system.listLeaders?.().catch(() => undefined)) ?? [];
    if (run.isStopped()) return;
    const other = run.entries.find(
      ({ fault, state, nodes }) =>
        fault.kind === 'upgrade' &&
        state === 'planned' &&
        !nodes.some((node) => leaders.includes(node)),
    );
    const { nodes } = entry;
    if (other !== undefined) {
      Object.assign(entry, initialState({ ...entry.fault, nodes: other.nodes }));
      Object.assign(other, initialState({ ...other.fault, nodes }));
    }
    begin();
  });
}
