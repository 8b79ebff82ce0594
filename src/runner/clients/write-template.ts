/** Derives operations on fresh keys from the updates of a workload. */
import type { Op, Value } from '../../base/operation.ts';

/** Builds a write for a fresh key. */
export type WriteTemplate = (key: number) => Op;

/** The updates that hermes can repeat on a fresh key. Any other one may be invalid there, or even crash a correct system. */
const CREATORS: ReadonlySet<string> = new Set([
  'write',
  'getset',
  'add',
  'append',
  'acquire',
  'enqueue',
  'send',
  'insert',
]);

/**
 * Derives a write from an update of the workload, because the client is known to implement those. Returns
 * undefined if the update is not known to create its key.
 */
export function writeTemplate({ f, value }: Omit<Op, 'key'>): WriteTemplate | undefined {
  if (CREATORS.has(f) || (f === 'put' && typeof value === 'number'))
    return (key) => ({ f, key, value });
  if (!Array.isArray(value)) return undefined;
  const parts = value as readonly Value[];
  if (f === 'cas') return (key) => ({ f, key, value: [null, parts[1] ?? null] });
  if (f !== 'txn') return undefined;
  const micro = parts.find((part) => Array.isArray(part) && ['w', 'append'].includes(part[0]));
  const [name, , writtenValue] = (micro ?? []) as readonly Value[];
  if (name === undefined) return undefined;
  return (key) => ({ f, key, value: [[name, key, writtenValue ?? null]] });
}

/** Returns the operation that reads the key of a template's write. */
export function toRead({ f, key }: Op): Op {
  return f === 'txn' ? { f, key, value: [['r', key, null]] } : { f: 'read', key, value: null };
}
