/** Protects the keys that users have written to the built-in store when their cluster stops. */
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { shellQuote } from '../../base/shell-quote.ts';
import { UserError } from '../../base/user-error.ts';
import { getStartScript, moveDataAside } from '../../cluster/state/saved-data.ts';
import { FILES } from '../../cluster/state/state-directory.ts';
import { injectFault, manualFault } from '../../cluster/supervisor/faults.ts';
import type { SupervisorClient } from '../../cluster/supervisor/supervisor-client.ts';
import type { ClusterDescription } from '../../cluster/supervisor/supervisor-config.ts';
import { keepsOnlyMemory } from '../../cluster/target/replica-storage.ts';
import { restoreTarget } from '../../cluster/target/restore-target.ts';
import type { NodeInfo } from '../../cluster/target/node-info.ts';
import { isReplica } from '../../cluster/target/target-spec.ts';
import { keyCount } from '../../kv/server/client-info.ts';
import { fetchStatus, sendCommand } from '../../kv/target/replica-admin.ts';
import type { ReplicaTargetOptions } from '../../kv/target/replica.ts';
import { nameFlag } from './status-text.ts';

const READ_TIMEOUT_MS = 2_000;

export interface DataOutcome {
  /** The directory to which the data was moved. */
  readonly saved?: string;
  /** Set if the store may have held keys, and kept them only in memory. */
  readonly lost?: true;
}

/** Makes local data outlast a supervisor that is terminated or crashes, as it does in a reboot. */
export async function protectData(description: ClusterDescription): Promise<void> {
  if ((await findMedium(description)) === 'disk' && existsSync(getDataRoot(description)))
    writeStartScript(description);
}

/** Stops the nodes and moves their data aside, unless the store is certainly empty. Runs delete their own keys. */
export async function keepData(
  supervisor: SupervisorClient,
  description: ClusterDescription,
): Promise<DataOutcome> {
  const { name, dir, nodes, left } = description;
  const medium = await findMedium(description);
  if (medium === undefined) return {};
  const members = nodes.filter((node) => !left.includes(node.name));
  if ((await Promise.all(members.map(isEmpty))).every(Boolean)) {
    rmSync(getStartScript(getDataRoot(description)), { force: true });
    return {};
  }
  const signal = AbortSignal.timeout(READ_TIMEOUT_MS);
  const statuses = await Promise.all(
    members.map((node) => fetchStatus(node, signal).catch(() => undefined)),
  );
  // During a rolling upgrade, the replicas that have been restarted have the data on disk.
  const isOnDisk = statuses.some((status) => status !== undefined && !keepsOnlyMemory(status));
  if (medium === 'memory' || (statuses.some(keepsOnlyMemory) && !isOnDisk)) return { lost: true };
  try {
    // Killed nodes remain members, so that a retry after a failure or Ctrl-C finds their data too.
    const kill = ({ name: node }: NodeInfo): Promise<unknown> =>
      injectFault(supervisor, manualFault({ kind: 'kill', nodes: [node] }));
    await Promise.all(nodes.filter(({ state }) => state !== 'down').map(kill));
    mkdirSync(getDataRoot(description), { recursive: true, mode: 0o700 });
    if (nodes.some((node) => node.socket === undefined)) await supervisor.call('fetchData', {});
    writeStartScript(description);
    return { saved: moveDataAside(dir) as string };
  } catch (error) {
    const flag = nameFlag(name);
    throw new UserError(
      `the nodes of cluster ${name} have stopped, but their data could not be moved aside: ${(error as Error).message}.`,
      `To retry: hermes cluster down${flag}. To delete the data first: hermes cluster reset${flag}`,
    );
  }
}

/** Returns undefined for a third-party system, and for the cluster of a run. */
async function findMedium({ kept, target }: ClusterDescription): Promise<string | undefined> {
  return kept && isReplica(target) ? (await restoreTarget(target))?.survives?.data : undefined;
}

async function isEmpty(node: NodeInfo): Promise<boolean> {
  const signal = AbortSignal.timeout(READ_TIMEOUT_MS);
  try {
    // A read succeeds only on a node that has the data, and has applied its log.
    await sendCommand(node, ['TYPE', 'readiness-probe'], signal);
    return keyCount(await fetchStatus(node, signal)) === 0;
  } catch {
    return false;
  }
}

function getDataRoot({ dir }: ClusterDescription): string {
  return dirname(FILES.data(dir, 'n1'));
}

/** The script takes the members and the cluster's identity from the directories, because both may change later. */
function writeStartScript(description: ClusterDescription): void {
  const { protocol, mode, options } = (description.target as { options: object })
    .options as ReplicaTargetOptions;
  const settings = Object.entries(options ?? {}).map(([name, value]) => `${name}=${value}`);
  const command = [
    ...process.argv.slice(0, 2),
    'replica',
    `--protocol=${protocol}`,
    ...(mode === undefined ? [] : [`--mode=${mode}`]),
    ...(settings.length === 0 ? [] : [`--option=${settings.join(',')}`]),
  ];
  const script = String.raw`#!/bin/sh
# Runs the replicas until Ctrl-C. Replica N serves on port BASE_PORT + N, and its peers use that port + 100.
cd "$(dirname "$0")" || exit
[ "$BASE_PORT" ] || BASE_PORT=7400
ids=$(ls n*/cluster | tr -cd '0-9\n')
trap 'kill $pids; wait' INT TERM
for id in $ids; do
  peers=$(for peer in $ids; do [ $peer = $id ] || printf %s, $peer=$((BASE_PORT + 100 + peer)); done)
  acceptors=$(sed 's/.*"initialMembers":\[//; s/\].*//; s/[n"]//g' n$id/cluster)
  echo "n$id: redis-cli -p $((BASE_PORT + id))"
  ${command.map(shellQuote).join(' ')} \
    --id $id --data n$id --cluster "$(cut -d ' ' -f 3 n$id/incarnation)" --acceptors $acceptors \
    --listen $((BASE_PORT + id)) --peer-listen $((BASE_PORT + 100 + id)) --peers "$peers" &
  pids="$pids $!"
done
wait
`;
  writeFileSync(getStartScript(getDataRoot(description)), script, { mode: 0o700 });
}
