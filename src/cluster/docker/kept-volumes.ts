/** The volumes of a cluster that outlive its supervisor. Their `LABEL.id` is the id of the data, so no watchdog removes them. */
import { shellQuote } from '../../base/shell-quote.ts';
import { sleep } from '../../base/timers.ts';
import { UserError } from '../../base/user-error.ts';
import { getStoppedDirectory } from '../state/cluster-record.ts';
import type { Engine } from './engine.ts';
import { LABEL } from './labels.ts';
import { removeAll } from './resources.ts';

const WATCHDOG_POLL_MS = 2_000;

/** Removes the containers and networks of earlier starts. Throws a `UserError` unless the volumes exist and are free. */
export async function reclaimVolumes(engine: Engine, dataId: string, dir: string): Promise<void> {
  const list = (kind: string, label: string, ...flags: string[]): Promise<string> =>
    engine.step(`list its ${kind}s`, [kind, 'ls', '-q', ...flags, `--filter=label=${label}`]);
  if ((await list('volume', `${LABEL.id}=${dataId}`)).trim() === '')
    throw new UserError(
      `the volumes of the stopped cluster are not on the Docker engine at ${engine.address.url}.`,
      `Select its engine with DOCKER_HOST. If they are gone, remove the cluster with: rm -r ${shellQuote(getStoppedDirectory(dir))}`,
    );
  const label = `${LABEL.data}=${dataId}`;
  // The previous watchdog may still be at work, and concurrent removals can deadlock an old engine.
  for (let before, now; (now = await list('container', label, '--all')) !== ''; before = now) {
    if (now === before) break;
    await sleep(WATCHDOG_POLL_MS);
  }
  const leftovers = await removeAll(engine, label);
  if (leftovers.length > 0)
    throw new UserError(
      `the cluster's earlier containers could not be removed: ${leftovers.join('; ')}`,
      'Its data is unchanged. Repeat the command.',
    );
}
