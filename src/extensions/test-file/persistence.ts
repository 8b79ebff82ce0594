/** Finds the dependencies that keep data in their `DATA_DIR`, and so must survive a graceful restart. */
import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { NodeInfo } from '../../cluster/target/node-info.ts';
import type { Roles } from '../../runner/run/run-extension.ts';

/** A server without persistence writes such files too. */
const NOT_DATA = /\.(?:pid|log|conf|sock)$/;

/** Adds the processes that have written there, which their commands do not show if a script passes the directory on. */
export function withWriters(roles: Roles, { dataDir }: Pick<NodeInfo, 'dataDir'>): Roles {
  const { data = [], persistent = [] } = roles;
  const writers = data.filter(
    (name) => !persistent.includes(name) && hasData(join(dirname(dataDir), name)),
  );
  return writers.length === 0 ? roles : { ...roles, persistent: [...persistent, ...writers] };
}

function hasData(directory: string): boolean {
  try {
    return readdirSync(directory).some((name) => !NOT_DATA.test(name));
  } catch {
    return false; // The process has removed its directory, or given it to another user.
  }
}
