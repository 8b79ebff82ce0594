/**
 * What one generator asks for, drawn before it begins: going round this ring costs it next to nothing. A
 * recorded sequence of requests is such a ring too.
 */
import { random } from '../../base/random.ts';
import { zipf } from '../../harness/clients/zipf.ts';
import type { Mix } from '../mix.ts';

export const READ = 0;
export const WRITE = 1;
export const RMW = 2;
/** A write of a key that is not there yet: before anything is measured. */
export const ADD = 3;

export interface Requests {
  /** `READ`, `WRITE`, `RMW` or `ADD`. */
  readonly kinds: Uint8Array;
  /** Number of its key. */
  readonly keys: Uint32Array;
  readonly names: KeyNames;
  /** Bytes of each value that is written; absent: all have the same. */
  readonly sizes?: Uint32Array;
  /** When each falls due, in ms since the first; absent: there is no schedule. */
  readonly times?: Float64Array | undefined;
}

/** The keys as bytes, one behind the other. */
export interface KeyNames {
  readonly bytes: Buffer;
  /** Where the name of a key begins; the next one begins where it ends. */
  readonly starts: Uint32Array;
}

const RING = 1 << 20;
const NAME_BYTES = 8;

/** So many requests of a mix; the same seed, the same requests. */
export function drawRequests(mix: Mix, seed: string, count = RING): Requests {
  const draw = random(seed);
  const kinds = new Uint8Array(count);
  const keys = new Uint32Array(count);
  const rank =
    mix.chosen === 'uniform'
      ? () => draw.below(mix.keys)
      : zipf(mix.keys, typeof mix.chosen === 'number' ? mix.chosen : 0.99);
  let added = 0;
  for (let i = 0; i < count; i++) {
    const point = draw.below(1e6) / 1e4;
    const kind = point < mix.writes ? WRITE : point < mix.writes + mix.rmws ? RMW : READ;
    kinds[i] = kind;
    if (mix.chosen !== 'latest') keys[i] = rank(draw);
    else keys[i] = kind === WRITE ? mix.keys + added++ : mix.keys + added - 1 - rank(draw);
  }
  return { kinds, keys, names: numbered(mix.keys + added) };
}

/** One write of each key that belongs to this share: before anything is measured. */
export function fillRequests(names: KeyNames, share: number, shares: number): Requests {
  const keys = names.starts.length - 1;
  const own = Uint32Array.from(
    { length: Math.ceil((keys - share) / shares) },
    (_, i) => share + i * shares,
  );
  return { kinds: new Uint8Array(own.length).fill(ADD), keys: own, names };
}

/** What of a sequence falls to one of several generators. */
export function shareOf(all: Requests, share: number, shares: number): Requests {
  const own = (_: unknown, i: number): boolean => i % shares === share;
  return {
    kinds: all.kinds.filter(own),
    keys: all.keys.filter(own),
    names: all.names,
    ...(all.sizes !== undefined && { sizes: all.sizes.filter(own) }),
    times: all.times?.filter(own),
  };
}

/** `k0000000`, `k0000001`, … */
export function numbered(count: number): KeyNames {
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
