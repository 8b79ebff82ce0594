/** Implements `hermes cluster status`, with and without `--watch`. */
import { adviseOnStopped, listStoppedClusters } from '../../cluster/state/cluster-record.ts';
import { listClusters } from '../../cluster/supervisor/supervisor-client.ts';
import { fetchClusterReport, type ClusterReport } from './cluster-status.ts';
import { formatStatus } from './status-text.ts';
import { withSupervisor } from '../../cluster/supervisor/with-supervisor.ts';

/** Without `--watch`, rates are computed from two samples taken this far apart. */
const SAMPLE_INTERVAL_MS = 200;
const REFRESH_INTERVAL_MS = 1_000;
const HOME_AND_CLEAR = '\u001B[H\u001B[J';

/** Returns the report of one cluster, or of all. Throws a `UserError` if the named cluster is not running. */
export async function fetchReports(name: string | undefined): Promise<ClusterReport[]> {
  const descriptions =
    name === undefined
      ? await listClusters()
      : [await withSupervisor(name, async (_, description) => description)];
  return Promise.all(descriptions.map(fetchClusterReport));
}

/** Prints the status tables. If `repeat` is set, refreshes them until no cluster is left. */
export async function watchReports(
  name: string | undefined,
  repeat: boolean,
  print: (text: string) => void,
): Promise<void> {
  let before = await fetchReports(name);
  const stopped = name === undefined ? listStoppedClusters() : [];
  for (const each of stopped)
    print(`cluster ${each} has stopped, and still has its data. ${adviseOnStopped(each)}`);
  if (before.length + stopped.length === 0)
    print('no cluster is running; start one with: hermes cluster up');
  if (before.length === 0) return;
  const clear = repeat && process.stdout.isTTY && process.env['TERM'] !== 'dumb';
  do {
    await new Promise((resolve) =>
      setTimeout(resolve, repeat ? REFRESH_INTERVAL_MS : SAMPLE_INTERVAL_MS),
    );
    const now = await fetchReports(name);
    const width = process.stdout.columns || undefined;
    const text = now
      .map((report) => formatStatus(report, findPrevious(before, report), width))
      .join('\n\n');
    print(clear ? `${HOME_AND_CLEAR}${text}` : text);
    before = now;
  } while (repeat && before.length > 0);
}

function findPrevious(
  before: readonly ClusterReport[],
  now: ClusterReport,
): ClusterReport | undefined {
  return before.find(({ name }) => name === now.name);
}
