/**
 * HalfSipHash-1-3 (Aumasson and Bernstein), the keyed hash of Linux's hash tables on 32-bit machines. Without the secret,
 * a client cannot choose keys that collide.
 */
import type { KeyView } from '../../base/key-view.ts';

const FINAL_ROUNDS = 3;

/** Hashes a key under the 64-bit secret `k0`, `k1`. */
export function halfSipHash(key: KeyView, k0: number, k1: number): number {
  let v0 = k0;
  let v1 = k1;
  let v2 = k0 ^ 0x6c79_6765;
  let v3 = k1 ^ 0x7465_6462;
  const { data, start } = key;
  const words = key.length >>> 2;
  // The round is written twice, because a function could not update four local variables.
  for (let i = 0; i <= words; i++) {
    const word = i < words ? data.getInt32(start + 4 * i, true) : lastWord(key);
    v3 ^= word;
    v0 = (v0 + v1) | 0;
    v1 = ((v1 << 5) | (v1 >>> 27)) ^ v0;
    v0 = (v0 << 16) | (v0 >>> 16);
    v2 = (v2 + v3) | 0;
    v3 = ((v3 << 8) | (v3 >>> 24)) ^ v2;
    v0 = (v0 + v3) | 0;
    v3 = ((v3 << 7) | (v3 >>> 25)) ^ v0;
    v2 = (v2 + v1) | 0;
    v1 = ((v1 << 13) | (v1 >>> 19)) ^ v2;
    v2 = (v2 << 16) | (v2 >>> 16);
    v0 ^= word;
  }
  v2 ^= 0xff;
  for (let i = 0; i < FINAL_ROUNDS; i++) {
    v0 = (v0 + v1) | 0;
    v1 = ((v1 << 5) | (v1 >>> 27)) ^ v0;
    v0 = (v0 << 16) | (v0 >>> 16);
    v2 = (v2 + v3) | 0;
    v3 = ((v3 << 8) | (v3 >>> 24)) ^ v2;
    v0 = (v0 + v3) | 0;
    v3 = ((v3 << 7) | (v3 >>> 25)) ^ v0;
    v2 = (v2 + v1) | 0;
    v1 = ((v1 << 13) | (v1 >>> 19)) ^ v2;
    v2 = (v2 << 16) | (v2 >>> 16);
  }
  return v1 ^ v3;
}

/** Returns the bytes after the last whole word, with the key's length in the top byte. */
function lastWord({ data, start, length }: KeyView): number {
  let word = length << 24;
  for (let i = length & ~3; i < length; i++) word |= data.getUint8(start + i) << (8 * (i & 3));
  return word;
}
