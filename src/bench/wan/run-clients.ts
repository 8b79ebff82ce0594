/** Runs closed-loop clients in every region of a real or simulated cluster, and samples their latencies. */
import { nodeName } from '../../base/node-name.ts';
import type { Op, Outcome } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { all, fromCallback, type Work } from '../../nemesis/work.ts';
import { longestRoundTripMs, type Regions } from '../../cluster/regions/regions.ts';
import type { Session, System } from '../../cluster/system.ts';
import type { Sample, WanOperation } from './latencies.ts';
import type { WanWorkload } from './workloads.ts';

export interface WanLoad {
  readonly regions: Regions;
  readonly clientsPerRegion: number;
  /** The number of measured requests of each client. */
  readonly requests: number;
  /** The percentages of writes and read-modify-writes. The remaining requests are reads. */
  readonly writes: number;
  readonly rmws: number;
}

const OPERATION_NAMES = { read: 'read', write: 'write', rmw: 'getset' } as const;
/** The first requests of all clients start together, so they are not measured. */
const WARM_UP_REQUESTS = 2;
const MAX_LOAD_ATTEMPTS = 20;
const RETRY_NS = 200e6;

/** Measures one workload. Its keys start at `firstKey`, so that it does not inherit the state of an earlier one. */
export function* runClients(
  system: System,
  load: WanLoad,
  workload: WanWorkload,
  firstKey: number,
  random: Random,
): Work<readonly Sample[]> {
  const { names } = load.regions;
  const sessions = Array.from({ length: names.length * load.clientsPerRegion }, (_, client) =>
    system.session(nodeName(client % names.length)),
  );
  const samples: Sample[] = [];
  // Without a pause, clients with local responses would send most of the requests.
  const maxPauseUs = Math.ceil(1000 * Math.max(1, longestRoundTripMs(load.regions) / 2));

  function* runClient(session: Session, client: number): Work<void> {
    const source = random.split(`client ${client}`);
    const region = names[client % names.length] as string;
    // A client that has finished keeps sending, so that the slower ones see the same contention to the end.
    for (let i = -WARM_UP_REQUESTS; samples.length < sessions.length * load.requests; i++) {
      yield* sleep(system, 1000 * source.below(maxPauseUs));
      const operation = drawOperation(load, source);
      const key = firstKey + workload.nextKey(client, source);
      const value = operation === 'read' ? null : source.below(1_000_000);
      const startNs = system.nowNs();
      const { type } = yield* submit(session, { f: OPERATION_NAMES[operation], key, value });
      const ms = (system.nowNs() - startNs) / 1e6;
      if (i >= 0 && i < load.requests) samples.push({ region, operation, ms, ok: type === 'ok' });
      // After a timeout, the session needs time to reconnect.
      if (type !== 'ok') yield* sleep(system, RETRY_NS);
    }
  }

  try {
    const homeKeys = (client: number): number[] =>
      workload.homeKeys(client).map((key) => firstKey + key);
    yield* all(sessions.map((session, client) => loadKeys(system, session, homeKeys(client))));
    yield* all(sessions.map(runClient));
    return samples;
  } finally {
    for (const session of sessions) session.close();
  }
}

/** Writes each key once. Writes are retried, because the session may be connecting or a leader may not be elected yet. */
function* loadKeys(system: System, session: Session, keys: readonly number[]): Work<void> {
  for (const key of keys)
    for (let attempt = 1; ; attempt++) {
      const outcome = yield* submit(session, { f: 'write', key, value: 0 });
      if (outcome.type === 'ok') break;
      if (attempt === MAX_LOAD_ATTEMPTS) throw new Error(`cannot load the keys: ${outcome.error}`);
      yield* sleep(system, RETRY_NS);
    }
}

function drawOperation({ writes, rmws }: WanLoad, random: Random): WanOperation {
  const percent = random.below(10_000) / 100;
  return percent < writes ? 'write' : percent < writes + rmws ? 'rmw' : 'read';
}

function submit(session: Session, op: Op): Work<Outcome> {
  return fromCallback((done) => session.submit(op, done));
}

function sleep(system: System, ns: number): Work<void> {
  return fromCallback((done) => system.at(system.nowNs() + ns, () => done()));
}
