/**
 * Confirms that write cycles (G0) do not depend on indeterminate transactions. The inference takes such a transaction to
 * have committed if its write was read, because the read would otherwise be an aborted read (G1a). Read uncommitted
 * allows aborted reads, so a cycle through the transaction proves only G1c, which the stronger models forbid.
 */
import { FAIL, INFO, type Txns } from '../../history/columnar/txns.ts';
import type { Cycle } from './cycles.ts';
import { Findings } from './findings.ts';

/** `search` finds the cycles of a variant of the history, which is needed only if there are write cycles. */
export function confirmWriteCycles(
  txns: Txns,
  cycles: Findings<Cycle>,
  search: (variant: Txns) => Findings<Cycle>,
): Findings<Cycle> {
  const writeCycles = cycles.kept.filter(({ type }) => isWriteCycle(type));
  if (writeCycles.length === 0 || !txns.type.includes(INFO)) return cycles;
  // Without the indeterminate transactions, the writes before and after theirs may still form a cycle.
  const ifAborted = search({
    ...txns,
    type: txns.type.map((type) => (type === INFO ? FAIL : type)),
  });
  const confirmed = new Findings<Cycle>();
  confirmed.addAll(cycles, (type) => !isWriteCycle(type));
  confirmed.addAll(ifAborted, isWriteCycle);
  for (const cycle of writeCycles.filter(({ type }) => !ifAborted.counts.has(type))) {
    const isUncertain = cycle.steps.some(({ from }) => txns.type[from] === INFO);
    const type = isUncertain ? cycle.type.replace('G0', 'G1c') : cycle.type;
    confirmed.add(type, () => ({ ...cycle, type }));
  }
  return confirmed;
}

function isWriteCycle(type: string): boolean {
  return type.startsWith('G0');
}
