import { describe, expect, test } from 'vitest';
import type { Op, Value } from '../src/base/operation.ts';
import { random } from '../src/base/random.ts';
import { toCommand, decodeValue } from '../src/kv/codec/translate.ts';
import type { Workload } from '../src/runner/clients/workload.ts';
import append from './append.ts';
import listAppend from './list-append.ts';
import register from './register.ts';
import rmw, { isCounter } from './rmw.ts';
import rwRegister from './rw-register.ts';

function generateOps(workload: Workload, mix = workload.mix, count = 4000): Op[] {
  const state = workload.init({ keys: 10, ops: count, mix, valueBytes: 0 });
  const source = random(7);
  return Array.from({ length: count }, (_, i) => {
    const key = source.below(10);
    const at = {
      process: i % 5,
      node: 'n1',
      key,
      random: source,
      seen: i % 3 === 0 ? i : undefined,
    };
    return workload.next(state, at) as Op;
  });
}

const share = (ops: readonly Op[], f: string): number =>
  ops.filter((op) => op.f === f).length / ops.length;

/** Returns the value that an operation writes, if any. */
function written(op: Op): Value | undefined {
  if (op.f === 'cas') return (op.value as readonly Value[])[1];
  return op.f === 'read' || op.f === 'add' ? undefined : op.value;
}

describe.each(
  [register, rmw, append, listAppend, rwRegister].map((w) => [w.name, w as Workload] as const),
)('%s', (_, w) => {
  test('uses only the operations that it declares', () => {
    expect(new Set(generateOps(w).map(({ f }) => f))).toEqual(new Set(w.needs));
  });

  test('never writes a value twice', () => {
    const values = generateOps(w)
      .map(written)
      .filter((value) => value !== undefined);
    expect(new Set(values).size).toBe(values.length);
    expect(values).not.toContain(null);
    expect(values.slice(0, 3)).toEqual([1, 2, 3]);
  });

  test('has JSON state and is deterministic for a seed', () => {
    const state = w.init({ keys: 10, ops: 10, mix: w.mix, valueBytes: 0 });
    expect(JSON.parse(JSON.stringify(state))).toEqual(state);
    expect(generateOps(w)).toEqual(generateOps(w));
  });

  test('follows the requested mix', () => {
    expect(share(generateOps(w), 'read')).toBeCloseTo((w.mix['read'] as number) / 100, 1);
    expect(share(generateOps(w, { ...w.mix, read: 0 }), 'read')).toBe(0);
  });
});

test('rmw: sends only add +1 and read to counter keys, and no add to other keys', () => {
  const ops = generateOps(rmw as Workload);
  const counters = ops.filter(({ key }) => isCounter(key, rmw.mix));
  const others = ops.filter(({ key }) => !isCounter(key, rmw.mix));
  expect(new Set(counters.map(({ f }) => f))).toEqual(new Set(['add', 'read']));
  expect(counters.filter(({ f }) => f === 'add').every(({ value }) => value === 1)).toBe(true);
  expect(others.some(({ f }) => f === 'add')).toBe(false);
});

test('rmw: makes the share of counter keys follow the weight of add', () => {
  const keys = Array.from({ length: 1000 }, (_, key) => key);
  const counters = (mix: Record<string, number>): number =>
    keys.filter((key) => isCounter(key, mix)).length;
  expect(counters({ read: 50, write: 50 })).toBe(0);
  expect(counters({ read: 50, add: 50 })).toBe(1000);
  expect(counters({ write: 30, add: 10 })).toBe(250);
});

test('append: gives elements a fixed width on the replicas', () => {
  const { elementBytes = 0, numbered } = append;
  const encoding = { keyPrefix: 'k', valueBytes: 0, elementBytes, numbered };
  for (const op of generateOps(append as Workload)) {
    const command = toCommand(op, encoding);
    if (command.f !== 'append') continue;
    expect(command.value).toHaveLength(elementBytes);
    const list = Buffer.concat([command.value, command.value]);
    expect(decodeValue(list, encoding)).toEqual([op.value, op.value]);
  }
});
