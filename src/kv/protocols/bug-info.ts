/** Planted bugs: what a protocol says of each, so that commands, docs and tests can hunt it. */
import type { BugNeeds } from '../../harness/subject.ts';

/** A bug planted on purpose: a named switch of a machine, never on by default. */
export interface BugInfo {
  /** Kebab-case, as `--bug` takes it. */
  readonly name: string;
  /** Number in the protocol's table of bugs: `M1` … */
  readonly zoo: string;
  /** What is wrong, in one sentence. */
  readonly breaks: string;
  /** What a history or an invariant must show. */
  readonly anomaly: string;
  /** The smallest configuration known to show it, and the steps of its shortest way there. */
  readonly smallest: string;
  /** A configuration of `hermes explore` that is small and shows it; or why none does. */
  readonly explore: string | { readonly cannot: string };
  /** What a simulated run needs to show it, beside or instead of `run`; or why none does. */
  readonly sim?: BugNeeds;
  /** Options that the bug needs to be reachable (`{ o3: true }`). */
  readonly options?: Readonly<Record<string, boolean | number>>;
  /** What a run on real processes needs to show it; absent: it needs nothing special. */
  readonly run?: BugNeeds;
}

/** Many reads, on all replicas, while others write: what shows that one of them is behind. */
export const BUSY = {
  workload: 'register',
  mix: 'read=80,write=20',
  nodes: 3,
  concurrency: '30',
  ops: 10_000,
} as const;

/** Why the explorer cannot show that nothing moves any more. */
export const WAITS_FOR_EVER = {
  cannot:
    'nothing that is seen is wrong: something waits for ever, and the explorer knows no fairness',
} as const;

/** By its name, or by its number in either case. */
export function goesBy({ name, zoo }: BugInfo, asked: string): boolean {
  return name === asked || zoo.toLowerCase() === asked.toLowerCase();
}
