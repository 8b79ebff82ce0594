/**
 * Checks whether the replicas agree at the end of a run. After the last fault is healed, every key is read on every
 * node (`FinalSample`). Replicas that hold different values, or the same value with different versions, have
 * diverged, whether or not a client noticed. A run also records a difference that has persisted after an episode.
 */
import { formatSeconds } from '../base/format.ts';
import { given } from '../base/given.ts';
import type { FinalSample } from '../history/event.ts';
import type { Anomaly } from './verdict.ts';

export interface Divergence {
  readonly anomalies: readonly Anomaly[];
  /** The keys that a node failed to serve at the end. */
  readonly notServed: readonly {
    readonly key: number | string;
    readonly node: string;
    readonly why: string;
  }[];
}

/** Compares the samples of each episode, and those of the end. Only the latter must cover every key on every node. */
export function checkDivergence(samples: readonly FinalSample[]): Divergence {
  const comparisons = Map.groupBy(samples, ({ episode }) => episode);
  const results = new Map(Array.from(comparisons, ([episode, own]) => [episode, compare(own)]));
  return {
    anomalies: [...results.values()].flatMap(({ anomalies }) => anomalies),
    notServed: results.get(undefined)?.notServed ?? [],
  };
}

/** Compares all nodes that appear in the samples. Only the last sample for each key and node counts. */
function compare(final: readonly FinalSample[]): Divergence {
  const nodes = [...new Set(final.map((s) => s.node))];
  const anomalies: Anomaly[] = [];
  const notServed: Divergence['notServed'][number][] = [];
  for (const [key, samples] of Map.groupBy(final, (s) => s.key)) {
    const sampleByNode = new Map(samples.map((s) => [s.node, s]));
    const servedSamples: FinalSample[] = [];
    for (const node of nodes) {
      const sample = sampleByNode.get(node);
      if (sample?.type === 'ok') servedSamples.push(sample);
      else notServed.push({ key, node, why: sample?.error ?? 'no sample was taken' });
    }
    const anomaly = findDivergence(key, servedSamples);
    if (anomaly !== undefined) anomalies.push(anomaly);
  }
  return { anomalies, notServed };
}

function findDivergence(
  key: number | string,
  samples: readonly FinalSample[],
): Anomaly | undefined {
  const values = new Set(samples.map((s) => JSON.stringify(s.value)));
  const versions = new Set(
    samples.map((s) => s.ts).filter((ts) => ts !== undefined && ts !== null),
  );
  if (values.size < 2 && versions.size < 2) return undefined;
  const replicaStates = samples.map(({ node, value, ts, state }) => ({
    node,
    value,
    ...(ts !== undefined && { ts }),
    ...(state !== undefined && { state }),
  }));
  const descriptions = replicaStates.map(
    ({ node, value, ts }) =>
      `${node} ${JSON.stringify(value)}${ts === undefined || ts === null ? '' : ` (${ts})`}`,
  );
  const form = values.size < 2 ? 'the same value with different versions' : undefined;
  const held = `${form ?? 'different values'}: ${descriptions.join(', ')}`;
  const { episode, time } = samples[0] as FinalSample;
  const why =
    episode === undefined
      ? `After all faults were healed, the replicas hold ${held}.`
      : `After episode ${episode}, the replicas held ${held}. Lag cannot explain this: each of them showed a write that began after the key's only update was acknowledged. The difference persisted while no fault was active, until hermes stopped waiting ${formatSeconds(time, 1)} into the run.`;
  const detail = { nodes: replicaStates, ...given({ episode }) };
  return { type: 'divergent', ...given({ form }), key, why, operations: [], detail };
}
