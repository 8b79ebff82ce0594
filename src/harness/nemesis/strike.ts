/** What all kinds of faults have in common: the nodes and links that they strike, times, parameters. */
import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';

/** A directed pair: from the first to the second. */
export type Link = readonly [NodeName, NodeName];

/** A fault without its kind. */
export interface Struck {
  /** Unique in a schedule, from 1. */
  readonly id: number;
  /** Which of the kind's shapes: `halves`, `one-way`, `delay`, … ('' where the kind has only one). */
  readonly shape: string;
  /** Since the first operation. */
  readonly atNs: number;
  readonly forNs: number;
  /** Nodes struck; `leader` is resolved when the fault is injected. */
  readonly nodes: readonly NodeName[] | 'leader';
  /** Links cut or disturbed, each in its direction. */
  readonly links: readonly Link[];
  /** By kind and shape: `delayMs`, `jitterMs`, `percent`, … */
  readonly params: Readonly<Record<string, number>>;
}

export type Params = Struck['params'];

/** What was drawn for a fault. */
export type Strike = Pick<Struck, 'nodes' | 'links' | 'params'> & {
  /** Duration, where the shape sets one; absent: until the end of its slot. */
  readonly forNs?: number;
};

/** Draws a strike; undefined: the shape does not exist with so few nodes. */
export type Draw = (random: Random, nodes: readonly NodeName[]) => Strike | undefined;
