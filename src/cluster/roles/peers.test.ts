import { expect, test } from 'vitest';
import { gatherEvidence } from './evidence.ts';
import { findPeerLinks, type PeerLink, regroup } from './peers.ts';

test('a link is a connection to a port on which both members listen', () => {
  const table = [
    'LISTEN 0 511 *:6379 *:*',
    'ESTAB 0 0 10.0.0.1:40000 10.0.0.2:6379',
    'ESTAB 0 0 [::ffff:10.0.0.1]:40001 [::ffff:10.0.0.4]:6379',
    'ESTAB 0 0 10.0.0.1:40002 10.0.0.3:2379',
    'ESTAB 0 0 10.0.0.1:6379 10.0.0.3:40003',
    'SYN-SENT 0 1 10.0.0.1:40004 10.0.0.3:6379',
  ].join('\n');
  const members = ['a', 'b', 'c', 'd'].map((name, i) => ({
    name,
    addresses: [`10.0.0.${i + 1}`],
    table: i === 0 ? table : '',
  }));
  expect(findPeerLinks(members)).toEqual([
    ['a', 'b'],
    ['a', 'd'],
  ]);
});

test.each([
  ['splits two clusters', 'abcd', 'ab dc', 'ab cd'],
  ['keeps a member that has not connected yet', 'abcde', 'ab cd', 'abcde'],
  ['merges peers', 'a bc d', 'ba', 'abc d'],
  ['keeps declared shards apart', 'x y', 'xy', 'x y'],
  ['keeps other software apart', 'a z', 'za', 'a z'],
])('regrouping %s', (_, groups, links, expected) => {
  const describe = (name: string) =>
    gatherEvidence({
      name,
      isBuilt: false,
      settings: '',
      references: [],
      image: name === 'z' ? 'other' : 'db',
      command: 'xy'.includes(name) ? ['--replSet', name] : [],
    });
  const parse = (text: string): string[][] => text.split(' ').map((word) => word.split(''));
  const evidence = parse(groups).flat().map(describe);
  expect(regroup(parse(groups), parse(links) as unknown as PeerLink[], evidence)).toEqual(
    parse(expected),
  );
});
