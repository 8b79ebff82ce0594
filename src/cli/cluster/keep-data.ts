/** Protects the keys that users have written when their cluster is removed or reset. */
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { shellQuote } from '../../base/shell-quote.ts';
import { UserError } from '../../base/user-error.ts';
import { hasRecord } from '../../cluster/state/cluster-record.ts';
import { copyMountedData } from '../../cluster/local/data-links.ts';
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

const READ_TIMEOUT_MS = 2_000;

export interface DataOutcome {
  /** The directory to which the data was moved. */
  readonly saved?: string;
  /** Set if the store may have held keys, and kept them only in memory. */
  readonly lost?: true;
}

/** Writes the script for local data in advance, because a stopped cluster is removed without a supervisor. */
export async function protectData(description: ClusterDescription): Promise<void> {
  const { target } = description;
  const isOnDisk = isReplica(target) && (await restoreTarget(target))?.survives?.data === 'disk';
  if (isOnDisk && existsSync(getDataRoot(description))) writeStartScript(description);
}

/** Stops the nodes and moves their data aside, unless the store is certainly empty. Runs delete their own keys. */
export async function keepData(
  supervisor: SupervisorClient,
  description: ClusterDescription,
): Promise<DataOutcome> {
  const { dir, nodes, left, kept, target } = description;
  // The cluster of a run is disposable.
  if (!kept && !hasRecord(dir)) return {};
  // The keys of a third-party system cannot be listed in general.
  if (!isReplica(target)) return saveData(supervisor, description);
  const members = nodes.filter((node) => !left.includes(node.name));
  if (members.length > 0 && (await Promise.all(members.map(isEmpty))).every(Boolean)) {
    rmSync(getStartScript(getDataRoot(description)), { force: true });
    return {};
  }
  const medium = (await restoreTarget(target))?.survives?.data;
  const signal = AbortSignal.timeout(READ_TIMEOUT_MS);
  const statuses = await Promise.all(
    members.map((node) => fetchStatus(node, signal).catch(() => undefined)),
  );
  // During a rolling upgrade, the replicas that have been restarted have the data on disk.
  const isOnDisk = statuses.some((status) => status !== undefined && !keepsOnlyMemory(status));
  if (medium === 'memory' || (statuses.some(keepsOnlyMemory) && !isOnDisk)) return { lost: true };
  return saveData(supervisor, description);
}

async function saveData(
  supervisor: SupervisorClient,
  description: ClusterDescription,
): Promise<DataOutcome> {
  const { name, dir, nodes, target } = description;
  const isBuiltIn = isReplica(target);
  try {
    // `fetchData` shuts a third-party system down instead, because it may not have synced its writes.
    // Killed nodes remain members, so that a retry after a failure or Ctrl-C finds their data too.
    const kill = ({ name: node }: NodeInfo): Promise<unknown> =>
      injectFault(supervisor, manualFault({ kind: 'kill', nodes: [node] }));
    if (isBuiltIn) await Promise.all(nodes.filter(({ state }) => state !== 'down').map(kill));
    mkdirSync(getDataRoot(description), { recursive: true, mode: 0o700 });
    await supervisor.call('fetchData', {});
    copyMountedData(getDataRoot(description));
    if (isBuiltIn) writeStartScript(description);
    return { saved: moveDataAside(dir) };
  } catch (error) {
    const discard = ` To delete the cluster and its data: rm -f ${shellQuote(FILES.record(dir))} && kill ${description.pid}`;
    throw new UserError(
      `the nodes of cluster ${name} have stopped, but their data could not be moved aside: ${(error as Error).message}.`,
      `To retry, repeat the command.${description.kept ? discard : ''}`,
    );
  }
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

export function getDataRoot({ dir }: ClusterDescription): string {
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
    '--owner-only',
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
