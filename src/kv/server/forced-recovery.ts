/** Prepares a data directory for `--force-new-cluster`, which makes its log the data of a new cluster (P-16). */
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { nodeName } from '../../base/node-name.ts';
import type { NodeId } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import { isEntriesRecord } from '../protocols/data-log.ts';
import { writeClusterFile } from './cluster-file.ts';
import { LOG, checkLogFile } from './file-log.ts';
import { type Owner, UNFINISHED_RECOVERY, readIdentity, storeIncarnation } from './identity.ts';
import { CorruptFileError } from './replacement.ts';
import { scanLog } from './scan-log.ts';

/**
 * Gives the directory a new identity, and returns the incarnation for this boot. Until the host has logged the new cluster's
 * view and stored the incarnation again, the directory belongs to neither cluster, so that only this command can continue.
 */
export async function beginForcedRecovery(
  dir: string,
  owner: Owner,
  initialMembers: readonly NodeId[],
  wallMs: number,
): Promise<number> {
  const stored = await readIdentity(dir, owner);
  if (stored === undefined || !(await holdsData(dir)))
    throw new UserError(
      `--force-new-cluster needs the data of a replica, but ${dir} has none`,
      'Pass the directory whose log is the most recent. The other replicas start with --bootstrap instead.',
    );
  // The name keeps the old replicas out, and keeps a flag that is left in a script from splitting the cluster again.
  const oldCluster = stored.cluster.replace(UNFINISHED_RECOVERY, '');
  if (oldCluster === owner.cluster)
    throw new UserError(
      `--force-new-cluster needs a new cluster name, but ${dir} already belongs to "${owner.cluster}"`,
      'Choose another name with --cluster. If this directory has already started the new cluster, omit --force-new-cluster.',
    );
  const incarnation = Math.max(stored.incarnation + 1, Math.floor(wallMs), 2);
  const unfinished = { ...owner, cluster: `${oldCluster}${UNFINISHED_RECOVERY}` };
  await storeIncarnation(dir, unfinished, incarnation);
  await writeClusterFile(dir, {
    directory: { id: randomBytes(8).toString('hex'), origin: 'bootstrap' },
    initialMembers: initialMembers.map(nodeName),
    peers: {},
  });
  return incarnation;
}

/** A replica that was started on an empty directory, or with `durable=false`, has a log without any data. */
async function holdsData(dir: string): Promise<boolean> {
  await checkLogFile(dir).catch((error: unknown) => {
    if (!(error instanceof CorruptFileError)) throw error;
    throw new UserError(error.message, 'Keep this directory, and force the recovery from another.');
  });
  return scanLog(join(dir, LOG)).some(({ records }) => records.some(isEntriesRecord));
}
