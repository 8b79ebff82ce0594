/** Computes the throughput ratio of two stores under the same load. */
import { type Row, type Spread, computeSpread } from './row.ts';

/** Returns a key that is equal for comparable rows. */
export function loadKey({ nodes, mix, clients, depth, rate, cores }: Row): string {
  const { writes, rmws, keys, chosen, valueBytes } = mix;
  return [nodes, writes, rmws, keys, chosen, valueBytes, clients, depth, rate, cores].join(' ');
}

/** Returns whether two rows were measured in turns under the same load. */
export function tookTurns(first: Row, second: Row): boolean {
  return first.session === second.session && loadKey(first) === loadKey(second);
}

/**
 * Computes the ratio round by round, because adjacent turns saw the same machine conditions. Returns undefined if the
 * rows are not comparable.
 */
export function throughputRatio(first: Row, second: Row): Spread | undefined {
  if (!tookTurns(first, second) || first.rate !== null) return undefined;
  const ratios = first.perSecond.all.flatMap((rate, round) => {
    const baseline = second.perSecond.all[round] ?? 0;
    return baseline > 0 ? [rate / baseline] : [];
  });
  return ratios.length === 0 ? undefined : computeSpread(ratios);
}

/** Returns whether both stores wait for the disk or neither does. Other pairs are not compared. */
export function sameDurability(first: Row, second: Row): boolean {
  const waits = ({ durability }: Row): boolean => durability === 'synced to disk';
  return waits(first) === waits(second);
}
