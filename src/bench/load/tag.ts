/**
 * Packs a request's scheduled time and its kind into one non-negative integer. A connection returns that number with the
 * response, so it needs no further state per request.
 */
const KINDS = 4;
const NS_PER_MS = 1e6;

export function createTag(dueMs: number, kind: number): number {
  return Math.round(dueMs * NS_PER_MS) * KINDS + kind;
}

export function getDueMs(tag: number): number {
  return Math.floor(tag / KINDS) / NS_PER_MS;
}

export function getKind(tag: number): number {
  // A tag exceeds 32 bits, for which `%` is a library call.
  return tag - Math.floor(tag / KINDS) * KINDS;
}
