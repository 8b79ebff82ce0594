import { describe, expect, test } from 'vitest';
import { random, type Random } from '../../base/random.ts';
import type { Link } from '../../nemesis/fault.ts';
import type { LinkShaping } from './shaping.ts';
import { NETNS } from './addresses.ts';
import { LinkQueues } from './link-queues.ts';
import { FakeTc } from './fake-tc.case.ts';
import { qdiscArgs, parseQueueCounts } from './shaping.ts';

const NODES = ['n1', 'n2', 'n3', 'n4'];
const ALL: readonly Link[] = NODES.flatMap((from) =>
  NODES.filter((to) => to !== from).map((to): Link => [from, to]),
);
const delay = (delayMs: number): LinkShaping => ({
  type: 'delay',
  delayMs,
  jitterMs: 0,
  distribution: 'uniform',
});
const A: Link = ['n1', 'n2'];
const B: Link = ['n1', 'n3'];

describe('tc commands', () => {
  test.each<[LinkShaping, string]>([
    [delay(25), 'netem limit 20000 delay 25000us'],
    [
      { type: 'delay', delayMs: 20, jitterMs: 9, distribution: 'uniform' },
      'netem limit 20000 delay 24500us 4500us',
    ],
    [
      { type: 'delay', delayMs: 20, jitterMs: 9, distribution: 'pareto' },
      'netem limit 20000 delay 20000us 9000us distribution pareto',
    ],
    [{ type: 'reorder', percent: 30, delayMs: 8 }, 'netem limit 20000 delay 8000us reorder 70%'],
    [{ type: 'duplicate', percent: 12.5 }, 'netem limit 20000 duplicate 12.5%'],
    [{ type: 'corrupt', percent: 1 / 3 }, 'netem limit 20000 corrupt 0.3333%'],
    [{ type: 'rate', kbit: 64 }, 'tbf rate 64kbit burst 3200b limit 16384b'],
    [{ type: 'rate', kbit: 8000 }, 'tbf rate 8000kbit burst 20000b limit 500000b'],
  ])('%j', (shaping, line) => expect(qdiscArgs(shaping)).toBe(line));

  test('parses counters and ignores qdiscs without a handle', () => {
    expect(parseQueueCounts('')).toEqual([]);
    const json =
      '[{"kind":"noqueue","handle":"0:"},{"kind":"netem","handle":"11:","packets":3,"qlen":2}]';
    expect(parseQueueCounts(json)).toEqual([
      { handle: '11:', packets: 5, waiting: 2, dropped: 0, requeued: 0, throttled: 0 },
    ]);
  });
});

describe('queues', () => {
  test('shapes a link by both of its addresses and leaves other links alone', async () => {
    const tc = new FakeTc();
    const queues = new LinkQueues(tc);
    await queues.apply(1, [A], delay(10));
    for (const address of NETNS.addresses('n2'))
      expect(tc.pass('n1', address)).toEqual([qdiscArgs(delay(10))]);
    for (const address of NETNS.addresses('n3')) expect(tc.pass('n1', address)).toEqual([]);
    expect(tc.kernel('n2').root).toBe(false);
    expect(await queues.undo(1)).toEqual({ packetsDelayed: 2, packetsDiscarded: 0 });
    expect(tc.kernel('n1').root).toBe(false);
    expect(await queues.undo(1)).toEqual({});
  });

  test('shares a class between links with the same faults, unless one is a rate limit', async () => {
    const tc = new FakeTc();
    const queues = new LinkQueues(tc);
    await queues.apply(1, [A, B], delay(10));
    expect(tc.kernel('n1').classes.size).toBe(1);
    await queues.apply(2, [A, B], { type: 'rate', kbit: 100 });
    expect(tc.kernel('n1').classes.size).toBe(2);
    await queues.undo(2);
    expect(tc.kernel('n1').classes.size).toBe(1);
  });

  test('places a rate limit after delays, regardless of injection order', async () => {
    const tc = new FakeTc();
    const queues = new LinkQueues(tc);
    await queues.apply(1, [A], { type: 'rate', kbit: 100 });
    await queues.apply(2, [A], delay(10));
    expect(tc.pass('n1', '10.219.7.2').map((what) => what.split(' ')[0])).toEqual(['netem', 'tbf']);
  });

  test('rejects a duplicate id, and rolls back a failed fault without disturbing others', async () => {
    const tc = new FakeTc();
    const queues = new LinkQueues(tc);
    await queues.apply(1, [A], delay(10));
    await expect(queues.apply(1, [B], delay(10))).rejects.toThrow('fault 1 is already active');
    tc.pass('n1', '10.219.7.2');
    tc.refuse = (_, line) =>
      line.includes('duplicate') ? 'netem: cannot mix duplicating netems' : undefined;
    const links: Link[] = [...ALL];
    await expect(queues.apply(2, links, { type: 'duplicate', percent: 9 })).rejects.toThrow(
      'cannot mix',
    );
    expect(queues.has(2)).toBe(false);
    expect(tc.pass('n1', '10.219.7.2')).toEqual([qdiscArgs(delay(10))]);
    for (const node of ['n2', 'n3', 'n4']) expect(tc.kernel(node).root).toBe(false);
    // The counters include packets from before and after the rebuild.
    expect(await queues.undo(1)).toEqual({ packetsDelayed: 2, packetsDiscarded: 0 });
    expect(tc.kernel('n1').root).toBe(false);
  });

  test('rolls back a failed fault once its node responds again', async () => {
    const tc = new FakeTc();
    let isResponding = false;
    const queues = new LinkQueues({
      addresses: (node) => tc.addresses(node),
      async run(node, argv, input) {
        if (isResponding) return tc.run(node, argv, input);
        if (input !== undefined) await tc.run(node, argv, input);
        throw new Error('no response');
      },
    });
    const [address] = NETNS.addresses('n2');
    await expect(queues.apply(1, [A], delay(10))).rejects.toThrow('no response');
    expect(tc.pass('n1', address)).toHaveLength(1);
    isResponding = true;
    await expect.poll(() => tc.pass('n1', address), { timeout: 30_000 }).toEqual([]);
  });

  test('keeps a fault whose removal failed, so that it can be retried', async () => {
    const tc = new FakeTc();
    const queues = new LinkQueues(tc);
    await queues.apply(1, [A], delay(10));
    tc.refuse = () => 'no such device';
    await expect(queues.undo(1)).rejects.toThrow('no such device');
    expect(queues.has(1)).toBe(true);
    tc.refuse = () => undefined;
    await queues.undo(1);
    expect(tc.kernel('n1').root).toBe(false);
  });

  test('drains a class before removing it', async () => {
    const tc = new FakeTc();
    const queues = new LinkQueues(tc);
    await queues.apply(1, [A], delay(10));
    const [held] = [...tc.kernel('n1').qdiscs.values()];
    if (held === undefined) throw new Error('no discipline is there');
    Object.assign(held, { qlen: 3, requeues: 1, drops: 4, overlimits: 5 });
    let undone = false;
    const undo = queues.undo(1).then((counters) => {
      undone = true;
      return counters;
    });
    await new Promise((resolve) => setTimeout(resolve, 80));
    expect(undone).toBe(false);
    // No new packets enter the class.
    expect(tc.pass('n1', '10.219.7.2')).toEqual([]);
    Object.assign(held, { qlen: 0, packets: 3 });
    expect(await undo).toEqual({ packetsDelayed: 3, packetsDiscarded: 4 });
  });

  test('releases queued packets immediately when a rate limit is healed', async () => {
    const tc = new FakeTc();
    const queues = new LinkQueues(tc);
    await queues.apply(1, [A], delay(10));
    await queues.apply(2, [A], { type: 'rate', kbit: 64 });
    const [, held] = [...tc.kernel('n1').qdiscs.values()];
    Object.assign(held as object, { packets: 4, qlen: 7 });
    expect(await queues.undo(2)).toMatchObject({ packetsPassed: 11 });
    expect(tc.lines.filter((line) => line.includes('qdisc change'))).toEqual([
      expect.stringMatching(
        /^n1: qdisc change dev eth0 parent 13: handle 14: tbf rate 10000000kbit /,
      ),
    ]);
    await queues.undo(1);
  });

  test('tolerates a removed node', async () => {
    const tc = new FakeTc();
    const queues = new LinkQueues(tc);
    await queues.apply(1, [A, ['n2', 'n1']], delay(10));
    expect(tc.pass('n1', '10.219.7.2')).toEqual([qdiscArgs(delay(10))]);
    queues.forget('n1');
    tc.refuse = (node) => (node === 'n1' ? 'no such node' : undefined);
    await queues.undo(1);
    expect(tc.kernel('n2').root).toBe(false);
  });

  test('reports counters specific to each shape', async () => {
    const tc = new FakeTc();
    const queues = new LinkQueues(tc);
    const shapings: LinkShaping[] = [
      { type: 'reorder', percent: 30, delayMs: 5 },
      { type: 'corrupt', percent: 5 },
      { type: 'rate', kbit: 64 },
    ];
    const counted: object[] = [];
    for (const [at, shaping] of shapings.entries()) {
      await queues.apply(at, [A], shaping);
      const [queue] = [...tc.kernel('n1').qdiscs.values()];
      Object.assign(queue as object, { packets: 10, requeues: 7, overlimits: 6, drops: 2 });
      counted.push(await queues.undo(at));
    }
    expect(counted).toEqual([
      { packetsReordered: 3, packetsDiscarded: 2 },
      { packetsExposed: 10, packetsDiscarded: 2 },
      { packetsPassed: 10, timesThrottled: 6, packetsDiscarded: 2 },
    ]);
  });

  test.each([1, 2, 3, 4, 5, 6, 7, 8])(
    'applies exactly the active faults to each link under random changes and tc failures (%i)',
    async (seed) => {
      const rng = random(seed);
      const tc = new FakeTc();
      const queues = new LinkQueues(tc);
      const on = new Map<number, { links: Link[]; shaping: LinkShaping }>();
      for (let id = 1; id <= 40; id++) {
        const flaky = rng.chance(1, 4);
        let calls = 0;
        const from = rng.below(6);
        tc.refuse = () => (flaky && ++calls === from ? 'interrupted' : undefined);
        const work = Array.from({ length: rng.between(1, 3) }, (_, i) =>
          step(rng, queues, on, id * 10 + i),
        );
        await Promise.all(work);
        tc.refuse = () => undefined;
        expectExactly(tc, on);
      }
      for (const id of on.keys()) await queues.undo(id);
      for (const node of NODES) expect(tc.kernel(node).root).toBe(false);
    },
  );
});

/** Injects or heals a random fault. */
async function step(
  random: Random,
  queues: LinkQueues,
  on: Map<number, { links: Link[]; shaping: LinkShaping }>,
  id: number,
): Promise<void> {
  if (on.size > 0 && random.chance(1, 2)) {
    const gone = random.pick([...on.keys()]);
    const fault = on.get(gone);
    on.delete(gone);
    await queues.undo(gone).catch(() => fault && on.set(gone, fault));
    return;
  }
  const links = random.shuffle(ALL).slice(0, random.between(1, 6));
  const shaping = random.pick<LinkShaping>([
    delay(id),
    { type: 'rate', kbit: id },
    { type: 'reorder', percent: 10, delayMs: id },
  ]);
  await queues.apply(id, links, shaping).then(
    () => on.set(id, { links, shaping }),
    () => {},
  );
}

function expectExactly(
  tc: FakeTc,
  on: ReadonlyMap<number, { links: Link[]; shaping: LinkShaping }>,
): void {
  for (const [from, to] of ALL) {
    const faults = [...on]
      .filter(([, { links }]) => links.some(([a, b]) => a === from && b === to))
      .toSorted(([a, x], [b, y]) => rank(x.shaping) - rank(y.shaping) || a - b);
    const shapings = faults.map(([, { shaping }]) => shaping);
    const reorderings = shapings.filter((each) => each.type === 'reorder');
    const wanted = shapings.filter((each) => each.type !== 'reorder').map(qdiscArgs);
    const percent = 100 * (1 - 0.9 ** reorderings.length);
    const delayMs = Math.max(...reorderings.map((each) => each.delayMs));
    if (percent > 0) wanted.push(qdiscArgs({ type: 'reorder', percent, delayMs }));
    for (const address of NETNS.addresses(to)) expect(tc.pass(from, address)).toEqual(wanted);
  }
}

const rank = (shaping: LinkShaping): number => ['rate', 'reorder'].indexOf(shaping.type);
