/** Computes the throughput ratio of two stores under the same load. */
import { type Row, type Spread, spreadOf } from './row.ts';

/** Returns a key that is equal for comparable rows. */
export function loadKey({ nodes, mix, clients, depth, rate, cores }: Row): string {
  const { writes, rmws, keys, chosen, valueBytes } = mix;
  return [nodes, writes, rmws, keys, chosen, valueBytes, clients, depth, rate, cores].join(' ');
}

/** Returns whether two rows were measured in turns under the same load. */
export function tookTurns(one: Row, other: Row): boolean {
  return one.session === other.session && loadKey(one) === loadKey(other);
}

/**
 * Computes the ratio round by round, because adjacent turns saw the same machine conditions. Returns undefined if the
 * rows are not comparable.
 */
export function ratioOf(one: Row, other: Row): Spread | undefined {
  if (!tookTurns(one, other) || one.rate !== null) return undefined;
  const each = one.perSecond.all.flatMap((rate, round) => {
    const against = other.perSecond.all[round] ?? 0;
    return against > 0 ? [rate / against] : [];
  });
  return each.length === 0 ? undefined : spreadOf(each);
}

/** Returns whether both stores wait for the disk or neither does. Other pairs are not compared. */
export function sameDurability(one: Row, other: Row): boolean {
  const waits = ({ durability }: Row): boolean => durability === 'synced to disk';
  return waits(one) === waits(other);
}
