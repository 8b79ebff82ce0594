/** Reads the membership of a Galera cluster, whose quorum is a majority of its last primary component. */
import type { SqlSession } from '../sql/connection.ts';

export function isGalera(session: SqlSession): Promise<boolean> {
  return isOn(session, 'wsrep_on');
}

/**
 * Returns the size of the node's component. Throws unless the node is synced and has at least `minSize` members, because a
 * node that was paused still reports `Synced` after the others have evicted it.
 */
export async function assertSynced(session: SqlSession, minSize = 0): Promise<number> {
  const { rows } = await session.query(
    "SHOW STATUS WHERE Variable_name IN ('wsrep_local_state_comment', 'wsrep_cluster_size')",
  );
  const status = new Map(rows.map(([name, value]) => [name, value]));
  const state = status.get('wsrep_local_state_comment') ?? 'not set';
  const size = Number(status.get('wsrep_cluster_size'));
  // A node that an operator has desynced, as for a backup, stays a member but never reports `Synced`.
  const isDesynced = state === 'Donor/Desynced' && (await isOn(session, 'wsrep_desync'));
  if (state !== 'Synced' && !isDesynced)
    throw new Error(`wsrep_local_state_comment is ${state}, expected Synced`);
  if (size < minSize) throw new Error(`wsrep_cluster_size is ${size}, expected ${minSize}`);
  return size;
}

/** Returns `assertSynced` for a cluster whose size is not known. */
export function createMembershipCheck(): (session: SqlSession) => Promise<void> {
  // The addresses may be those of proxies, so only the largest component so far shows the number of members.
  let members = 0;
  return async (session) => {
    // An address may also be that of an asynchronous replica, which is not a member.
    if (!(await isGalera(session))) return;
    const size = await assertSynced(session, members);
    members = Math.max(members, size);
  };
}

async function isOn(session: SqlSession, variable: string): Promise<boolean> {
  const { rows } = await session.query(`SHOW VARIABLES LIKE '${variable}'`);
  return rows[0]?.[1] === 'ON';
}
