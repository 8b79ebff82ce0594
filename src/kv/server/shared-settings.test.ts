import { expect, test } from 'vitest';
import { wpaxos } from '../protocols/wpaxos/wpaxos.ts';
import { startHosts } from './hosts.case.ts';
import { eventually } from './replicas.case.ts';

test.each([
  { common: [{}, { fz: 1, handover: 1 }], described: 'the defaults' },
  { common: [{ fz: 2 }, { fz: 7 }], described: '3 nodes, zones=3, fz=2, fn=0' },
])(
  'WPaxos nodes link only if their quorums are equal: $described',
  async ({ common, described }) => {
    await using cluster = await startHosts(wpaxos, [common[0]!, { fz: 0 }, common[1]!]);
    const { hosts, logs } = cluster;
    const odd = 'n2 has 3 nodes, zones=3, fz=0, fn=0';
    const peers = (): string[][] =>
      hosts.map((host) => host.status().links.map(({ peer }) => peer));
    await eventually(
      async () =>
        logs[0]!.includes(`${odd}, but n1 has ${described}`) &&
        logs[1]!.includes(`n1 has ${described}, but ${odd}`) &&
        logs[2]!.includes(`${odd}, but n3 has ${described}`) &&
        peers().flat().length >= 2,
    );
    expect(peers()).toEqual([['n3'], [], ['n1']]);
  },
);
