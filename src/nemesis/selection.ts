/** Defines the fields that all kinds of faults share: the affected nodes and links, the timing and the parameters. */
import type { NodeName } from '../base/operation.ts';
import type { Random } from '../base/random.ts';

/** A directed link, as `[from, to]`. */
export type Link = readonly [NodeName, NodeName];

/** The fields of a fault other than its kind. */
export interface FaultFields {
  /** The fault's id, which is unique within a schedule and starts at 1. */
  readonly id: number;
  /** The variant of the kind, such as `halves`, `one-way` or `delay`. It is empty if the kind has only one. */
  readonly shape: string;
  /** The injection time in nanoseconds, relative to the first operation. `forNs` is the duration. */
  readonly atNs: number;
  readonly forNs: number;
  /** The affected nodes. The value `leader` is resolved when the fault is injected. */
  readonly nodes: readonly NodeName[] | 'leader';
  /** The affected links. List a link in both directions to affect both. */
  readonly links: readonly Link[];
  /** The parameters of the kind and shape, such as `delayMs`, `jitterMs` and `percent`. */
  readonly params: Readonly<Record<string, number>>;
}

export type Params = FaultFields['params'];

/** The randomly chosen nodes, links and parameters of a fault. */
export type Selection = Pick<FaultFields, 'nodes' | 'links' | 'params'> & {
  /**
   * The fault's duration, if its shape sets one. By default the fault lasts until the end of its slot in the schedule.
   */
  readonly forNs?: number;
};

/**
 * Randomly selects the nodes, links and parameters of a fault. Returns undefined if there are too few nodes for the
 * shape.
 */
export type Selector = (random: Random, nodes: readonly NodeName[]) => Selection | undefined;
