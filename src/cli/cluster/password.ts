/** Implements `hermes cluster status --password`. */
import { UserError } from '../../base/user-error.ts';
import { withSupervisor } from '../../cluster/supervisor/with-supervisor.ts';

/** Throws a `UserError` if the cluster is not running, or if hermes has not created a password for it. */
export async function fetchPassword(name: string): Promise<string> {
  const { nodes, layout } = await withSupervisor(name, async (_, description) => description);
  const password = layout === undefined ? nodes[0]?.password : undefined;
  if (password !== undefined) return password;
  throw new UserError(
    `hermes has created no password for the cluster "${name}".`,
    'Only PostgreSQL, MariaDB, Galera and targets with a passwordVariable get one.',
  );
}
