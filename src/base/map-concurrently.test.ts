import { expect, test } from 'vitest';
import { mapConcurrently } from './map-concurrently.ts';

/** Creates tasks that the test completes manually, and tracks which ones have started. */
function manualTasks(): {
  work: (item: string, lane: number) => Promise<string>;
  begun: string[];
  end: (item: string) => void;
  fail: (item: string) => void;
} {
  const ends = new Map<string, PromiseWithResolvers<string>>();
  const begun: string[] = [];
  const work = (item: string, lane: number): Promise<string> => {
    begun.push(`${item} in ${lane}`);
    const end = Promise.withResolvers<string>();
    ends.set(item, end);
    return end.promise;
  };
  return {
    work,
    begun,
    end: (item) => ends.get(item)?.resolve(item.toUpperCase()),
    fail: (item) => ends.get(item)?.reject(new Error(item)),
  };
}

const settled = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));

test('yields results in item order and starts the next item when a lane is free', async () => {
  const { work, begun, end } = manualTasks();
  const results = mapConcurrently(['a', 'b', 'c', 'd'], 2, work);
  const first = results.next();
  expect(begun).toEqual(['a in 0', 'b in 1']);
  end('b');
  await settled();
  expect(begun.slice(2)).toEqual(['c in 1']);
  end('a');
  expect((await first).value).toBe('A');
  expect((await results.next()).value).toBe('B');
  expect(begun.slice(3)).toEqual(['d in 0']);
  const third = results.next();
  end('d');
  end('c');
  expect((await third).value).toBe('C');
  expect((await results.next()).value).toBe('D');
  expect((await results.next()).done).toBe(true);
});

test('stops working ahead when results are not consumed', async () => {
  const begun: number[] = [];
  const items = Array.from({ length: 100 }, (_, i) => i);
  const results = mapConcurrently(items, 2, async (i) => begun.push(i));
  await results.next();
  await settled();
  const before = begun.length;
  expect(before).toBeLessThan(30);
  await results.next();
  await settled();
  expect(begun.length).toBe(before + 1);
  await results.return();
  await settled();
  expect(begun.length).toBe(before + 1);
});

test('stops at the first failure and ignores later failures', async () => {
  const { work, begun, end, fail } = manualTasks();
  const results = mapConcurrently(['a', 'b', 'c'], 2, work);
  const first = results.next();
  fail('b');
  await settled();
  end('a');
  expect((await first).value).toBe('A');
  await expect(results.next()).rejects.toThrow('b');
  expect((await results.next()).done).toBe(true);
  expect(begun).toEqual(['a in 0', 'b in 1']);
});

test('yields nothing for no items', async () => {
  const { work, begun } = manualTasks();
  expect((await mapConcurrently([], 3, work).next()).done).toBe(true);
  expect(begun).toEqual([]);
});
