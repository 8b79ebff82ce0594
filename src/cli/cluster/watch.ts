/** Implements `hermes cluster status`, with and without `--watch`. */
import { listClusters } from '../../harness/cluster/supervisor/holder-client.ts';
import { clusterReport, type ClusterReport } from './cluster-status.ts';
import { statusText } from './status-text.ts';
import { withHolder } from '../../harness/cluster/supervisor/with-holder.ts';

/** Without `--watch`, rates are computed from two samples taken this far apart. */
const GLANCE_MS = 200;
const WATCH_MS = 1_000;
const HOME_AND_CLEAR = '\u001B[H\u001B[J';

/** Returns the report of one cluster, or of all. Throws a `UserError` if the named cluster is not running. */
export async function reports(name: string | undefined): Promise<ClusterReport[]> {
  const found =
    name === undefined
      ? await listClusters()
      : [await withHolder(name, async (_, description) => description)];
  return Promise.all(found.map(clusterReport));
}

/** Prints the status tables. If `repeat` is set, refreshes them until no cluster is left. */
export async function watchReports(
  name: string | undefined,
  again: boolean,
  print: (text: string) => void,
): Promise<void> {
  let before = await reports(name);
  if (before.length === 0) {
    print('no cluster is running; start one with: hermes cluster up');
    return;
  }
  const clear = again && process.stdout.isTTY && process.env['TERM'] !== 'dumb';
  do {
    await new Promise((resolve) => setTimeout(resolve, again ? WATCH_MS : GLANCE_MS));
    const now = await reports(name);
    const width = process.stdout.columns || undefined;
    const text = now.map((report) => statusText(report, same(before, report), width)).join('\n\n');
    print(clear ? `${HOME_AND_CLEAR}${text}` : text);
    before = now;
  } while (again && before.length > 0);
}

function same(before: readonly ClusterReport[], now: ClusterReport): ClusterReport | undefined {
  return before.find(({ name }) => name === now.name);
}
