import { expect, test } from 'vitest';
import { partitionLinks } from './partition-groups.ts';

const NODES = ['n1', 'n2', 'n3', 'n4'];
const text = (words: string, nodes = NODES): string =>
  partitionLinks(words.split(' '), nodes)
    .map(([a, b]) => `${a}${b}`)
    .sort()
    .join(' ');

test('cuts the links between groups in both directions', () => {
  expect(text('n1 n2 / n3')).toBe('n1n3 n2n3 n3n1 n3n2');
  expect(text('n1/n2/n3')).toBe('n1n2 n1n3 n2n1 n2n3 n3n1 n3n2');
  expect(text('n1,n2 / n3')).toBe(text('n1 n2 / n3'));
});

test('isolates a single group from all other nodes', () => {
  expect(text('n1')).toBe('n1n2 n1n3 n1n4 n2n1 n3n1 n4n1');
  expect(text('n1 n2 n3')).toBe('n1n4 n2n4 n3n4 n4n1 n4n2 n4n3');
});

test.each([
  ['n1 / n9', 'unknown node n9'],
  ['n1 / n1', 'n1 is listed more than once'],
  ['n1 n1 / n2', 'n1 is listed more than once'],
  ['n1 /', 'a group has no nodes'],
  ['/', 'a group has no nodes'],
  ['', 'a group has no nodes'],
  ['n1 n2 n3 n4', 'cuts no link'],
])('rejects "%s": %s', (words, message) => {
  expect(() => text(words)).toThrow(message);
});
