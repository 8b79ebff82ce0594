/** Compares the latency of protocols across regions, by conflict rate and by locality. */
import { raceAbort } from '../../base/aborted.ts';
import type { NodeStatus } from '../../base/operation.ts';
import { random } from '../../base/random.ts';
import { fromCallback, runWork, type Work } from '../../nemesis/work.ts';
import { longestRoundTripMs, regionIndex } from '../../cluster/regions/regions.ts';
import type { System } from '../../cluster/system.ts';
import type { BenchContext } from '../lab.ts';
import { removeTmpfsDirectory } from '../tmpfs.ts';
import { checkClaims, type Claim } from './claims.ts';
import { summarize, type WanRow } from './latencies.ts';
import { runClients, type WanLoad } from './run-clients.ts';
import { openStore, type WanRuntime, type WanStore } from './wan-stores.ts';
import { listWorkloads, type WanWorkload } from './workloads.ts';
import { isSimulated } from '../../base/deployment-facts.ts';

export interface WanPlan {
  readonly stores: readonly WanStore[];
  readonly runtime: WanRuntime;
  readonly load: WanLoad;
}

export interface WanResults extends WanLoad {
  readonly runtime: WanRuntime;
  readonly rows: readonly WanRow[];
  readonly claims: readonly Claim[];
}

type Context = Pick<BenchContext, 'signal' | 'progress'>;

/** The distance between the key ranges of two workloads. */
const KEY_RANGE = 100_000;
/** The approximate time to simulate one request on one node, in ms. */
const SIMULATED_REQUEST_MS = 0.015;

/** Estimates the duration of the comparison, in ms. */
export function estimateWanMs({ stores, runtime, load }: WanPlan): number {
  const { regions, clientsPerRegion, requests } = load;
  const perClient = workloadsFor(load).reduce(
    (sum, workload) => sum + workload.homeKeys(0).length + requests,
    0,
  );
  if (!isSimulated({ runtime })) return stores.length * perClient * 2 * longestRoundTripMs(regions);
  const nodes = stores.reduce((sum, store) => sum + store.nodes, 0);
  return nodes * perClient * clientsPerRegion * regions.names.length * SIMULATED_REQUEST_MS;
}

/** Measures each store in turn. A store that fails is listed in `missing` and does not affect the others. */
export async function wanFigures(
  plan: WanPlan,
  context: Context,
): Promise<{ readonly wan: WanResults; readonly missing: readonly string[] }> {
  const { stores, runtime, load } = plan;
  const rows: WanRow[] = [];
  const missing: string[] = [];
  for (const [i, store] of stores.entries()) {
    context.progress(`${store.name}: store ${i + 1} of ${stores.length}`);
    try {
      rows.push(...(await measureStore(store, plan, context)));
    } catch (error) {
      context.signal.throwIfAborted();
      missing.push(`${store.name}: ${(error as Error).message}`);
    }
  }
  return { wan: { ...load, runtime, rows, claims: checkClaims(rows, load.regions) }, missing };
}

function workloadsFor({ regions, clientsPerRegion }: WanLoad): readonly WanWorkload[] {
  return listWorkloads(regions.names.length, clientsPerRegion);
}

async function measureStore(store: WanStore, plan: WanPlan, context: Context): Promise<WanRow[]> {
  const system = await openStore(store, plan.load.regions, plan.runtime, context.signal);
  try {
    const measured = new Promise<WanRow[]>((resolve, reject) => {
      system.onEvent((event) => {
        if (event.type === 'exit') reject(new Error(`${event.node} exited`));
        if (event.type === 'broken' || event.type === 'gone') reject(new Error(event.text));
      });
      const finish = (rows: WanRow[]): void => {
        system.finish();
        resolve(rows);
      };
      runWork(runWorkloads(system, store, plan, context), finish, reject);
      system.run().catch(reject);
    });
    return await raceAbort(measured, context.signal);
  } finally {
    await system.stop();
    if (!isSimulated(plan)) removeTmpfsDirectory();
  }
}

function* runWorkloads(
  system: System,
  { name, nodes, protocol }: WanStore,
  { load, runtime }: WanPlan,
  { progress }: Context,
): Work<WanRow[]> {
  const { regions, writes, rmws } = load;
  // A protocol without read-modify-writes gets writes instead, so that all see the same share of updates.
  const mix = protocol.operations.includes('getset') ? {} : { writes: writes + rmws, rmws: 0 };
  const rows: WanRow[] = [];
  for (const [i, workload] of workloadsFor(load).entries()) {
    const { varies, percent } = workload;
    if (!isSimulated({ runtime })) progress(`${name}: ${percent} % ${varies}`);
    const samples = yield* runClients(
      system,
      { ...load, ...mix },
      workload,
      i * KEY_RANGE,
      random(i),
    );
    const status = yield* fromCallback<NodeStatus | undefined>((done) => system.status('n1', done));
    // The leader of a separate membership service takes no part in requests.
    const hasLeader = protocol.hasLeader && protocol.dataPath === undefined;
    const id = hasLeader ? (status?.leader ?? null) : null;
    const leader = id === null ? null : (regions.names[regionIndex(regions, id)] as string);
    rows.push({
      store: name,
      nodes,
      leader,
      varies,
      percent,
      latencies: summarize(samples, regions.names),
    });
  }
  return rows;
}
