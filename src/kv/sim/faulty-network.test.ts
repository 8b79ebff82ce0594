import { expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import type { Injection } from '../../nemesis/fault.ts';
import { FaultyNetwork, type FaultyNetworkOptions } from './faulty-network.ts';

test('a link with a limited rate drops the messages that would wait over a second', () => {
  // The options and the fault have only the fields that a rate-limited link reads.
  const options = {
    conditions: { link: { us: [100, 0], slow: [0, 1], slowFactor: 1 } },
    random: random(1),
    sizeOf: () => 1000,
    nowUs: () => 0,
  };
  const network = new FaultyNetwork(options as unknown as FaultyNetworkOptions);
  const fault = { id: 1, kind: 'link', shape: 'rate', links: [['n1', 'n2']], params: { kbit: 80 } };
  network.apply(fault as unknown as Injection);
  const arrivals = Array.from({ length: 100 }, () => network.arrival(0, 1, 0, {}));
  // Each message takes 100 ms.
  const tenths = arrivals.flatMap((us) => (us === undefined ? [] : Math.round(us / 100_000)));
  expect(tenths).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11]);
});
