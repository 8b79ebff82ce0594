/** The waits that precede a fault's trigger. They check the state of the system, and choose the fault's node. */
import { nodeName } from '../../../../base/node-name.ts';
import type { NodeName, NodeStatus } from '../../../../base/operation.ts';
import { mostFrequentId, nodesWithData } from '../../../../nemesis/cluster-state.ts';
import { retarget } from '../../../../nemesis/retarget.ts';
import type { Precondition } from '../../../../nemesis/timing.ts';
import { findEpisode } from '../../../../nemesis/timing-access.ts';
import type { StartCause } from '../fault-record.ts';
import { type FaultState, initialState } from '../fault-state.ts';
import {
  type Condition,
  type ConditionContext,
  isOver,
  pollUntil,
  type Proceed,
} from './condition.ts';
import type { Reactions } from './reactions.ts';

const MEMBERS_POLL_NS = 20e6;
const STATUS_POLL_NS = 100e6;
/** A node that has caught up shows within this time that it is ready. */
const READY_MS = 150;

export function whenLagging(entry: FaultState, run: ConditionContext, proceed: Proceed): Condition {
  const check = async (): Promise<void> => {
    const number = findEpisode(entry.fault)?.number;
    const first = run.entries.find(({ fault }) => findEpisode(fault)?.number === number);
    const lagging = (await run.system.awaitReady?.(first?.nodes ?? [], READY_MS)) ?? [];
    if (lagging.length === 0) run.skip(entry);
    else if (!run.isStopped()) proceed();
  };
  return { arm: () => void check() };
}

export function whenSettled(
  { timeoutNs, fallbackNs }: Precondition & { type: 'settled' },
  entry: FaultState,
  run: ConditionContext,
  proceed: Proceed,
): Condition {
  const proceedAfter = (ns: number, cause: StartCause): void =>
    run.at(run.nowNs() + ns, () => proceed(cause));
  // File damage spares its nodes unless the others have the data, so it asks a system that reports this.
  const awaitCopies = (limitNs: number): void =>
    listStatuses(run.system, (statuses) => {
      const unneeded = [...entry.nodes, ...nodesWithData(statuses)];
      if (statuses.length === 0) proceedAfter(fallbackNs, 'sequence');
      else if (run.system.nodes.every((node) => unneeded.includes(node)))
        proceedAfter(0, 'settled');
      else if (run.nowNs() >= limitNs) proceedAfter(0, 'timeout');
      else run.at(run.nowNs() + STATUS_POLL_NS, () => awaitCopies(limitNs));
    });
  const settle = (): void => {
    if (run.listActive().some(({ fault }) => fault.kind === 'member'))
      run.at(run.nowNs() + MEMBERS_POLL_NS, settle);
    else if (timeoutNs === 0) proceed('settled');
    else if (run.system.settled === undefined && entry.fault.kind === 'corrupt')
      awaitCopies(run.nowNs() + timeoutNs);
    else if (run.system.settled === undefined) proceedAfter(fallbackNs, 'sequence');
    else {
      run.wait(entry, 'settling');
      run.system.settled(Math.round(timeoutNs / 1e6), (problem) =>
        proceedAfter(0, problem === undefined ? 'settled' : 'timeout'),
      );
    }
  };
  return { arm: settle };
}

/** A fault on a system that has not recovered might destroy its last copy of the data, or its quorum. */
export function whenRecovered(
  { timeoutNs }: Precondition & { type: 'recovered' },
  entry: FaultState,
  run: ConditionContext,
  reactions: Reactions,
  proceed: Proceed,
): Condition {
  const conclude = (problem: string | undefined): void => {
    if (isOver(entry, run)) return;
    if (problem === undefined) proceed('settled');
    else run.dropEpisodes(entry, problem);
  };
  const arm = (): void => {
    const sinceNs = run.system.nowNs();
    const listSilent = (): NodeName[] => (run.awaitsCopies ? reactions.listSilent(sinceNs) : []);
    const haveServed = (): boolean => listSilent().length === 0;
    run.wait(entry, 'settling');
    pollUntil(haveServed, run.nowNs() + timeoutNs, entry, run, (isMet) => {
      if (!isMet) conclude(`${listSilent().join(', ')} did not serve again`);
      else if (run.system.settled === undefined) conclude(undefined);
      else run.system.settled(Math.round(timeoutNs / 1e6), conclude);
    });
  };
  return { arm };
}

/** The fault keeps its planned node if none of its candidates leads. */
export function whenLeaderFound(
  { candidates, timeoutNs }: Precondition & { type: 'leader' },
  entry: FaultState,
  run: ConditionContext,
  proceed: Proceed,
): Condition {
  const aim = (leaders: readonly NodeName[]): void => {
    if (isOver(entry, run) || entry.waitsFor !== 'leader') return;
    const leader = leaders.find((node) => candidates.includes(node));
    entry.waitsFor = undefined;
    if (leader !== undefined)
      for (const each of [entry, ...run.listCompanions(entry)])
        Object.assign(each, initialState(retarget(each.fault, leader)), { hitsLeader: true });
    proceed();
  };
  const arm = (): void => {
    run.wait(entry, 'leader');
    findLeaders(run.system, aim);
    // A target's `leader` may never respond.
    run.at(run.nowNs() + timeoutNs, () => aim([]));
  };
  return { arm };
}

export function whenFollower(
  entry: FaultState,
  run: ConditionContext,
  proceed: Proceed,
): Condition {
  const trade = async (): Promise<void> => {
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
    proceed();
  };
  return { arm: () => void trade() };
}

/** A system without a leader would otherwise wait for an election before each fault. */
async function askTarget(system: ConditionContext['system']): Promise<readonly NodeName[]> {
  return (await system.isLeaderless?.()) ? [] : ((await system.listLeaders?.()) ?? []);
}

/** A simulated system must not use promises, so its leader comes from the statuses of its nodes. */
function findLeaders(
  system: ConditionContext['system'],
  done: (leaders: readonly NodeName[]) => void,
): void {
  if (system.listLeaders !== undefined) return void askTarget(system).then(done, () => done([]));
  listStatuses(system, (statuses) => {
    const id = mostFrequentId(statuses.map(({ leader }) => leader));
    done(id === undefined ? [] : [nodeName(id)]);
  });
}

/** Passes on the statuses of the nodes that report one. */
function listStatuses(
  system: ConditionContext['system'],
  done: (statuses: readonly NodeStatus[]) => void,
): void {
  if (system.status === undefined) return done([]);
  const statuses: (NodeStatus | undefined)[] = [];
  for (const node of system.nodes)
    system.status(node, (status) => {
      if (statuses.push(status) === system.nodes.length)
        done(statuses.filter((each) => each !== undefined));
    });
}
