/**
 * Timestamps of ABD: a number, and who wrote under it. No two writes have the same one: a node counts its
 * writes, and its count begins anew with each of its lives.
 */
import type { Form } from '../../codec/forms.ts';
import { nodeName } from '../../../base/node-name.ts';
import type { NodeId } from '../../../base/operation.ts';
import { VERSION } from '../message-codec.ts';

export interface Ts {
  /** One more than the highest that a majority knew of. */
  readonly v: number;
  readonly node: NodeId;
  /** Incarnation of the node that made it. */
  readonly life: number;
  /** The node's writes of that life, from 1. */
  readonly nth: number;
}

/** Of a key that nobody ever wrote. */
export const NEVER: Ts = { v: 0, node: 0, life: 0, nth: 0 };

/** Above 0: `a` is the newer one. */
export function compareTs(a: Ts, b: Ts): number {
  return a.v - b.v || a.node - b.node || a.life - b.life || a.nth - b.nth;
}

/** `2.n1`: number and writer; from a node's second life on, and second write, those too. */
export function printTs({ v, node, life, nth }: Ts): string {
  if (v === 0) return '0';
  return `${v}.${nodeName(node)}${life > 1 || nth > 1 ? `/${life}/${nth}` : ''}`;
}

export const TS: Form<Ts> = {
  write(w, { v, node, life, nth }) {
    w.uint(v);
    w.uint(node);
    w.uint(life);
    w.uint(nth);
  },
  read: (r) => ({ v: VERSION.read(r), node: r.uint(), life: r.uint(), nth: r.uint() }),
};
