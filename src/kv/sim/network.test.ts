import { expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import { RELIABLE_LINK, type LossyLinkModel, LossyNetwork } from './network.case.ts';

function network(model: Partial<LossyLinkModel>): LossyNetwork {
  return new LossyNetwork(
    3,
    Array<LossyLinkModel>(9).fill({ ...RELIABLE_LINK, ...model }),
    random(1),
  );
}

function arrivals(net: LossyNetwork, count: number, stepUs = 1): (number | undefined)[] {
  return Array.from({ length: count }, (_, i) => net.arrival(0, 1, i * stepUs));
}

test('a cut blocks one direction only, and each cut needs its own heal', () => {
  const net = network({});
  net.cut(0, 1);
  net.cut(0, 1);
  expect(net.arrival(0, 1, 0)).toBeUndefined();
  expect(net.arrival(1, 0, 0)).toBe(100);
  expect(net.arrival(0, 2, 0)).toBe(100);
  net.heal(0, 1);
  expect(net.arrival(0, 1, 0)).toBeUndefined();
  net.heal(0, 1);
  expect(net.arrival(0, 1, 5)).toBe(105);
  net.heal(0, 1);
  net.cut(0, 1);
  expect(net.arrival(0, 1, 0)).toBeUndefined();
});

test('loses and duplicates messages at about the configured rates', () => {
  const net = network({ loss: [1, 4], repeat: [1, 10] });
  const lost = arrivals(net, 10_000).filter((at) => at === undefined).length;
  expect(Math.abs(lost - 2500)).toBeLessThan(200);
  const twice = Array.from({ length: 10_000 }, () => net.repeatArrival(0, 1, 0));
  expect(Math.abs(twice.filter((at) => at !== undefined).length - 1000)).toBeLessThan(150);
});

test('reorders slow messages unless the link is ordered', () => {
  const model = { spanUs: 50, slow: [1, 5], slowFactor: 20 } as const;
  const overtaken = (net: LossyNetwork): number => {
    const times = arrivals(net, 1000) as number[];
    return times.filter((at, i) => i > 0 && at < (times[i - 1] as number)).length;
  };
  expect(overtaken(network({ ...model, ordered: false }))).toBeGreaterThan(100);
  expect(overtaken(network({ ...model, ordered: true }))).toBe(0);
});
