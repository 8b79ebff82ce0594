/**
 * The requests of one load generator. They are generated in advance and reused cyclically, so that issuing them is
 * nearly free. A recorded trace uses the same representation.
 */
import { random } from '../../base/random.ts';
import { zipf } from '../../runner/clients/zipf.ts';
import type { Mix } from '../mix.ts';

export const READ = 0;
export const WRITE = 1;
export const RMW = 2;
/** A write that creates a key before the measurement. */
export const ADD = 3;

/** The names of the kinds that are measured, in the order of their numbers. */
export const REQUEST_KINDS = ['read', 'write', 'rmw'] as const;
export type RequestKind = (typeof REQUEST_KINDS)[number];

export interface Requests {
  /** The kind of each request: `READ`, `WRITE`, `RMW` or `ADD`. */
  readonly kinds: Uint8Array;
  /** The key index of each request. */
  readonly keys: Uint32Array;
  readonly names: KeyNames;
  /** The size of each written value in bytes, if the sizes differ. */
  readonly sizes?: Uint32Array;
  /** The scheduled time of each request in ms since the first, if there is a schedule. */
  readonly times?: Float64Array | undefined;
}

/** The key names, concatenated into one buffer. */
export interface KeyNames {
  readonly bytes: Buffer;
  /** The start offset of each name, which is also the end of the previous one. */
  readonly starts: Uint32Array;
}

const RING = 1 << 20;
const NAME_BYTES = 8;

/** Draws `count` requests from a mix, deterministically for a given seed. */
export function drawRequests(mix: Mix, seed: string, count = RING): Requests {
  const rng = random(seed);
  const kinds = new Uint8Array(count);
  const keys = new Uint32Array(count);
  const rank =
    mix.chosen === 'uniform'
      ? () => rng.below(mix.keys)
      : zipf(mix.keys, typeof mix.chosen === 'number' ? mix.chosen : 0.99);
  let added = 0;
  for (let i = 0; i < count; i++) {
    const point = rng.below(1e6) / 1e4;
    const kind = point < mix.writes ? WRITE : point < mix.writes + mix.rmws ? RMW : READ;
    kinds[i] = kind;
    if (mix.chosen !== 'latest') keys[i] = rank(rng);
    else keys[i] = kind === WRITE ? mix.keys + added++ : mix.keys + added - 1 - rank(rng);
  }
  return { kinds, keys, names: numberedKeys(mix.keys + added) };
}

/** Returns one write for each key in this generator's share, to load the store before the measurement. */
export function fillRequests(names: KeyNames, share: number, shares: number): Requests {
  const keys = names.starts.length - 1;
  const inShare = Uint32Array.from(
    { length: Math.ceil((keys - share) / shares) },
    (_, i) => share + i * shares,
  );
  return { kinds: new Uint8Array(inShare.length).fill(ADD), keys: inShare, names };
}

/** Returns one generator's share of a trace. */
export function selectShare(all: Requests, share: number, shares: number): Requests {
  const inShare = (_: unknown, i: number): boolean => i % shares === share;
  return {
    kinds: all.kinds.filter(inShare),
    keys: all.keys.filter(inShare),
    names: all.names,
    ...(all.sizes !== undefined && { sizes: all.sizes.filter(inShare) }),
    times: all.times?.filter(inShare),
  };
}

/** Returns the key names `k0000000`, `k0000001`, … */
export function numberedKeys(count: number): KeyNames {
  const bytes = Buffer.alloc(count * NAME_BYTES);
  for (let i = 0; i < count; i++) {
    let rest = i;
    for (let at = (i + 1) * NAME_BYTES - 1; at > i * NAME_BYTES; at--) {
      bytes[at] = 48 + (rest % 10);
      rest = Math.floor(rest / 10);
    }
    bytes[i * NAME_BYTES] = 107;
  }
  return { bytes, starts: Uint32Array.from({ length: count + 1 }, (_, i) => i * NAME_BYTES) };
}
