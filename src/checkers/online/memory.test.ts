/** Beyond the events, which the recorder keeps anyway, the online checker must retain little for each operation. */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { describe, expect, test } from 'vitest';
import { selectVariants } from '../../base/cases.case.ts';
import type { Value } from '../../base/operation.ts';
import { random } from '../../base/random.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { storeEvents } from '../elle/store.case.ts';
import {
  type Family,
  counterFamily,
  listFamily,
  mutexFamily,
  queueFamily,
  registerFamily,
  setFamily,
} from '../random-history.case.ts';
import { OnlineChecker } from './online-checker.ts';
import { stream } from './stream.case.ts';

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

function heapInUse(): number {
  collectGarbage();
  return process.memoryUsage().heapUsed;
}

/** Checks a history online. `grown` is the heap growth in bytes during its second half. */
function checkOnline(
  events: Iterable<HistoryEvent>,
  total: number,
  header: { model: string; initial?: Value; checks?: string[] },
): { grown: number; checker: OnlineChecker } {
  const checker = new OnlineChecker({ hermes: 1, ...header });
  let taken = 0;
  let half = 0;
  const recorded = [...events];
  for (const event of recorded) {
    checker.take(event);
    if (++taken === total / 2) half = heapInUse();
  }
  const grown = heapInUse() - half;
  checker.finish();
  expect(taken).toBe(recorded.length);
  return { grown, checker };
}

/** Heap changes below this size are noise. */
const NOISE = 1e6;
/** The number of bytes retained for a key that is no longer used. */
const BYTES_PER_KEY = 4000;
const BYTES_PER_OPERATION = 120;

/** A queue workload that keeps the queue short and reuses elements. */
function shortQueue(): Family {
  const family = queueFamily(true, 0);
  let held = 0;
  return {
    ...family,
    op: (r, n) => family.op(r, n),
    apply(state, op) {
      if (op.f === 'enqueue' && held > 20)
        return { state, outcome: { type: 'fail', error: 'full' } };
      const done = family.apply(state, op);
      held = ((done.state as readonly Value[] | null) ?? []).length;
      return done;
    },
  };
}

/** A counter workload with several positive and negative increments. */
function upAndDown(): Family {
  return {
    ...counterFamily(1, 0),
    op: (r) => ({
      f: r.chance(3, 5) ? 'add' : 'read',
      key: 1,
      value: r.between(1, 5) - 6 * r.below(2),
    }),
    apply(state, { f, value }) {
      if (f === 'read') return { state, outcome: { type: 'ok', value: state } };
      const sum = (state as number) + (value as number);
      return { state: sum, outcome: { type: 'ok', value, result: sum } };
    },
  };
}

describe('memory use of the online checker', () => {
  test.each(
    selectVariants(
      [
        ['register', { family: registerFamily(0), operations: 300_000, clients: 5 }],
        ['register', { family: registerFamily(4, 1), operations: 200_000, clients: 5 }],
        ['register', { family: registerFamily(4, 1), operations: 60_000, clients: 5, perKey: 60 }],
        ['counter', { family: counterFamily(1, 0), operations: 400_000, clients: 5, lost: 2 }],
        ['counter', { family: upAndDown(), operations: 200_000, clients: 4 }],
        ['append-list', { family: listFamily(10), operations: 100_000, clients: 5, perKey: 200 }],
        ['queue', { family: shortQueue(), operations: 300_000, clients: 5, perKey: 10_000 }],
        ['set', { family: setFamily(false), operations: 60_000, clients: 5, perKey: 100 }],
        ['mutex', { family: mutexFamily(), operations: 200_000, clients: 4 }],
      ] as const,
      2,
    ),
  )('%s: %o', (model, of) => {
    const { initial } = of.family;
    const events = stream(random(`stream/${model}`), of);
    const { grown, checker } = checkOnline(events, 2 * of.operations, { model, initial });
    expect(checker.violation).toBeUndefined();
    expect(checker.left).toEqual([]);
    const keys = 'perKey' in of ? of.operations / of.perKey : 1;
    expect(grown).toBeLessThan(
      NOISE + (keys * BYTES_PER_KEY + of.operations * BYTES_PER_OPERATION) / 2,
    );
  });

  test.each(['list-append', 'rw-register'] as const)('%s: transactions', (kind) => {
    const shape = { clients: 5, keys: 5, microsMax: 3, crashed: 0, aborted: 1, writesPerKey: 100 };
    const events = storeEvents(random('stream'), { kind, level: 'serial', txns: 30_000, ...shape });
    const { grown, checker } = checkOnline(events, 60_000, { model: kind, checks: ['elle'] });
    expect(checker.violation).toBeUndefined();
    // Each micro-operation on a list has two events of its own.
    expect(grown).toBeLessThan(NOISE + (kind === 'list-append' ? 15_000 * 1000 : 0));
  });
});
