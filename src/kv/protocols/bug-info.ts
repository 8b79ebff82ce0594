/** The metadata of injectable bugs, which commands, docs and tests use to reproduce them. */
import type { BugRequirements } from '../../runner/plan/subject.ts';

/** An injectable bug: a named switch in a protocol that is always off by default. */
export interface BugInfo {
  /** The kebab-case name that `--bug` accepts. */
  readonly name: string;
  /** The bug's identifier in the protocol's bug table, such as `M1`. */
  readonly id: string;
  /** A one-sentence description of the broken rule. */
  readonly breaks: string;
  /** The anomaly or invariant violation that the bug must cause. */
  readonly anomaly: string;
  /** The smallest configuration known to expose the bug, and the length of its shortest counterexample. */
  readonly smallest: string;
  /** A small `hermes explore` configuration that exposes the bug, or the reason why none does. */
  readonly explore: string | { readonly cannot: string };
  /**
   * The settings that a simulated run needs to expose the bug, which override those in `run`, or the reason why
   * simulation cannot expose it.
   */
  readonly sim?: BugRequirements;
  /** Set if the bug needs the moves of a default run, which short runs with random faults hardly ever reproduce. */
  readonly needsMoves?: true;
  /** The protocol options without which the bug is unreachable, such as `{ o3: true }`. */
  readonly options?: Readonly<Record<string, boolean | number>>;
  /** The settings that a run on real processes needs to expose the bug, if the defaults are not enough. */
  readonly run?: BugRequirements;
}

/** A read-heavy workload on all replicas with concurrent writes, which exposes a stale replica. */
export const READ_HEAVY = {
  workload: 'register',
  mix: 'read=80,write=20',
  nodes: 3,
  concurrency: '30',
  ops: 10_000,
} as const;

/** The reason why the explorer cannot detect liveness bugs. */
export const LIVENESS_ONLY = {
  cannot:
    'this is a liveness bug, and the explorer checks only safety because it does not model fairness',
} as const;

/** Matches a bug by its name or, case-insensitively, by its number. */
export function matchesBug({ name, id }: BugInfo, query: string): boolean {
  return name === query || id.toLowerCase() === query.toLowerCase();
}
