/** Versions of a key: a number, and the epoch of the head that gave it. No two updates have the same one. */
import type { Form } from '../../codec/forms.ts';
import type { Bytes, NodeId, Result } from '../../../base/operation.ts';
import { VERSION } from '../message-codec.ts';

export interface Version {
  /** One more than that of the version before. */
  readonly n: number;
  readonly epoch: number;
}

/** Of a key that nobody ever wrote. */
export const NEVER: Version = { n: 0, epoch: 0 };

/** Above 0: `a` is the newer one. */
export function compareVersions(a: Version, b: Version): number {
  return a.n - b.n || a.epoch - b.epoch;
}

/** `3`; from the second view on `3/2`. */
export function printVersion({ n, epoch }: Version): string {
  return epoch > 1 ? `${n}/${epoch}` : String(n);
}

export const VERSIONED: Form<Version> = {
  write(w, { n, epoch }) {
    w.uint(n);
    w.uint(epoch);
  },
  read: (r) => ({ n: VERSION.read(r), epoch: r.uint() }),
};

/** A version that the whole chain has: clean. */
export interface Held {
  readonly version: Version;
  readonly value: Bytes | null;
}

/** Whose update it is: the `nth` of this life of a node. It waits for none below `floor` any more. */
export interface By {
  readonly id: NodeId;
  readonly inc: number;
  readonly nth: number;
  readonly floor: number;
}

/** A version on its way down the chain: dirty. */
export interface Update extends Held {
  readonly by: By;
  /** What its client is told once it is clean. */
  readonly result: Result;
}
