/**
 * Checks an eventually consistent counter, as in Maelstrom's g-counter and pn-counter. Every final read must equal the
 * sum of all acknowledged adds plus some subset of the indeterminate ones. Earlier reads are not checked.
 */
import { minusOnes } from '../../base/int-list.ts';
import { type Call, groupByKey, isFailed, isOk, describeInvocation } from '../calls.ts';
import { type Decimals, describeSums, toUnits } from '../decimals.ts';
import { findNonCounterOperations } from './counter.ts';
import { Findings } from './findings.ts';
import { type Calls, type Property, withResult, keyAnomaly, notCheckable } from './property.ts';

/**
 * If the range of possible sums is wider than this, a read is only required to lie between the lowest and the highest
 * sum.
 */
const RANGE_MAX = 1 << 22;

export const pnCounter: Property = {
  name: 'pn-counter',
  demands: 'every final read equals the sum of the adds',
  requires: 'It requires numeric adds and reads that are marked as final.',

  findUnreadable: findNonCounterOperations,

  check(calls) {
    const findings = new Findings(calls);
    const keys = groupByKey(calls.all);
    const count = { adds: 0, finalReads: 0, wrong: 0 };
    for (const keyCalls of keys.values()) {
      const sums = new PossibleSums(keyCalls, initialCount(calls));
      if (sums.decimals.scale === undefined)
        return notCheckable('The amounts have too many digits to be added exactly.');
      count.adds += sums.adds;
      for (const read of keyCalls.filter(isFinal)) {
        count.finalReads++;
        if (sums.has(read.end?.value)) continue;
        count.wrong++;
        findings.add('wrong-sum', read, () => {
          const why = `The final ${describeInvocation(read)} returned ${JSON.stringify(read.end?.value)}, but the acknowledged and indeterminate adds ${sums.description}.`;
          return keyAnomaly('wrong-sum', why, [read], { ...sums.range });
        });
      }
    }
    const { anomalies } = findings;
    return { observed: count.finalReads, keys: keys.size, anomalies, figures: count };
  },

  selectRelevant({ all }, evidence) {
    const keys = new Set(evidence.map(({ last }) => last.invoke.key));
    return all.filter(({ invoke }) => keys.has(invoke.key));
  },

  /** Confirms a wrong final read by enumerating the sums of all subsets of the indeterminate adds. */
  verify({ calls, last: read }) {
    if (!isFinal(read)) return 'the anomaly does not refer to a final read';
    const keyCalls = calls.all.filter(({ invoke }) => invoke.key === read.invoke.key);
    const decimals = describeSums(keyCalls, initialCount(calls));
    let sum = toUnits(initialCount(calls), decimals);
    const indeterminate: number[] = [];
    for (const { invoke, end } of keyCalls) {
      if (invoke.f !== 'add' || end?.type === 'fail') continue;
      if (end?.type === 'ok') sum += toUnits(invoke.value as number, decimals);
      else indeterminate.push(toUnits(invoke.value as number, decimals));
    }
    if (typeof read.end?.value !== 'number') return undefined;
    const observed = toUnits(read.end.value, decimals);
    if (!Number.isSafeInteger(observed)) return undefined;
    return hasSubsetSum(observed - sum, indeterminate)
      ? `${observed} is a possible sum`
      : undefined;
  },

  /** Projects the history onto the key of its last final read, and folds its later successful adds into `initial`. */
  sample(calls, size) {
    const key = calls.all.findLast(isFinal)?.invoke.key;
    let initial = initialCount(calls);
    let kept = 0;
    const keyCalls = calls.all.filter(({ invoke }) => invoke.key === key);
    const { round } = describeSums(keyCalls, initial);
    const all = keyCalls.filter((call) => {
      if (isFailed(call)) return false;
      if (call.invoke.f !== 'add') return isFinal(call);
      if (!isOk(call) || kept++ < size) return true;
      initial = round(initial + (call.invoke.value as number));
      return false;
    });
    return { header: { ...calls.header, initial }, all };
  },

  mutations(calls) {
    const read = calls.all.find(isFinal);
    if (read === undefined) return [];
    const keyCalls = calls.all.filter(({ invoke }) => invoke.key === read.invoke.key);
    const { lower, upper } = new PossibleSums(keyCalls, initialCount(calls)).range;
    return [upper + 1, lower - 1].map((value) => withResult(calls, read, { value }));
  },
};

function isFinal(call: Call): boolean {
  const { invoke, end } = call;
  return invoke.f === 'read' && isOk(call) && (invoke.final === true || end?.final === true);
}

function initialCount({ header }: Calls): number {
  return typeof header.initial === 'number' ? header.initial : 0;
}

/** Returns whether some subset of the numbers sums to `target`. */
function hasSubsetSum(target: number, numbers: readonly number[]): boolean {
  const highest = numbers.reduce((sum, x) => sum + Math.max(0, x), 0);
  const lowest = numbers.reduce((sum, x) => sum + Math.min(0, x), 0);
  if (target > highest || target < lowest) return false;
  if (highest - lowest > RANGE_MAX) return true;
  // `used[s]` is the number of copies of the current step that reach the sum `lowest` + s, or -1 if it is unreachable.
  const used = minusOnes(target - lowest + 1).fill(0, 0, 1);
  for (const [step, { length }] of Map.groupBy(numbers, Math.abs))
    for (let sum = 0; sum < used.length; sum++) {
      const before = sum < step ? -1 : (used[sum - step] as number);
      if (used[sum] !== -1) used[sum] = 0;
      else if (before !== -1 && before < length) used[sum] = before + 1;
    }
  return used[target - lowest] !== -1;
}

/** The sums that a final read may return. */
class PossibleSums {
  /** The number of adds, including the failed ones. */
  readonly adds: number;
  readonly decimals: Decimals;
  /** The lowest and the highest sum, in units of the last decimal place. */
  readonly lower: number;
  readonly upper: number;
  /** Bit i is set if `lower` + i is a possible sum. The bit set is undefined if the range exceeds `RANGE_MAX`. */
  readonly #bits: bigint | undefined;

  /** `calls` are the operations on one key. */
  constructor(calls: readonly Call[], initial: number) {
    // These are the numbers of indeterminate adds by absolute value.
    const steps = new Map<number, number>();
    let adds = 0;
    this.decimals = describeSums(calls, initial);
    let lower = toUnits(initial, this.decimals);
    let upper = lower;
    calls.forEach((call) => {
      if (call.invoke.f !== 'add') return;
      adds++;
      if (isFailed(call)) return;
      const delta = toUnits(call.invoke.value as number, this.decimals);
      if (isOk(call) || delta < 0) lower += delta;
      if (isOk(call) || delta > 0) upper += delta;
      if (!isOk(call)) steps.set(Math.abs(delta), (steps.get(Math.abs(delta)) ?? 0) + 1);
    });
    [this.adds, this.lower, this.upper] = [adds, lower, upper];
    if (upper - lower > RANGE_MAX || this.decimals.scale === undefined) return;
    // `lower` assumes that the negative indeterminate adds took effect and the positive ones did not. Reversing that
    // assumption for any one of them raises the sum by its absolute value. Equal adds are taken in batches of 1, 2, 4
    // and so on, which combine to every count.
    this.#bits = 1n;
    for (const [step, count] of steps)
      for (let left = count, batch = 1; left > 0; left -= batch, batch *= 2)
        this.#bits |= this.#bits << BigInt(step * Math.min(batch, left));
  }

  has(value: unknown): boolean {
    if (typeof value !== 'number') return false;
    const units = toUnits(value, this.decimals);
    const bit = units - this.lower;
    if (!Number.isSafeInteger(units) || bit < 0 || units > this.upper) return false;
    return this.#bits === undefined || ((this.#bits >> BigInt(bit)) & 1n) === 1n;
  }

  get range(): { readonly lower: number; readonly upper: number } {
    const { scale = 1 } = this.decimals;
    return { lower: this.lower / scale, upper: this.upper / scale };
  }

  get description(): string {
    const { lower, upper } = this.range;
    return lower === upper
      ? `sum to ${lower}`
      : `allow only certain sums from ${lower} to ${upper}`;
  }
}
