/** Implements `hermes cluster down`. */
import { rmSync } from 'node:fs';
import { UserError } from '../../base/user-error.ts';
import { resolveEngine } from '../../cluster/docker/engine.ts';
import { LABEL } from '../../cluster/docker/labels.ts';
import { findDeadClusters } from '../../cluster/docker/probe.ts';
import { type EngineCluster, removeAll } from '../../cluster/docker/resources.ts';
import { findTool } from '../../cluster/netns/tool.ts';
import { listStoppedClusters } from '../../cluster/state/cluster-record.ts';
import { hasOwnData, removeClusterDirectory } from '../../cluster/state/data-directory.ts';
import { moveDataAside } from '../../cluster/state/saved-data.ts';
import { FILES, stateRoot } from '../../cluster/state/state-directory.ts';
import {
  findSupervisor,
  requireSupervisor,
  listClusters,
  type SupervisorClient,
} from '../../cluster/supervisor/supervisor-client.ts';
import type { Target } from '../../cluster/target.ts';
import { withTimeout } from '../../base/timers.ts';
import { type DataOutcome, keepData } from './keep-data.ts';
import {
  findStoppedCluster,
  hasLocalData,
  loadStoppedTarget,
  restoreRequest,
  type StoppedCluster,
} from './resume.ts';

export interface StopResult extends DataOutcome {
  readonly name: string;
  /** The resources that could not be removed. */
  readonly left: readonly string[];
}

/** The timeout for stopping a cluster. It is generous because removing containers on a busy remote engine is slow. */
const SHUTDOWN_TIMEOUT_MS = 60_000;

/** Stops a cluster, or cleans up after it if it crashed. Throws a `UserError` if no cluster has this name. */
export async function stopCluster(name: string): Promise<StopResult> {
  const supervisor = await findSupervisor(name);
  if (supervisor !== undefined) return shutDown(supervisor);
  const stopped = await findStoppedCluster(name);
  if (stopped !== undefined) return removeStopped(stopped);
  const [cleanupResult] = await sweepDeadClusters((dead) => dead.name === name);
  return cleanupResult ?? shutDown(await requireSupervisor(name));
}

/** Stops all of this user's clusters and cleans up after crashed ones. The first failure is thrown only after the others are reported. */
export async function stopAllClusters(
  onStopped: (result: StopResult) => void = () => {},
): Promise<void> {
  const stopRunning = async ({ name }: { name: string }): Promise<void> => {
    const supervisor = await findSupervisor(name);
    onStopped(supervisor === undefined ? { name, left: [] } : await shutDown(supervisor));
  };
  const errors: unknown[] = [];
  const defer = (error: unknown): void => void errors.push(error);
  await Promise.all((await listClusters()).map((each) => stopRunning(each).catch(defer)));
  for (const name of listStoppedClusters()) await stopCluster(name).then(onStopped, defer);
  const root = `${stateRoot()}/`;
  for (const result of await sweepDeadClusters(({ dir }) => dir.startsWith(root)))
    onStopped(result);
  if (errors.length > 0) throw errors[0];
}

/** Data in volumes or on other hosts is reached through a new supervisor, which starts no node. */
async function removeStopped(stopped: StoppedCluster): Promise<StopResult> {
  const { name, dir } = stopped;
  if (hasLocalData(stopped)) {
    const data = hasOwnData(dir) && { saved: moveDataAside(dir) };
    removeClusterDirectory(dir);
    return { name, left: [], ...data };
  }
  // A Compose project defines its own servers, and its client may need a password that the removal does not.
  const target = stopped.settings.compose ? ({ name } as Target) : await loadStoppedTarget(stopped);
  const { runtime, ...options } = await restoreRequest(stopped, target, undefined);
  const system = await runtime.open(target, options, () => {}, new AbortController().signal);
  try {
    return await shutDown(await requireSupervisor(name));
  } finally {
    await system.stop();
  }
}

/** Resolves when the supervisor has released its resources and exited. */
async function shutDown(supervisor: SupervisorClient): Promise<StopResult> {
  const { name } = supervisor;
  const description = await supervisor.call('describe', {});
  const data = await keepData(supervisor, description).catch((error: unknown) => {
    supervisor.close();
    throw error;
  });
  // The supervisor removes the data only once the record is gone.
  rmSync(FILES.record(description.dir), { force: true });
  const stop = async (): Promise<StopResult> => {
    const { left } = await supervisor.call('down', {});
    await supervisor.closed;
    return { name, left, ...data };
  };
  const timeoutError = (): Error =>
    new UserError(
      `cluster ${name} is still shutting down after ${SHUTDOWN_TIMEOUT_MS / 1000} s.`,
      'Check its progress with: hermes cluster status',
    );
  return withTimeout(SHUTDOWN_TIMEOUT_MS, stop(), timeoutError);
}

/** Removes the Docker resources of matching clusters whose supervisor and watchdog were both killed. It never throws. */
async function sweepDeadClusters(
  filter: (cluster: EngineCluster) => boolean,
): Promise<StopResult[]> {
  if (findTool('docker') === undefined) return [];
  try {
    const engine = await resolveEngine(undefined);
    const deadClusters = (await findDeadClusters(engine)).filter(filter);
    return await Promise.all(
      deadClusters.map(async ({ name, id }) => ({
        name,
        left: await removeAll(engine, `${LABEL.id}=${id}`),
      })),
    );
  } catch {
    // If the engine is unreachable, there is nothing to clean up.
    return [];
  }
}
