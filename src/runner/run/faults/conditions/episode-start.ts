/** The start condition of a fault in an episode: the system has settled, its leader is known, and it is busy. */
import { nodeName } from '../../../../base/node-name.ts';
import type { NodeName, NodeStatus } from '../../../../base/operation.ts';
import { mostFrequentId } from '../../../../nemesis/cluster-state.ts';
import { retarget } from '../../../../nemesis/retarget.ts';
import { type FaultState, initialState } from '../fault-state.ts';
import type { Begin, Condition, ConditionContext } from './condition.ts';
import type { Reactions } from './reactions.ts';

/** The system counts as busy once it has acknowledged this many updates under the raised load. */
const BUSY_UPDATES = 30;
const POLL_NS = 10e6;

/** `trigger` replaces the wait for a busy system. */
export function whenBusy(
  entry: FaultState,
  run: ConditionContext,
  reactions: Reactions,
  begin: Begin,
  trigger: Condition | undefined,
): Condition {
  const { settleNs, waitNs = 0, recoveryNs = 0 } = entry.fault;
  const isOver = (): boolean => run.isStopped() || entry.state !== 'planned';
  const poll = (isMet: () => boolean, limitNs: number, done: (isMet: boolean) => void): void => {
    if (isOver()) return;
    if (isMet() || run.nowNs() >= limitNs) done(isMet());
    else run.at(run.nowNs() + POLL_NS, () => poll(isMet, limitNs, done));
  };
  const raiseLoad = (): void => {
    if (trigger !== undefined) return trigger.arm?.(run.nowNs());
    const updates = reactions.updates + BUSY_UPDATES;
    run.raiseLoad(entry);
    poll(
      () => reactions.updates >= updates,
      run.nowNs() + waitNs,
      (isBusy) => begin(isBusy ? 'busy' : 'timeout'),
    );
  };
  const aim = (): void => {
    if (entry.fault.episode?.leaders === undefined) return raiseLoad();
    run.wait(entry, 'leader');
    const proceed = (leaders: readonly NodeName[]): void => {
      if (isOver() || entry.waits !== 'leader') return;
      moveToLeader(entry, leaders, run);
      raiseLoad();
    };
    findLeaders(run.system, proceed);
    // A target's `leader` may never respond.
    run.at(run.nowNs() + recoveryNs, () => proceed([]));
  };
  const settle = (limitNs: number): void => {
    const sinceNs = run.system.nowNs();
    const endNs = run.nowNs() + limitNs;
    // A fault on a system that has not settled might destroy its last copy of the data, or its quorum.
    const conclude = (problem: string | undefined): void =>
      problem === undefined ? aim() : run.dropEpisodes(entry, problem);
    const listSilent = (): NodeName[] => (run.awaitsCopies ? reactions.listSilent(sinceNs) : []);
    run.wait(entry, 'settling');
    poll(
      () => listSilent().length === 0,
      endNs,
      (haveServed) => {
        if (!haveServed) return conclude(`${listSilent().join(', ')} did not serve again`);
        if (run.system.settled === undefined) return aim();
        run.system.settled(Math.round(limitNs / 1e6), (problem) => isOver() || conclude(problem));
      },
    );
  };
  return {
    arm: (dueNs) => run.at(dueNs, settleNs === undefined ? aim : () => settle(settleNs)),
    observe(event, access) {
      if (entry.waits === 'trigger' || entry.waits === 'idle') trigger?.observe?.(event, access);
    },
  };
}

/** The fault keeps its planned node if none of its candidates leads. */
function moveToLeader(
  entry: FaultState,
  leaders: readonly NodeName[],
  run: ConditionContext,
): void {
  const leader = leaders.find((node) => entry.fault.episode?.leaders?.includes(node));
  if (leader === undefined) return;
  for (const each of [entry, ...run.listCompanions(entry)])
    Object.assign(each, initialState(retarget(each.fault, leader)), { hitsLeader: true });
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
  const statuses: (NodeStatus | undefined)[] = [];
  for (const node of system.nodes)
    system.status?.(node, (status) => {
      if (statuses.push(status) < system.nodes.length) return;
      const id = mostFrequentId(statuses.map((each) => each?.leader));
      done(id === undefined ? [] : [nodeName(id)]);
    });
}
