/**
 * The logical timestamp of an update (§3.1 of the paper; ).
 *
 * `v` is the version of the key, `c` is the virtual id of the coordinator (`c mod 64` is its node id), and `g` is the
 * epoch in which the coordinator joined the view or last swept, which keeps timestamps unique across both. Timestamps are ordered
 * by v, then c, then g.
 */
import { MAX_NODES } from '../../../base/node-name.ts';
import type { NodeId } from '../../../base/operation.ts';

export interface Ts {
  readonly v: number;
  readonly c: number;
  readonly g: number;
}

/** A timestamp that its owner overwrites. Other code must copy it with `copyTs` to keep it. */
export type MutableTs = { -readonly [K in keyof Ts]: number };

export function copyTs({ v, c, g }: Ts): MutableTs {
  return { v, c, g };
}

/** The timestamp of a key that has never been written. */
export const ZERO: Ts = { v: 0, c: 0, g: 0 };

/** Returns a negative number if `a` is before `b`, zero if they are equal, and a positive number otherwise. */
export function compareTs(a: Ts, b: Ts): number {
  return a.v - b.v || a.c - b.c || a.g - b.g;
}

/** Compares versions only, for the injected bug `no-tie-break`. */
export function compareVersions(a: Ts, b: Ts): number {
  return a.v - b.v;
}

/** Returns the `k`-th virtual id of a node (O2). Different nodes never share one. */
export function virtualId(id: NodeId, k: number): number {
  return MAX_NODES * k + id;
}

/** Returns the node that owns the virtual id `c`. */
export function ownerOf(c: number): NodeId {
  return c % MAX_NODES;
}

/** Formats a timestamp as `v.c`, or as `v.c/g` if the generation is not 1. The zero timestamp is `0`. */
export function formatTs(ts: Ts): string {
  if (ts.v === 0 && ts.c === 0 && ts.g === 0) return '0';
  return ts.g === 1 ? `${ts.v}.${ts.c}` : `${ts.v}.${ts.c}/${ts.g}`;
}

/** Parses the output of `formatTs`. Throws on any other input. */
export function parseTs(text: string): Ts {
  if (text === '0') return ZERO;
  const [, v, c, g] = /^(\d+)\.(\d+)(?:\/(\d+))?$/.exec(text) ?? [];
  if (v === undefined || c === undefined) throw new TypeError(`Invalid timestamp: ${text}`);
  return { v: Number(v), c: Number(c), g: g === undefined ? 1 : Number(g) };
}
