/** The workloads for eventually consistent counters. `g-counter` only increases, and `pn-counter` can also decrease. */
import type { TestEvent } from '../history.ts';
import { integer } from '../../cluster/wire/node-protocol/schema.ts';
import { formatValue } from '../../cluster/wire/node-protocol/message.ts';
import { Seq } from '../../history/formats/write-edn.ts';
import { finalRead } from './sets.ts';
import type { WorkloadResult } from '../checkers/workload-result.ts';
import { type MaelstromWorkload, addAndReadClient, mix } from './workload.ts';

function counter(
  name: string,
  summary: string,
  [min, max]: readonly [number, number],
): MaelstromWorkload {
  return {
    name,
    summary,
    idempotent: new Set(),
    allErrorsIndeterminate: true,
    connect: (send) => addAndReadClient(send, 'delta', ['value', integer]),
    requests: () => ({
      next: (random) =>
        mix(
          random,
          () => ({ f: 'add', value: random.between(min, max) }),
          () => ({ f: 'read', value: null }),
        ),
    }),
    final: finalRead,
    check: checkCounter,
  };
}

export const gCounter = counter('g-counter', 'a grow-only counter', [0, 4]);
export const pnCounter = counter('pn-counter', 'a counter with increments and decrements', [-5, 4]);

/** The counter check stops enumerating the sums of indeterminate additions once it has this many. */
const SUMS_MAX = 1_000_000;

/**
 * Checks that every final read equals the sum of all acknowledged additions plus some subset of the indeterminate ones.
 * Earlier reads are not checked.
 */
function checkCounter(history: readonly TestEvent[]): WorkloadResult {
  const adds = history.filter(({ f }) => f === 'add');
  const sum = (some: readonly TestEvent[]): number =>
    some.reduce((total, { value }) => total + (value as number), 0);
  const indeterminate = adds.filter(({ type }) => type === 'info');
  const definite = sum(adds.filter(({ type }) => type === 'ok'));
  const sums = possibleSums(
    definite,
    indeterminate.map(({ value }) => value as number),
  );
  const reads = history.filter(({ final, type, f }) => final && type === 'ok' && f === 'read');
  const wrong = reads.filter(({ value }) => !sums.has(Number(value)));
  const ranges = toRanges(sums);
  const expected =
    indeterminate.length === 0
      ? `${definite}`
      : `${ranges.map(([a, b]) => (a === b ? a : `${a} to ${b}`)).join(', ')} (${indeterminate.length} additions are indeterminate)`;
  return {
    results: {
      'valid?': wrong.length === 0,
      errors: wrong.length === 0 ? null : new Seq(wrong.map(summarizeOp)),
      'final-reads': new Seq(reads.map(({ value }) => value)),
      acceptable: new Seq(ranges),
    },
    problems: wrong.map(({ node, value, of }) => ({
      kind: 'wrong-sum',
      why: `The final read from ${node} returned ${formatValue(value)}, but the sum of all additions is ${expected}.`,
      operations: [of as number],
    })),
  };
}

function summarizeOp({ process, value, index, time }: TestEvent): object {
  return { process, value, index, time };
}

function possibleSums(definite: number, indeterminate: readonly number[]): Set<number> {
  let sums = new Set([definite]);
  for (const delta of indeterminate) {
    const extended = new Set(sums);
    for (const each of sums) extended.add(each + delta);
    sums = extended;
    if (sums.size > SUMS_MAX) break;
  }
  return sums;
}

/** Merges consecutive sums into inclusive `[lower, upper]` ranges. */
function toRanges(sums: ReadonlySet<number>): [number, number][] {
  const ranges: [number, number][] = [];
  for (const sum of [...sums].sort((a, b) => a - b)) {
    const last = ranges.at(-1);
    if (last !== undefined && last[1] === sum - 1) last[1] = sum;
    else ranges.push([sum, sum]);
  }
  return ranges;
}
