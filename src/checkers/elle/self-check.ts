/**
 * The self-check for transactions, which tests whether the checker would have detected a violation. It injects
 * violations near the start, middle and end of copies of the history and runs the same checker on them. A copy of a
 * long history contains only a few keys, so that all trials together cost less than the check.
 */
import { minusOnes } from '../../base/int-list.ts';
import type { Txns } from '../../history/columnar/txns.ts';
import { analyzeTxns } from './analyze.ts';
import { ModelDecider } from './decide-model.ts';
import { forbiddenBy, refutes } from './models.ts';
import { type MutationSite, mutationsFor } from './mutations.ts';
import { projectKeys } from './sub-history.ts';
import type { KeyAssumption } from './version-order.ts';
import { Writers } from './writers.ts';

export interface TxnSelfCheck {
  readonly injected: number;
  readonly found: number;
  /** The names of the violations that were not detected. */
  readonly missed: readonly string[];
}

/** The relative positions in the history at which violations are injected. */
const POSITIONS = [0.1, 0.5, 0.9] as const;
/**
 * The target number of micro-operations in each copy of the history that the self-check mutates. Smaller histories are
 * copied whole.
 */
const TRIAL_SIZE = 2000;

/** A subset of the history into which the self-check injects violations. */
interface Trial extends MutationSite {
  readonly txns: Txns;
}

/** Injects every kind of violation that the models forbid, wherever the history has a suitable location. */
export function runTxnSelfCheck(
  txns: Txns,
  models: readonly string[],
  assumptions: readonly KeyAssumption[] = [],
): TxnSelfCheck {
  const forbiddenAnomalies = forbiddenBy(models);
  const keyUsage = isLong(txns) ? measureKeyUsage(txns) : undefined;
  const trials = POSITIONS.map((position) => trialAt(txns, keyUsage, position));
  const missed: string[] = [];
  let injected = 0;
  const attempt = (name: string, copy: Txns): void => {
    injected++;
    const analysis = analyzeTxns(copy, assumptions);
    const isDetected = [...analysis.found.keys()].some((type) => refutes(type, forbiddenAnomalies));
    if (isDetected) return;
    const decider = new ModelDecider(analysis);
    // A search that reaches its step limit is inconclusive, so a violation counts as missed only if every model is
    // proved for the mutated copy.
    const outcomes = new Set(models.map((model) => decider.decide(model).outcome));
    if (outcomes.has('refuted')) return;
    if (outcomes.has('open')) injected--;
    else missed.push(name);
  };
  for (const [i, { name, causes, apply }] of mutationsFor(txns.kind).entries()) {
    if (!refutes(causes, forbiddenAnomalies)) continue;
    const injectedBefore = injected;
    for (const [j, trial] of trials.entries()) {
      // If the copy is a large fraction of a long history, each kind of violation is injected at only one position to
      // save time.
      if (trial.txns.f.length > txns.f.length / 4 && isLong(txns) && j !== i % trials.length)
        continue;
      const copy = apply(trial.txns, trial);
      if (copy !== undefined) attempt(name, copy);
    }
    if (injected > injectedBefore) continue;
    const copy = apply(txns, { writers: new Writers(txns), position: 0.5 });
    if (copy !== undefined) attempt(name, copy);
  }
  return { injected, found: injected - missed.length, missed };
}

function isLong({ f }: Txns): boolean {
  return f.length > TRIAL_SIZE;
}

/** For each key, the number of its micro-operations and the indices of the first and last. */
interface KeyUsage {
  readonly count: Int32Array;
  readonly first: Int32Array;
  readonly last: Int32Array;
}

function measureKeyUsage({ key, keyNames }: Txns): KeyUsage {
  const keys = keyNames.length;
  const count = new Int32Array(keys);
  const first = minusOnes(keys);
  const last = new Int32Array(keys);
  for (let m = 0; m < key.length; m++) {
    const k = key[m] as number;
    (count[k] as number)++;
    if (first[k] === -1) first[k] = m;
    last[k] = m;
  }
  return { count, first, last };
}

/**
 * Projects a long history onto the keys that were first used near the given relative position, taking enough keys to
 * reach `TRIAL_SIZE` micro-operations. A short history is used whole.
 */
function trialAt(txns: Txns, keyUsage: KeyUsage | undefined, position: number): Trial {
  if (keyUsage === undefined) return { txns, position, writers: new Writers(txns) };
  const keys = txns.keyNames.length;
  let from = Math.min(keys - 1, Math.floor(position * keys));
  let to = from;
  let microCount = 0;
  while (microCount < TRIAL_SIZE && to < keys) microCount += keyUsage.count[to++] as number;
  while (microCount < TRIAL_SIZE && from > 0) microCount += keyUsage.count[--from] as number;
  const first = keyUsage.first.subarray(from, to);
  const last = keyUsage.last.subarray(from, to);
  const begin = first.reduce((least, m) => Math.min(least, m), txns.f.length);
  const end = last.reduce((most, m) => Math.max(most, m + 1), 0);
  const projection = projectKeys(txns, from, to, [Math.max(0, begin), end]);
  return { txns: projection, position, writers: new Writers(projection) };
}
