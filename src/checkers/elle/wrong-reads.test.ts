/** Whatever a faulty store returns, the verifier must accept the evidence, or else an invalid history becomes unknown. */
import { expect, test } from 'vitest';
import type { Value } from '../../base/operation.ts';
import { type Random, random } from '../../base/random.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { checkHistory } from '../check.ts';
import { runStore } from './store.case.ts';
import type { MicroOp } from './txns.ts';

const HISTORIES = 200;

type ListFault = (r: Random) => (list: readonly Value[]) => readonly Value[];

/** Each fault returns a function that is applied to every read, so that the reads may still agree with each other. */
const FAULTS: Readonly<Record<string, ListFault>> = {
  'applies appends twice': (r) => {
    const from = r.below(4);
    const length = 1 + r.below(3);
    const gap = r.below(3);
    const at = from + length + gap;
    return (list) =>
      list.length < at
        ? list
        : list.toSpliced(at, 0, ...list.slice(from, from + r.pick([length, length, 1])));
  },
  'swaps two elements': (r) => {
    const at = r.below(4);
    return (list) =>
      list.length < at + 2 || r.below(4) === 0
        ? list
        : list.toSpliced(at, 2, list[at + 1] as Value, list[at] as Value);
  },
  'loses an element': (r) => {
    const at = r.below(4);
    return (list) => (r.below(3) === 0 ? list : list.toSpliced(at, 1));
  },
  'invents an element': (r) => {
    const at = r.below(4);
    return (list) => (list.length < at ? list : list.toSpliced(at, 0, 999));
  },
  'returns a prefix': (r) => (list) => list.slice(0, list.length - r.below(3)),
};

function faultyHistory(r: Random, faults: readonly ListFault[]): HistoryEvent[] {
  const shape = { clients: 3, keys: 2, microsMax: 1 + r.below(3), crashed: 10, aborted: 5 };
  const changes = faults.map((fault) => fault(r));
  const change = ([f, key, value]: MicroOp): Value =>
    f === 'r' && Array.isArray(value)
      ? [f, key, changes.reduce((list, apply) => apply(list), value as readonly Value[])]
      : [f, key, value];
  return runStore(r, { kind: 'list-append', level: 'serial', txns: 16, ...shape }).map((event) => ({
    ...event,
    value: (event.value as unknown as MicroOp[]).map(change),
  }));
}

test.each(Object.entries(FAULTS))('the evidence is verified if a store %s', (name, fault) => {
  let invalid = 0;
  for (let i = 0; i < HISTORIES; i++) {
    const r = random(`wrong-reads/${name}/${i}`);
    const events = faultyHistory(r, i % 2 === 0 ? [fault] : [fault, r.pick(Object.values(FAULTS))]);
    const header = {
      hermes: 1,
      model: 'list-append',
      consistencyModels: [r.pick(['strict-serializable', 'snapshot-isolation', 'read-committed'])],
    } as const;
    const verdict = checkHistory({ header, events, nemesis: [] }, { checkers: ['elle'] });
    const failure =
      verdict.valid === 'unknown' && verdict.reason === 'crashed-check' && verdict.why;
    expect(failure, `seed ${i}`).toBe(false);
    if (verdict.valid === false) invalid++;
  }
  expect(invalid).toBeGreaterThan(HISTORIES / 4);
});
