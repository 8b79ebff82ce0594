/** Defines the session guarantees and describes their violations. */
import { describeInvocation } from '../calls.ts';
import type { Anomaly } from '../verdict.ts';
import { keyAnomaly } from './property.ts';
import type { CausalChains } from './session-chain.ts';
import type { SessionRead, Write } from './session-history.ts';

/** The guarantees, from weakest to strongest. */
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
  /** The write that should have been observed. */
  readonly write: Write;
  /** The older write that was observed instead, if any. */
  readonly instead?: Write | undefined;
  readonly rule: 'missing' | 'again' | 'order' | 'follow';
  readonly through?: readonly SessionRead[];
}

/** Builds the anomaly for a violation, with its operations and an explanation. */
export function sessionAnomaly(
  look: SessionRead,
  violation: SessionViolation,
  chains: CausalChains,
): Anomaly {
  const { type, write, instead, rule, through = [] } = violation;
  const before = rule === 'missing' && instead !== undefined ? chains.between(instead, write) : [];
  const between = through.map(({ call }) => call);
  const calls = {
    missing: () => [...before.slice(0, -1), ...chains.between(write, look)],
    again: () => [...between, look.call],
    order: () => [write.call, (instead as Write).call, look.call],
    follow: () => [write.call, ...between, (instead as Write).call, look.call],
  }[rule]();
  const at = Math.max(0, before.length - 1);
  return keyAnomaly(type, explainViolation(look, violation), calls, { rule, at });
}

function explainViolation(
  look: SessionRead,
  { type, write, instead, rule, through = [] }: SessionViolation,
): string {
  const read = describeInvocation(look.call);
  const by = `process ${look.call.invoke.process}`;
  const outcome =
    instead === undefined
      ? 'does not observe it'
      : `returned the older value ${JSON.stringify(instead.value)}`;
  switch (rule) {
    case 'again':
      return `${by} read ${JSON.stringify(instead?.value)}, then ${JSON.stringify(write.value)}, and then the first value again in ${read}.`;
    case 'order':
      return `${describeInvocation(write.call)} preceded ${describeInvocation(instead?.call as SessionRead['call'])} in its session, but ${read} contains the second without the first before it.`;
    case 'follow':
      return `${describeInvocation(instead?.call as SessionRead['call'])} was invoked after ${describeInvocation(through[0]?.call as SessionRead['call'])} had observed ${JSON.stringify(write.value)}, but ${read} contains the new element without that one before it.`;
    case 'missing':
      if (type === 'read-your-writes')
        return `${by} had completed ${describeInvocation(write.call)}, but its ${read} ${outcome}.`;
      if (type === 'monotonic-reads')
        return `${by} had already observed ${describeInvocation(write.call)}, but its ${read} ${outcome}.`;
      return `${describeInvocation(write.call)} is in the causal past of ${by}, through the operations listed, but that process's ${read} ${outcome}.`;
  }
}
