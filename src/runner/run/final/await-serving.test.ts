import { expect, test } from 'vitest';
import type { NodeStatus } from '../../../base/operation.ts';
import { MapSystem } from '../../clients/map-system.case.ts';
import { awaitServing, type NotRecovered } from './await-serving.ts';

type Reported = NodeStatus['state'] | 'silent';

/** Waits on a system whose nodes report the given status at each time, in milliseconds. */
async function wait(report: (node: string, ms: number) => Reported, withinMs = 2000) {
  const system = new MapSystem({ seed: 1, nodes: 3 });
  let looks = 0;
  const status = (node: string, done: (status: NodeStatus | undefined) => void): void => {
    looks += 1;
    const state = report(node, system.nowNs() / 1e6);
    system.at(system.nowNs() + 1e6, () => done(state === 'silent' ? undefined : statusOf(state)));
  };
  let result: readonly NotRecovered[] | undefined;
  awaitServing(
    {
      system: { nowNs: () => system.nowNs(), at: (ns, fn) => system.at(ns, fn), status },
      nodes: system.nodes,
      known: new Map([['n1', statusOf('serving')]]),
      untilNs: withinMs * 1e6,
    },
    (missing) => {
      result = missing;
      system.finish();
    },
  );
  await system.run();
  return { result, looks, endedMs: system.nowNs() / 1e6 };
}

function statusOf(state: NodeStatus['state']): NodeStatus {
  return { state } as NodeStatus;
}

test('waits for the last node, and polls only those that are not yet serving', async () => {
  const { result, looks, endedMs } = await wait((node, ms) =>
    node === 'n3' && ms < 450 ? (ms < 200 ? 'silent' : 'joining') : 'serving',
  );
  expect(result).toEqual([]);
  expect(endedMs).toBeGreaterThan(450);
  expect(endedMs).toBeLessThan(600);
  expect(looks).toBe(3 + 5);
});

test('lists the nodes that are not serving at the deadline, with their states', async () => {
  const { result, endedMs } = await wait((node) => (node === 'n2' ? 'joining' : 'serving'));
  expect(result).toEqual([{ node: 'n2', state: 'joining' }]);
  expect(endedMs).toBeGreaterThan(2000);
});

test('gives up at once when all nodes have lost their data', async () => {
  const { result, endedMs } = await wait((_, ms) => (ms < 50 ? 'joining' : 'lost'));
  expect(result?.map(({ state }) => state)).toEqual(['lost', 'lost', 'lost']);
  expect(endedMs).toBeLessThan(200);
});

test('does not wait for a system that reports no status', () => {
  let result: readonly NotRecovered[] | undefined;
  const system = new MapSystem({ seed: 1, nodes: 2 });
  const known = new Map([['n1', undefined]]);
  awaitServing({ system, nodes: system.nodes, known, untilNs: 1e9 }, (missing) => {
    result = missing;
  });
  expect(result).toEqual([]);
});
