/** Decides which reads of a set can show a loss. */
import { type Call, isOk } from '../calls.ts';
import { trackElements } from './element-reads.ts';
import { type SetHistory, isAdd } from './elements.ts';
import { CONFIRMING_READS, type LossRule, hasFinalReads, inferLossRule } from './final-reads.ts';
import type { Calls } from './property.ts';

const MARKED = { confirmingReads: Infinity, caveat: '' };

/**
 * The rule relies on what was invoked, so that an earlier read never replaces one that failed. `staleReads` in the header
 * states that reads may be stale even if the history has no example. `showsLag` may need a pass over the reads,
 * so it is called only if the rule depends on it.
 */
export function findLossRule(
  { header }: Calls,
  set: SetHistory,
  showsLag: () => boolean = () => trackElements(set, set.reads).hasStaleRead,
): LossRule {
  if (hasFinalReads({ header }))
    return { ...MARKED, isFinal: ({ invoke }) => invoke.final === true };
  const reads = set.calls.filter(({ invoke }) => invoke.f === 'read');
  const first = reads.find(({ invoke, end }) => invoke.final === true || end?.final === true);
  if (first !== undefined) return { ...MARKED, isFinal: ({ call }) => call >= first.call };
  const adds = set.calls.filter(isAdd);
  // A system that promises linearizability needs no time to converge, so its runs neither pause nor mark their final reads.
  const rule = header.checks?.includes('linearizable')
    ? { ...inferLossRule(adds, false), caveat: '' }
    : inferLossRule(adds, header['staleReads'] === true || showsLag());
  const unsuccessful = reads.filter((read) => !isOk(read));
  const lastFailure = new Map(unsuccessful.map(({ invoke, call }) => [invoke.node, call]));
  return {
    ...rule,
    isFinal: (read) => rule.isFinal(read) && read.ret > (lastFailure.get(read.invoke.node) ?? -1),
    ...(unsuccessful.some(rule.isFinal) && { confirmingReads: CONFIRMING_READS }),
  };
}

/** Returns the last reads of the set, which all must lack an element for it to be lost. */
export function listDecidingReads({ reads }: SetHistory, rule: LossRule): readonly Call[] {
  const last = reads.at(-1);
  const count = last !== undefined && rule.isFinal(last) ? 1 : rule.confirmingReads;
  return count > reads.length ? [] : reads.slice(-count);
}
