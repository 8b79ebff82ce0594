/** Defines the session guarantees and describes their violations. */
import { describeInvocation } from '../calls.ts';
import type { Anomaly } from '../verdict.ts';
import { keyAnomaly } from './property.ts';
import type { CausalChains } from './session-chain.ts';
import type { SessionRead, Write } from './session-history.ts';

/** The session guarantees, from weakest to strongest. */
export const GUARANTEES = [
  'read-your-writes',
  'monotonic-reads',
  'monotonic-writes',
  'writes-follow-reads',
  'pram',
  'causal',
] as const;
export type Guarantee = (typeof GUARANTEES)[number];

export interface SessionViolation {
  readonly type: Guarantee;
  /** The write that the read should have observed. */
  readonly write: Write;
  /** The older write that the read observed instead, if any. */
  readonly instead?: Write | undefined;
  readonly rule: 'missing' | 'overwritten' | 'again' | 'order' | 'follow';
  readonly through?: readonly SessionRead[];
}

/** Builds the anomaly for a violation, with its operations and an explanation. */
export function sessionAnomaly(
  read: SessionRead,
  violation: SessionViolation,
  chains: CausalChains,
): Anomaly {
  const { type, write, instead, rule, through = [] } = violation;
  const before = rule === 'missing' && instead !== undefined ? chains.between(instead, write) : [];
  const between = through.map(({ call }) => call);
  const calls = {
    missing: () => [...before.slice(0, -1), ...chains.between(write, read)],
    overwritten: () => [(instead as Write).call, write.call, ...between, read.call],
    again: () => [...between, read.call],
    order: () => [write.call, (instead as Write).call, read.call],
    follow: () => [write.call, ...between, (instead as Write).call, read.call],
  }[rule]();
  const at = Math.max(0, before.length - 1);
  return keyAnomaly(type, explainViolation(read, violation), calls, { rule, at });
}

function explainViolation(
  read: SessionRead,
  { type, write, instead, rule, through = [] }: SessionViolation,
): string {
  const readText = describeInvocation(read.call);
  const reader = `process ${read.call.invoke.process}`;
  const outcome =
    instead === undefined
      ? 'does not observe it'
      : `returned the older value ${JSON.stringify(instead.value)}`;
  switch (rule) {
    case 'again':
      return `${reader} read ${JSON.stringify(instead?.value)}, then ${JSON.stringify(write.value)}, and then the first value again in ${readText}.`;
    case 'order':
      return `${describeInvocation(write.call)} preceded ${describeInvocation(instead?.call as SessionRead['call'])} in its session, but ${readText} contains the second without the first before it.`;
    case 'follow':
      return `${describeInvocation(instead?.call as SessionRead['call'])} was invoked after ${describeInvocation(through[0]?.call as SessionRead['call'])} had observed ${JSON.stringify(write.value)}, but ${readText} contains the new element without that one before it.`;
    case 'overwritten':
    case 'missing':
      if (type === 'read-your-writes')
        return `${reader} had completed ${describeInvocation(write.call)}, but its ${readText} ${outcome}.`;
      if (type === 'monotonic-reads')
        return `${reader} had already observed ${describeInvocation(write.call)}, but its ${readText} ${outcome}.`;
      return `${describeInvocation(write.call)} is in the causal past of ${reader}, through the operations listed, but that process's ${readText} ${outcome}.`;
  }
}
