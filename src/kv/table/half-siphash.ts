/**
 * HalfSipHash-1-3 (Aumasson and Bernstein), the keyed hash of Linux's hash tables on 32-bit machines. Without the secret,
 * a client cannot choose keys that collide.
 */
import type { Key } from '../../base/operation.ts';

const FINAL_ROUNDS = 3;

/** Hashes the Latin-1 bytes of a key under the 64-bit secret `k0`, `k1`. */
export function halfSipHash(key: Key, k0: number, k1: number): number {
  let v0 = k0;
  let v1 = k1;
  let v2 = k0 ^ 0x6c79_6765;
  let v3 = k1 ^ 0x7465_6462;
  const words = key.length >>> 2;
  // One loop serves the whole words, the last word and the finalization, so that the round is written only once.
  for (let i = 0; i <= words + FINAL_ROUNDS; i++) {
    const word = i < words ? wordAt(key, 4 * i) : i === words ? lastWord(key) : 0;
    if (i === words + 1) v2 ^= 0xff;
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
  return v1 ^ v3;
}

function wordAt(key: Key, at: number): number {
  return (
    key.charCodeAt(at) |
    (key.charCodeAt(at + 1) << 8) |
    (key.charCodeAt(at + 2) << 16) |
    (key.charCodeAt(at + 3) << 24)
  );
}

/** Returns the bytes after the last whole word, with the key's length in the top byte. */
function lastWord(key: Key): number {
  let word = key.length << 24;
  for (let i = key.length & ~3; i < key.length; i++) word |= key.charCodeAt(i) << (8 * (i & 3));
  return word;
}
