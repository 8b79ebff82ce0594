/**
 * Helpers for the register workloads: values that are written only once per run, so that every
 * read identifies the write that it saw.
 */
import type { Op, Value } from '../src/base/operation.ts';
import { pickWeighted, type Random } from '../src/base/random.ts';
import type { WorkloadOptions } from '../src/runner/clients/workload.ts';

/** The state of a workload with unique values. */
export interface UniqueValuesState {
  readonly mix: WorkloadOptions['mix'];
  /** The number of values issued so far. */
  written: number;
}

export function initUniqueValues({ mix }: WorkloadOptions): UniqueValuesState {
  return { mix, written: 0 };
}

/** Returns a value that no other operation in the run writes. */
export function freshValue(state: UniqueValuesState): number {
  state.written += 1;
  return state.written;
}

/** Returns a read, or a write of a fresh value. */
export function readOrWrite(state: UniqueValuesState, key: number, random: Random): Op {
  return pickWeighted(random, state.mix, ['read', 'write']) === 'write'
    ? { f: 'write', key, value: freshValue(state) }
    : { f: 'read', key, value: null };
}

/** Returns a compare-and-set from `seen` to a fresh value, or undefined if the mix excludes that operation. */
export function compareAndSet(
  state: UniqueValuesState,
  { key, seen = null }: { readonly key: number; readonly seen: Value | undefined },
): Op | undefined {
  return state.mix['cas'] ? { f: 'cas', key, value: [seen, freshValue(state)] } : undefined;
}
