/** `hermes cluster down`. */
import { UserError } from '../../base/user-error.ts';
import { sweepDead } from '../../harness/cluster/docker/sweep.ts';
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
  /** What could not be removed. */
  readonly left: readonly string[];
}

/** In ms. Containers on a busy engine far away take their time. */
const WITHIN_MS = 60_000;

/** Stops one cluster, or removes what it left. Throws a `UserError` if there is none of that name. */
export async function downOne(name: string): Promise<Stopped> {
  const holder = await findHolder(name);
  if (holder !== undefined) return down(holder);
  const [swept] = await sweepDead((dead) => dead.name === name);
  return swept ?? down(await holderOf(name));
}

/** Stops every cluster of this user, and removes what dead ones left. */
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

/** Resolves when the holder has ended, and with it all that it held. */
async function down(holder: HolderClient): Promise<Stopped> {
  const { name } = holder;
  const ended = async (): Promise<Stopped> => {
    const { left } = await holder.call('down', {});
    await holder.closed;
    return { name, left };
  };
  const late = (): Error =>
    new UserError(
      `cluster ${name} is not down after ${WITHIN_MS / 1000} s, and goes on ending.`,
      'See what is left of it: hermes cluster status',
    );
  return inTime(WITHIN_MS, ended(), late);
}
