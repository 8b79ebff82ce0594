/** Determines which nodes of a running cluster vote and hold its data, from the protocol's traits and their statuses. */
import { nodeName } from '../../base/node-name.ts';
import type { NodeName, NodeStatus } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { ClusterDescription } from '../../cluster/supervisor/supervisor-config.ts';
import { fetchStatus } from '../../cluster/supervisor/with-supervisor.ts';
import type { Target } from '../../cluster/target.ts';
import { findProtocol } from './protocol-text.ts';
import { nameFlag } from './status-text.ts';
import { extractView, quorumSize } from './view-text.ts';

export interface Voters {
  readonly voters: readonly NodeName[];
  /** Whether the initial members vote for good, even after they have left. Otherwise the current members do. */
  readonly areFixed: boolean;
  /** The members that hold the data. */
  readonly members: readonly NodeName[];
  /** The nodes that are running, and have not lost their votes with their disks. */
  readonly available: readonly NodeName[];
  /** The status with the latest view, among those of the nodes that know a leader. */
  readonly status: NodeStatus | undefined;
}

export async function fetchVoters(
  { nodes, founders, left, target: spec }: ClusterDescription,
  target: Pick<Target, 'status'>,
): Promise<Voters> {
  const running = nodes.filter(({ state }) => state === 'running');
  const statuses = await Promise.all(running.map((node) => fetchStatus(target, node)));
  const protocol = findProtocol(spec);
  const areFixed =
    protocol === undefined
      ? statuses.some((each) => each?.acceptors !== undefined)
      : protocol.members?.remove === undefined;
  // A restarted node of a log-based protocol reports an old configuration until it has heard from a leader.
  const status = statuses
    .flatMap((each) => (each !== undefined && (areFixed || each.leader !== null) ? [each] : []))
    .toSorted((a, b) => b.epoch - a.epoch)[0];
  const view = status && extractView(status);
  const members =
    view?.members.filter((name) => !view.copying.includes(name)) ??
    nodes.map(({ name }) => name).filter((name) => !left.includes(name));
  const available = running
    .filter((_, i) => statuses[i]?.state !== 'lost' && statuses[i]?.vote !== 'lost')
    .map(({ name }) => name);
  const primary = protocol?.members === undefined && areFixed ? status?.leader : undefined;
  const fixedVoters = typeof primary === 'number' ? [nodeName(primary)] : founders;
  return { voters: areFixed ? fixedVoters : members, areFixed, members, available, status };
}

export function hasQuorum(voters: readonly NodeName[], available: readonly NodeName[]): boolean {
  return voters.filter((name) => available.includes(name)).length >= quorumSize(voters);
}

/**
 * Throws a `UserError` unless a majority of the voters is available.
 * @param change The change that needs them, such as `removing n2`.
 */
export function requireQuorum(
  change: string,
  voters: readonly NodeName[],
  available: readonly NodeName[],
  cluster: string,
): void {
  if (hasQuorum(voters, available)) return;
  const missing = voters.filter((name) => !available.includes(name));
  throw new UserError(
    `${change} needs ${quorumSize(voters)} of the voters ${voters.join(' ')}, but ${missing.join(' ')} cannot vote now.`,
    `Restart or resume ${missing.length === 1 ? 'it' : 'them'} first. To see why: hermes cluster status${nameFlag(cluster)}`,
  );
}
