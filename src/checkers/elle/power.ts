/**
 * Measures whether the checker would have found a violation. Violations are planted at the beginning, in the middle
 * and at the end of copies of the history, and the same checker judges them. Of a long history a copy holds only a
 * few keys, so that all trials together take less than the check.
 */
import { minusOnes } from '../../base/int-list.ts';
import type { Txns } from '../../history/columnar/txns.ts';
import { judge } from './judge.ts';
import { forbiddenBy, refutes } from './models.ts';
import { NO_SERIAL_ORDER, hasNone } from './no-serial-order.ts';
import { type Spot, plantsOf } from './plants.ts';
import { projected } from './sub-history.ts';
import type { KeyAssumption } from './version-order.ts';
import { Writers } from './writers.ts';

export interface Power {
  readonly planted: number;
  readonly found: number;
  /** Names of the violations that were not found. */
  readonly missed: readonly string[];
}

/** Positions in the history at which violations are planted. */
const PLACES = [0.1, 0.5, 0.9] as const;
/** A copy holds so many micro-operations; of a history that has no more, all. */
const SMALL = 2000;

/** A part of the history for planting. */
interface Trial extends Spot {
  readonly txns: Txns;
}

/** Plants every kind of violation that the models forbid, wherever the history has a place for it. */
export function measurePower(
  txns: Txns,
  models: readonly string[],
  assume: readonly KeyAssumption[] = [],
): Power {
  const forbidden = forbiddenBy(models);
  const uses = isLong(txns) ? usesOf(txns) : undefined;
  const trials = PLACES.map((place) => trialAt(txns, uses, place));
  const missed: string[] = [];
  let planted = 0;
  const attempt = (name: string, copy: Txns): void => {
    planted++;
    const judged = judge(copy, assume);
    const seen = [...judged.found.keys()].some((type) => refutes(type, forbidden));
    const decides = copy.kind === 'rw-register' && refutes(NO_SERIAL_ORDER, forbidden);
    if (!seen && !(decides && hasNone(judged))) missed.push(name);
  };
  for (const [i, { name, causes, plant }] of plantsOf(txns.kind).entries()) {
    if (!refutes(causes, forbidden)) continue;
    const before = planted;
    for (const [j, trial] of trials.entries()) {
      // If one key makes up much of the history, each kind is planted at one position only.
      if (trial.txns.f.length > txns.f.length / 4 && isLong(txns) && j !== i % trials.length)
        continue;
      const copy = plant(trial.txns, trial);
      if (copy !== undefined) attempt(name, copy);
    }
    if (planted > before) continue;
    const copy = plant(txns, { writers: new Writers(txns), place: 0.5 });
    if (copy !== undefined) attempt(name, copy);
  }
  return { planted, found: planted - missed.length, missed };
}

function isLong({ f }: Txns): boolean {
  return f.length > SMALL;
}

/** Per key: the number of its micro-operations, and the indices of the first and the last. */
interface Uses {
  readonly count: Int32Array;
  readonly first: Int32Array;
  readonly last: Int32Array;
}

function usesOf({ key, keyNames }: Txns): Uses {
  const keys = keyNames.length;
  const [count, first, last] = [new Int32Array(keys), minusOnes(keys), new Int32Array(keys)];
  for (let m = 0; m < key.length; m++) {
    const k = key[m] as number;
    (count[k] as number)++;
    if (first[k] === -1) first[k] = m;
    last[k] = m;
  }
  return { count, first, last };
}

/** A copy with the keys that were first used around a position, as many as a trial needs. */
function trialAt(txns: Txns, uses: Uses | undefined, place: number): Trial {
  if (uses === undefined) return { txns, place, writers: new Writers(txns) };
  const keys = txns.keyNames.length;
  let from = Math.min(keys - 1, Math.floor(place * keys));
  let to = from;
  let got = 0;
  while (got < SMALL && to < keys) got += uses.count[to++] as number;
  while (got < SMALL && from > 0) got += uses.count[--from] as number;
  const [first, last] = [uses.first.subarray(from, to), uses.last.subarray(from, to)];
  const begin = first.reduce((least, m) => Math.min(least, m), txns.f.length);
  const end = last.reduce((most, m) => Math.max(most, m + 1), 0);
  const part = projected(txns, from, to, [Math.max(0, begin), end]);
  return { txns: part, place, writers: new Writers(part) };
}
