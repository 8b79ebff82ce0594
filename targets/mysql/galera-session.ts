/**
 * Galera reports a deadlock if it loses its group while it replicates a transaction that an applier has aborted locally.
 * The other nodes may still commit that transaction, so a deadlock proves a rollback only if the membership is unchanged.
 */
import { type SqlConnection, SqlError } from '../sql/connection.ts';

const DEADLOCK = 1213;

/**
 * Makes the session report any other deadlock as a lost connection. Its `wsrep_sync_wait` must include SHOW (8), because
 * the status could otherwise predate the change of membership.
 */
export async function verifyDeadlocks(session: SqlConnection): Promise<SqlConnection> {
  const readView = async (): Promise<string | null | undefined> => {
    const { rows } = await session.query("SHOW STATUS LIKE 'wsrep_cluster_%'");
    const status = new Map(rows.map(([name, value]) => [name, value]));
    const isPrimary = status.get('wsrep_cluster_status') === 'Primary';
    return isPrimary ? status.get('wsrep_cluster_conf_id') : undefined;
  };
  const initialView = await readView();
  const rethrow = async (error: unknown): Promise<never> => {
    if (!(error instanceof SqlError) || error.number !== DEADLOCK) throw error;
    const view = await readView().catch(() => undefined);
    if (view !== undefined && view === initialView) throw error;
    session.close();
    throw new Error('deadlock after a change of the membership');
  };
  return { ...session, query: (...args) => session.query(...args).catch(rethrow) };
}
