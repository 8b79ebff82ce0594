/** Implements `hermes cluster down`. */
import { UserError } from '../../base/user-error.ts';
import { resolveEngine } from '../../cluster/docker/engine.ts';
import { LABEL } from '../../cluster/docker/labels.ts';
import { findDeadClusters } from '../../cluster/docker/probe.ts';
import { type EngineCluster, removeAll } from '../../cluster/docker/resources.ts';
import { findTool } from '../../cluster/netns/tool.ts';
import { stateRoot } from '../../cluster/state/state-directory.ts';
import {
  findSupervisor,
  requireSupervisor,
  listClusters,
  type SupervisorClient,
} from '../../cluster/supervisor/supervisor-client.ts';
import { withTimeout } from '../../base/timers.ts';
import { type DataOutcome, keepData } from './keep-data.ts';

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
  const [cleanupResult] = await sweepDeadClusters((dead) => dead.name === name);
  return cleanupResult ?? shutDown(await requireSupervisor(name));
}

/** Stops all of this user's clusters and cleans up after crashed ones. */
export async function stopAllClusters(): Promise<StopResult[]> {
  const running = await listClusters();
  const stopped = await Promise.all(
    running.map(async ({ name }) => {
      const supervisor = await findSupervisor(name);
      return supervisor === undefined ? { name, left: [] } : shutDown(supervisor);
    }),
  );
  const root = `${stateRoot()}/`;
  return [...stopped, ...(await sweepDeadClusters(({ dir }) => dir.startsWith(root)))];
}

/** Resolves when the supervisor has released its resources and exited. */
async function shutDown(supervisor: SupervisorClient): Promise<StopResult> {
  const { name } = supervisor;
  const data = await keepData(supervisor, await supervisor.call('describe', {})).catch(
    (error: unknown) => {
      supervisor.close();
      throw error;
    },
  );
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
