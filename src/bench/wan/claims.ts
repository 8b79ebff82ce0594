/** The claims in the abstracts of the EPaxos, Gryff and WPaxos papers, and the corresponding measurements. */
import { duration } from '../../base/format.ts';
import type { Regions } from '../../cluster/regions/regions.ts';
import { quorumSizes } from '../../kv/protocols/epaxos/core/state.ts';
import { findLatency, type Selector, type WanRow } from './latencies.ts';
import { ZONE_LOCAL } from './wan-stores.ts';

export interface Claim {
  readonly claim: string;
  readonly source: string;
  /** The ratio that the claim is about, as measured. */
  readonly ratio: number;
  readonly holds: boolean;
  readonly measured: string;
  /** The differences between the paper's experiment and this one. */
  readonly note: string;
}

/** A latency within this factor of a round trip cannot include a second one, yet allows for local processing. */
const ONE_ROUND_TRIP = 1.25;
/** The last rate decides the claim, because the authors' experiment on tail latency uses it. */
const TAIL_CONFLICT_PERCENTS = [2, 10, 25];
const WPAXOS_SPEEDUP = 2.4;

/** Evaluates the claims whose protocols were measured. */
export function checkClaims(rows: readonly WanRow[], regions: Regions): Claim[] {
  return [oneRoundTrip(rows, regions), readTail(rows), localitySpeedup(rows)].filter(
    (claim) => claim !== undefined,
  );
}

function oneRoundTrip(rows: readonly WanRow[], { names, roundTripMs }: Regions): Claim | undefined {
  const quorum = quorumSizes(names.length).fast;
  const ratios = names.flatMap((region, i) => {
    const selector = { varies: 'conflicts', percent: 0, operation: 'write', region } as const;
    const latency = findLatency(rows, { ...selector, store: 'epaxos' });
    const others = (roundTripMs[i] ?? []).filter((_, j) => j !== i).sort((a, b) => a - b);
    const quorumMs = others[quorum - 2] ?? 0;
    return latency === undefined || quorumMs === 0 ? [] : [latency.p50Ms / quorumMs];
  });
  if (ratios.length === 0) return undefined;
  const ratio = Math.max(...ratios);
  return {
    claim: 'EPaxos commits in one round trip without conflicts.',
    source: 'Moraru et al., SOSP 2013',
    ratio,
    holds: ratio <= ONE_ROUND_TRIP,
    measured: `In every region, the median write takes at most ${ratio.toFixed(2)} times the round trip to the nearest fast quorum (${quorum} of ${names.length} nodes).`,
    note: 'This is the latency that a client sees, so it also includes local processing.',
  };
}

function readTail(rows: readonly WanRow[]): Claim | undefined {
  const tails = TAIL_CONFLICT_PERCENTS.flatMap((percent) => {
    const p99Ms = (store: string): number | undefined =>
      findLatency(rows, { store, varies: 'conflicts', percent, operation: 'read' })?.p99Ms;
    const gryff = p99Ms('gryff');
    const epaxos = p99Ms('epaxos');
    return gryff === undefined || epaxos === undefined ? [] : [{ percent, gryff, epaxos }];
  });
  const contended = tails.at(-1);
  if (contended === undefined) return undefined;
  const ratio = contended.gryff / contended.epaxos;
  const pairs = tails.map(
    ({ percent, gryff, epaxos }) =>
      `${duration(gryff)} against ${duration(epaxos)} at ${percent} %`,
  );
  return {
    claim: 'Gryff has a lower tail latency for reads than EPaxos.',
    source: 'Burke et al., NSDI 2020',
    ratio,
    holds: ratio < 1,
    measured: `The p99 of reads is ${pairs.join(', ')} conflicts.`,
    note: 'A Gryff read takes at most two round trips, whereas an EPaxos read may also wait for the commands that it depends on. If fewer than 1 % of reads meet a conflict, the p99 is the same.',
  };
}

function localitySpeedup(rows: readonly WanRow[]): Claim | undefined {
  const workload: Omit<Selector, 'store'> = { varies: 'locality', percent: 70 };
  const [epaxos, zoneLocal, tolerant] = ['epaxos', `wpaxos${ZONE_LOCAL}`, 'wpaxos'].map(
    (store) => findLatency(rows, { ...workload, store })?.meanMs,
  );
  if (epaxos === undefined || zoneLocal === undefined || tolerant === undefined) return undefined;
  const ratio = epaxos / zoneLocal;
  return {
    claim: `WPaxos has ${WPAXOS_SPEEDUP} times lower mean latency than EPaxos at 70 % locality.`,
    source: 'Ailijiang et al., arXiv 1703.08905v2',
    ratio,
    holds: ratio >= WPAXOS_SPEEDUP,
    measured: `The ratio is ${ratio.toFixed(2)}: ${duration(zoneLocal)} with fz=0 against ${duration(epaxos)}. With the default fz, WPaxos takes ${duration(tolerant)}.`,
    note: 'The paper commits within one region, as fz=0 does, so a write does not survive the loss of that region. The ratio is roughly the round trip to a fast quorum divided by 30 % of that to the regions with adjacent keys, so it depends on the matrix, and the paper used other regions.',
  };
}
