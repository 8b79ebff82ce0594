/** Detects a kill that would lose the data of a store that keeps it only in memory. */
import { fetchStatus, withSupervisor } from '../../cluster/supervisor/with-supervisor.ts';
import { mayLoseData } from '../../cluster/target/replica-storage.ts';
import { restoreTarget } from '../../cluster/target/restore-target.ts';
import { selectNodes } from './select-nodes.ts';
import { latestStatus } from './view-text.ts';

/** Asks the user to confirm an action, and throws unless they do. */
export type Confirm = (action: string) => Promise<void>;

/** Calls `confirm` if the named nodes may hold a copy of the data, and no other node certainly does. */
export async function confirmKill(
  cluster: string,
  words: readonly string[],
  confirm: Confirm,
): Promise<void> {
  const description = await withSupervisor(cluster, async (_, described) => described);
  const { nodes, target: spec } = description;
  const victims = selectNodes(description, words);
  const target = await restoreTarget(spec);
  if (target?.status === undefined) return;
  const live = nodes.filter(({ state }) => state !== 'down');
  const statuses = await Promise.all(live.map((node) => fetchStatus(target, node)));
  if (!mayLoseData(target, statuses)) return;
  const { members = [], copying = [] } = latestStatus(statuses) ?? {};
  // A view may still list the previous incarnation of a restarted node. Nothing is known about a silent node.
  const hasCopy = statuses.map(
    (status) =>
      status &&
      !copying.includes(status.id) &&
      members.some(({ id, inc }) => id === status.id && inc === status.incarnation),
  );
  if (live.some(({ name }, i) => !victims.includes(name) && hasCopy[i] === true)) return;
  const holders = live.filter(({ name }, i) => victims.includes(name) && hasCopy[i] !== false);
  if (holders.length === 0) return;
  const names = holders.map(({ name }) => name).join(' ');
  await confirm(
    `kill ${names}: the data is only in memory, and no other node is known to have a copy, so all of it may be lost`,
  );
}
