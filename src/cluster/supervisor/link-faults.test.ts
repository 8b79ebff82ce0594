/** Tests whether the kernel, the link proxy or neither implements each link fault. */
import { describe, expect, test } from 'vitest';
import type { Injection } from '../../nemesis/fault.ts';
import { LinkFaults } from './link-faults.ts';
import type { Links } from '../driver.ts';
import type { NodePackets } from '../netns/node-packets.ts';
import type { LinkShaping } from '../netns/shaping.ts';

type LinkShape = LinkShaping['type'];

const NO = 'the kernel has no sch_netem';

function link(
  shape: string,
  params: Injection['params'] = {},
  links: Injection['links'] = [['n1', 'n2']],
): Injection {
  return { id: 1, kind: 'link', shape, atNs: 0, forNs: 0, nodes: [], links, params };
}

/** Returns fake packet faults that support the given shapes, record their calls and report the given counters. */
function fakePackets(can: readonly LinkShape[], counters: Record<string, number> = {}) {
  const calls: LinkShaping[] = [];
  const packets = {
    can: async (shape: LinkShape) => (can.includes(shape) ? true : NO),
    apply: async (_id: number, _links: unknown, shaping: LinkShaping) => void calls.push(shaping),
    undo: async () => counters,
  } as unknown as NodePackets;
  return { packets, asked: calls };
}

/** Returns a fake proxy that supports delays and rate limits. */
function fakeProxy() {
  const applied: string[] = [];
  const proxy = {
    apply: async (fault: Injection) => {
      applied.push(fault.shape);
      return fault.shape === 'delay' || fault.shape === 'rate';
    },
    undo: async () => ({ framesDelayed: 3 }),
  } as unknown as Links;
  return { proxy, applied };
}

const hand = (packets: NodePackets | string, proxy?: Links): LinkFaults =>
  new LinkFaults(proxy, packets);

describe('a link fault', () => {
  test('uses the kernel where possible', async () => {
    const { packets, asked: calls } = fakePackets(['delay'], { packetsDelayed: 2 });
    const { proxy, applied } = fakeProxy();
    const faults = hand(packets, proxy);
    await faults.inject(link('delay', { delayMs: 7, jitterMs: 2, distribution: 1 }));
    expect(calls).toEqual([{ type: 'delay', delayMs: 7, jitterMs: 2, distribution: 'normal' }]);
    expect(applied).toEqual([]);
    expect(await faults.heal(1)).toMatchObject({ counters: { packetsDelayed: 2 } });
  });

  test('falls back to the proxy', async () => {
    const { packets, asked: calls } = fakePackets([]);
    const { proxy, applied } = fakeProxy();
    for (const place of [packets, 'loopback has no packets of one node']) {
      const faults = hand(place, proxy);
      await faults.inject(link('rate'));
      expect(await faults.heal(1)).toEqual({ counters: { framesDelayed: 3 } });
    }
    expect(applied).toEqual(['rate', 'rate']);
    expect(calls).toEqual([]);
  });

  test.each<[string, Injection, boolean, RegExp]>([
    ['a shape that needs packets', link('corrupt'), true, /no sch_netem/],
    ['without a proxy', link('delay'), false, /no sch_netem, and the link proxy is disabled/],
    ['no such shape', link('bend'), true, /does not support "link:bend"/],
    ['no links', link('delay', {}, []), true, /no links/],
  ])('is rejected with a reason: %s', async (_, fault, proxied, reason) => {
    const { packets } = fakePackets([]);
    const faults = hand(packets, proxied ? fakeProxy().proxy : undefined);
    await expect(faults.inject(fault)).rejects.toThrow(reason);
    expect(await faults.heal(1)).toEqual({ counters: {} });
  });

  test('uses the default parameters if none are given', async () => {
    const { packets, asked: calls } = fakePackets([
      'delay',
      'rate',
      'reorder',
      'duplicate',
      'corrupt',
    ]);
    const faults = hand(packets);
    for (const shape of ['delay', 'rate', 'reorder', 'duplicate', 'corrupt']) {
      await faults.inject(link(shape));
      await faults.heal(1);
    }
    expect(calls).toEqual([
      { type: 'delay', delayMs: 30, jitterMs: 10, distribution: 'uniform' },
      { type: 'rate', kbit: 256 },
      { type: 'reorder', percent: 20, delayMs: 30 },
      { type: 'duplicate', percent: 20 },
      { type: 'corrupt', percent: 20 },
    ]);
  });

  test.each([
    [10, 5, false],
    [10, 70, true],
    [100, 1, true],
    [50, 0, false],
  ])(
    'with an uncounted rate of %i percent has certainly taken effect after %i packets: %s',
    async (percent, packetsExposed, certain) => {
      const faults = hand(fakePackets(['corrupt'], { packetsExposed }).packets);
      await faults.inject(link('corrupt', { percent }));
      expect((await faults.heal(1)).certain).toBe(certain);
    },
  );
});
