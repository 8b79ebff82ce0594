/** Adapts a run to the settings of MySQL Group Replication. */
import type { SqlSession } from '../sql/connection.ts';

/** A member is suspected after 5 s, and the group processes its suspicions only every 15 s. */
const SUSPICION_MS = 20_000;
const LEVELS_WITH_STALE_READS = new Set(['EVENTUAL', 'BEFORE_ON_PRIMARY_FAILOVER']);

/** Every member of a multi-primary group is writable, but its reads are stale unless they wait for earlier commits. */
export async function awaitEarlierCommits(session: SqlSession): Promise<void> {
  const settings = await readSettings(session);
  if (settings?.get('single_primary_mode') !== 'OFF') return;
  if (LEVELS_WITH_STALE_READS.has(settings.get('consistency') ?? ''))
    await session.query("SET SESSION group_replication_consistency = 'BEFORE'");
}

/** Returns the longest time that the server's group takes to expel a member, if it has a group. */
export async function readExpulsionMs(session: SqlSession): Promise<number | undefined> {
  const settings = await readSettings(session);
  return settings && SUSPICION_MS + 1000 * Number(settings.get('member_expel_timeout') ?? 0);
}

export async function hasGroupName(session: SqlSession): Promise<boolean> {
  return (await readSettings(session)) !== undefined;
}

/** Returns the variables without their common prefix, or undefined if the server is not configured for a group. */
async function readSettings(session: SqlSession): Promise<Map<string, string> | undefined> {
  const prefix = 'group_replication_';
  const { rows } = await session.query(`SHOW VARIABLES LIKE '${prefix}%'`);
  const settings = new Map(
    rows.map(([name, value]) => [(name ?? '').slice(prefix.length), value ?? '']),
  );
  return settings.get('group_name') ? settings : undefined;
}
