import { describe, expect, test } from 'vitest';
import { NETNS } from './addresses.ts';
import { isClean } from './fake-iptables.case.ts';
import {
  formatInstall,
  parseCounters,
  buildIsolationRules,
  buildRules,
  formatRemoval,
} from './rules.ts';

const getAddresses = (node: string): readonly string[] => NETNS.addresses(node);

describe('addresses', () => {
  test('keeps node and proxy addresses distinct up to the largest cluster', () => {
    expect(NETNS.addresses('n1')).toEqual(['10.219.7.101', '10.219.7.1']);
    expect(NETNS.addresses('n64')).toEqual(['10.219.7.164', '10.219.7.64']);
  });

  test('rejects an invalid node name', () => {
    expect(() => NETNS.node('n0')).toThrow(RangeError);
    expect(() => NETNS.proxy('n65')).toThrow(RangeError);
  });
});

describe('fault rules', () => {
  test('drops one direction of a cut link at the receiver, and its TCP at the sender', () => {
    const rules = buildRules(7, [['n1', 'n2']], { type: 'cut' }, getAddresses);
    expect([...rules]).toEqual([
      [
        'n2',
        ['-A HERMES-7-INPUT -s 10.219.7.101 -j DROP', '-A HERMES-7-INPUT -s 10.219.7.1 -j DROP'],
      ],
      [
        'n1',
        [
          '-A HERMES-7-OUTPUT -d 10.219.7.102 -p tcp -j DROP',
          '-A HERMES-7-OUTPUT -d 10.219.7.2 -p tcp -j DROP',
        ],
      ],
    ]);
  });

  test('drops only TCP at an isolated sender', () => {
    const drops = buildIsolationRules(7, { addresses: [], ports: [] }).filter((rule) =>
      rule.endsWith('DROP'),
    );
    expect(drops).toEqual(['-A HERMES-7-INPUT -j DROP', '-A HERMES-7-OUTPUT -p tcp -j DROP']);
  });

  test('applies loss once, at the receiver', () => {
    const rules = buildRules(
      7,
      [['n1', 'n2']],
      { type: 'lose', percent: 5, burst: 1 },
      getAddresses,
    );
    expect([...rules.keys()]).toEqual(['n2']);
    expect(rules.get('n2')?.[0]).toBe(
      '-A HERMES-7-INPUT -s 10.219.7.101 -m statistic --mode random --probability 0.050000 -j DROP',
    );
  });

  test('turns 100 percent loss into a plain drop at the receiver', () => {
    const rules = buildRules(
      7,
      [['n1', 'n2']],
      { type: 'lose', percent: 100, burst: 3 },
      getAddresses,
    );
    expect(rules.get('n2')?.[0]).toBe('-A HERMES-7-INPUT -s 10.219.7.101 -j DROP');
  });

  test.each([
    [10, 3, 30],
    [90, 4, 5],
    [99.9, 8, 9],
  ])('loses %s percent in bursts of %s with one burst per %s packets', (percent, burst, cycle) => {
    const rules = buildRules(1, [['n1', 'n2']], { type: 'lose', percent, burst }, getAddresses);
    const proxied = rules.get('n2')?.filter((line) => line.includes('-s 10.219.7.101 ')) ?? [];
    const every = proxied.map((line) => Number(/--every (\d+)/.exec(line)?.[1]));
    expect(every).toEqual(Array.from({ length: burst }, (_, r) => cycle - r));
  });

  test('removes exactly the chains that it created', () => {
    const created = [...formatInstall(12, []).matchAll(/^:(\S+)/gm)].map((match) => match[1]);
    const saved = [
      ...created.map((name) => `:${name} - [0:0]`),
      '[3:180] -A INPUT -j HERMES-12-INPUT',
      '[0:0] -A INPUT -j HERMES-12-INPUT',
      '[0:0] -A OUTPUT -j HERMES-12-OUTPUT',
      '[0:0] -A OUTPUT -j HERMES-121-OUTPUT',
    ].join('\n');
    const text = formatRemoval(12, saved) ?? '';
    const removed = [...text.matchAll(/^-X (\S+)/gm)].map((match) => match[1]);
    expect(removed).toEqual(created);
    expect(text).not.toMatch(/-F (INPUT|OUTPUT)|-F$/m);
    expect(text.match(/^-D .*/gm)).toEqual([
      '-D INPUT -j HERMES-12-INPUT',
      '-D INPUT -j HERMES-12-INPUT',
      '-D OUTPUT -j HERMES-12-OUTPUT',
    ]);
    expect(formatRemoval(1, saved)).toBeUndefined();
    // The kernel limits chain names to 28 characters.
    expect(formatInstall(2 ** 31, []).match(/HERMES-\S+/)?.[0].length).toBeLessThanOrEqual(28);
  });
});

describe('iptables-save output', () => {
  const saved = `*filter
:INPUT ACCEPT [9:900]
:HERMES-1-INPUT - [0:0]
:HERMES-11-INPUT - [0:0]
[9:900] -A INPUT -j HERMES-1-INPUT
[3:180] -A HERMES-1-INPUT -s 10.219.7.101/32 -j DROP
[4:240] -A HERMES-1-OUTPUT -d 10.219.7.102/32 -m statistic --mode random --probability 0.5 -j DROP
[5:300] -A HERMES-11-INPUT -s 10.219.7.101/32 -j DROP
COMMIT
`;
  test('is counted only for the fault with exactly that id', () => {
    expect(parseCounters(saved, 1)).toEqual({ packets: 7, bytes: 420 });
    expect(parseCounters(saved, 11)).toEqual({ packets: 5, bytes: 300 });
    expect(parseCounters(saved, 2)).toEqual({ packets: 0, bytes: 0 });
  });

  test('shows whether any fault is still installed', () => {
    expect(isClean(saved)).toBe(false);
    expect(isClean('*filter\n:INPUT ACCEPT [0:0]\nCOMMIT\n')).toBe(true);
  });
});
