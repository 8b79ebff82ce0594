/**
 * Finds the writes that causally precede each read, through wr and process edges. The transactions are partitioned into
 * causal chains, and each chain is handled in one traversal, so k chains take O(n·k) time and O(n) memory. With
 * sessions, each process is one chain, as in AWDIT (Møldrup and Pavlogiannis, 2025).
 *
 * Without sessions there are many chains, so a traversal stops at its *horizon*: the last transaction, in the current
 * order of the graph, that reads an older version of a key that the chain wrote. Later reads agree with that order.
 */
import { indices, sortByKey } from '../../base/sort-indices.ts';
import { IntList, minusOnes } from '../../base/int-list.ts';
import { type Txns, WRITE } from '../../history/columnar/txns.ts';
import { PROCESS, WR } from './edges.ts';
import { INITIAL, NOTHING, type OnVisible } from './observed-writes.ts';
import type { Precedence } from './precedence.ts';

/**
 * Calls `onVisible` for reads and the writes that causally precede them. It reports at least the pairs that contradict
 * the graph's topological order, and searches `margin` transactions further than that requires. It stops early after
 * `maxSteps`. The graph must already be sorted.
 */
export function causalWrites(
  txns: Txns,
  observed: Int32Array,
  graph: Precedence,
  { margin, maxSteps }: { readonly margin: number; readonly maxSteps: number },
  onVisible: OnVisible,
): void {
  const { n, f, of, key, first, end, keyNames } = txns;
  const { rank, horizons } = findHorizons(txns, observed, graph);
  /**
   * For each transaction, the latest member of a causal chain that is known to precede it. Members are numbered
   * consecutively across all chains.
   */
  const reachedBy = minusOnes(n);
  const memberOf = minusOnes(n);
  const latestWrite = minusOnes(keyNames.length);
  const reachedTxns = new IntList(1024);
  let memberCount = 0;

  const traverse = (from: number, firstMember: number): void => {
    const horizon = margin >= n ? n : (horizons[from] as number) + margin;
    for (
      let i = reachedTxns.length, x = from;
      i <= reachedTxns.length;
      x = reachedTxns.items[i++] as number
    )
      for (let e = graph.firstOut(x); e >= 0; e = graph.nextOut(e), graph.steps++) {
        const y = graph.targetOf(e);
        if (
          !isCausal(graph, e) ||
          (reachedBy[y] as number) >= firstMember ||
          (rank[y] as number) > horizon
        )
          continue;
        reachedBy[y] = memberOf[from] as number;
        reachedTxns.push(y);
      }
  };
  const report = (reader: number, firstMember: number): void => {
    for (let m = first[reader] as number; m < (end[reader] as number); m++) {
      const observedWrite = observed[m] as number;
      const write = latestWrite[key[m] as number] as number;
      if (observedWrite === NOTHING || write < 0) continue;
      const member = memberOf[of[write] as number] as number;
      // A write that causally precedes the observed version is already ordered before it.
      const isOrdered =
        observedWrite >= 0 && (reachedBy[of[observedWrite] as number] as number) >= member;
      if (member >= firstMember && !isOrdered) onVisible(m, write);
    }
  };

  for (const chain of partitionIntoChains(graph, n)) {
    const firstMember = memberCount;
    let horizon = -1;
    for (const t of chain) {
      memberOf[t] = memberCount++;
      // The traversal from a chain member skips what later members already reached, so later members must search at
      // least as far.
      horizon = horizons[t] = Math.max(horizon, horizons[t] as number);
    }
    for (const t of chain.toReversed()) traverse(t, firstMember);
    if (graph.steps > maxSteps) return;
    for (const t of chain) {
      for (let m = first[t] as number; m < (end[t] as number); m++)
        if (f[m] === WRITE) latestWrite[key[m] as number] = m;
      while (
        reachedTxns.length > 0 &&
        reachedBy[reachedTxns.items[reachedTxns.length - 1] as number] === memberOf[t]
      )
        report(reachedTxns.items[--reachedTxns.length] as number, firstMember);
    }
  }
}

/**
 * Returns each transaction's rank in the topological order, and its horizon: the highest rank of a transaction that
 * reads an older version of a key that it wrote.
 */
function findHorizons(
  { n, f, of, key, first, end, keyNames }: Txns,
  observed: Int32Array,
  { position }: Precedence,
): { readonly rank: Int32Array; readonly horizons: Int32Array } {
  const order = sortByKey(indices(n), position);
  const rank = new Int32Array(n);
  const horizons = minusOnes(n);
  for (let i = 0; i < n; i++) rank[order[i] as number] = i;
  // These arrays hold the highest rank among the readers of each write, and among the readers of each key's versions
  // that the loop below has already passed.
  const lastReaderOfWrite = minusOnes(f.length);
  const lastReaderOfKey = minusOnes(keyNames.length);
  for (let m = 0; m < f.length; m++) {
    const observedWrite = observed[m] as number;
    if (observedWrite === NOTHING) continue;
    const [lastReader, at] =
      observedWrite === INITIAL
        ? [lastReaderOfKey, key[m] as number]
        : [lastReaderOfWrite, observedWrite];
    lastReader[at] = Math.max(lastReader[at] as number, rank[of[m] as number] as number);
  }
  for (const t of order)
    for (let m = first[t] as number; m < (end[t] as number); m++) {
      if (f[m] !== WRITE) continue;
      const k = key[m] as number;
      horizons[t] = Math.max(horizons[t] as number, lastReaderOfKey[k] as number);
      lastReaderOfKey[k] = Math.max(lastReaderOfKey[k] as number, lastReaderOfWrite[m] as number);
    }
  return { rank, horizons };
}

function isCausal({ kinds }: Precedence, edge: number): boolean {
  return ((kinds.items[edge] as number) & (WR | PROCESS)) !== 0;
}

/** Greedily covers the transactions that have causal successors with paths, preferring process edges. */
function* partitionIntoChains(graph: Precedence, n: number): Generator<readonly number[]> {
  const next = minusOnes(n);
  const hasPredecessor = new Uint8Array(n);
  for (const kind of [PROCESS, WR])
    for (let e = 0; e < graph.edges; e++) {
      const x = graph.sourceOf(e);
      const y = graph.targetOf(e);
      if (graph.kinds.items[e] !== kind || next[x] !== -1 || hasPredecessor[y] === 1) continue;
      next[x] = y;
      hasPredecessor[y] = 1;
    }
  for (let head = 0; head < n; head++) {
    if (hasPredecessor[head] === 1 || graph.firstOut(head) < 0) continue;
    const chain: number[] = [];
    for (let t = head; t >= 0; t = next[t] as number) chain.push(t);
    yield chain;
  }
}
