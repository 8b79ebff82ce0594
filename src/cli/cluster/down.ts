/** Implements `hermes cluster down`. */
import { UserError } from '../../base/user-error.ts';
import { engineOf } from '../../harness/cluster/docker/engine.ts';
import { LABEL } from '../../harness/cluster/docker/labels.ts';
import { deadClusters } from '../../harness/cluster/docker/probe.ts';
import { type Found, removeAll } from '../../harness/cluster/docker/remains.ts';
import { findTool } from '../../harness/cluster/netns/tool.ts';
import { stateRoot } from '../../harness/cluster/state/state-folder.ts';
import {
  findHolder,
  holderOf,
  listClusters,
  type HolderClient,
} from '../../harness/cluster/supervisor/holder-client.ts';
import { inTime } from '../../harness/cluster/in-time.ts';

export interface Stopped {
  readonly name: string;
  /** The resources that could not be removed. */
  readonly left: readonly string[];
}

/** The timeout is generous because removing containers on a busy remote engine is slow. */
const WITHIN_MS = 60_000;

/** Stops a cluster, or cleans up after it if it crashed. Throws a `UserError` if no cluster has this name. */
export async function downOne(name: string): Promise<Stopped> {
  const holder = await findHolder(name);
  if (holder !== undefined) return down(holder);
  const [swept] = await sweepDead((dead) => dead.name === name);
  return swept ?? down(await holderOf(name));
}

/** Stops all of this user's clusters and cleans up after crashed ones. */
export async function downAll(): Promise<Stopped[]> {
  const running = await listClusters();
  const stopped = await Promise.all(
    running.map(async ({ name }) => {
      const holder = await findHolder(name);
      return holder === undefined ? { name, left: [] } : down(holder);
    }),
  );
  const root = `${stateRoot()}/`;
  return [...stopped, ...(await sweepDead(({ dir }) => dir.startsWith(root)))];
}

/** Resolves when the supervisor has released its resources and exited. */
async function down(holder: HolderClient): Promise<Stopped> {
  const { name } = holder;
  const ended = async (): Promise<Stopped> => {
    const { left } = await holder.call('down', {});
    await holder.closed;
    return { name, left };
  };
  const late = (): Error =>
    new UserError(
      `cluster ${name} is still shutting down after ${WITHIN_MS / 1000} s.`,
      'Check its progress with: hermes cluster status',
    );
  return inTime(WITHIN_MS, ended(), late);
}

/** Removes the Docker resources of matching clusters whose supervisor and watchdog were both killed. It never throws. */
async function sweepDead(which: (cluster: Found) => boolean): Promise<Stopped[]> {
  if (findTool('docker') === undefined) return [];
  try {
    const engine = await engineOf(undefined);
    const dead = (await deadClusters(engine)).filter(which);
    return await Promise.all(
      dead.map(async ({ name, id }) => ({
        name,
        left: await removeAll(engine, `${LABEL.id}=${id}`),
      })),
    );
  } catch {
    // If the engine is unreachable, there is nothing to clean up.
    return [];
  }
}
