import { expect, test } from 'vitest';
import type { Random } from '../../base/random.ts';
import type { History } from '../../history/event.ts';
import { type Call, isFailed, isOk } from '../calls.ts';
import { compareWithReference, simulate } from './simulated-history.case.ts';
import { watchLog } from './watch-log.ts';

/** Simulates a key whose changes are sometimes dropped, repeated or reordered, for one watcher or for all. */
function generate(r: Random): History {
  const changes: number[] = [];
  const revisions = new Map<number, number>();
  let written = 0;
  return simulate(r, 12, (process) => {
    if (r.chance(1, 2)) {
      const value = written++;
      return {
        f: 'write',
        value,
        complete() {
          if (!r.chance(1, 10)) changes.push(value);
          return [r.chance(1, 30) ? 'fail' : r.chance(1, 10) ? 'info' : 'ok', value];
        },
      };
    }
    return {
      f: 'watch',
      value: null,
      complete() {
        const from = (revisions.get(process) ?? 0) + (r.chance(1, 12) ? r.pick([-1, 1]) : 0);
        const log = changes.slice(Math.max(0, from));
        revisions.set(process, changes.length);
        return [
          'ok',
          [
            ['log', r.chance(1, 15) ? r.shuffle(log) : log],
            ['revision', changes.length],
          ],
        ];
      },
    };
  });
}

function isWrong(all: readonly Call[]): boolean {
  const writes = all.filter((call) => call.invoke.f === 'write' && !isFailed(call));
  const byProcess = Map.groupBy(
    all.filter(({ invoke }) => invoke.f === 'watch'),
    ({ invoke }) => invoke.process,
  );
  const watchers = [...byProcess.values()].map((watches) => {
    const results = watches.map(({ end }) => end?.value as [[string, number[]], [string, number]]);
    return { log: results.flatMap(([[, log]]) => log), revision: results.at(-1)?.[1][1] ?? 0 };
  });
  const longest = watchers.reduce((a, b) => (b.log.length > a.log.length ? b : a), {
    log: [],
    revision: 0,
  });
  const disagrees = watchers.some(
    ({ log, revision }) =>
      log.some((value, i) => value !== longest.log[i]) ||
      (log.length < longest.log.length && revision >= longest.revision),
  );
  const order = longest.log.map((value) => writes.find(({ invoke }) => invoke.value === value));
  const known = order.filter((write) => write !== undefined);
  if (disagrees || new Set(known).size < order.length) return true;
  const isSkipped = (write: Call): boolean =>
    isOk(write) && !known.includes(write) && known.some(({ call }) => write.ret < call);
  return known.some((a, i) => known.slice(i).some((b) => b.ret < a.call)) || writes.some(isSkipped);
}

test('agrees with the reference implementation', () => {
  expect(compareWithReference(watchLog, generate, isWrong)).toEqual(
    new Set(['different-event', 'lost-event', 'disordered-event', 'unexpected']),
  );
});
