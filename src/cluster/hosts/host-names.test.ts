import { expect, test } from 'vitest';
import { parseHosts, rejectHosts } from './host-names.ts';

test('parses a comma-separated list of SSH destinations', () => {
  expect(parseHosts('m1')).toEqual(['m1']);
  expect(parseHosts('m1, me@db-2.example ,10.0.0.3')).toEqual([
    'm1',
    'me@db-2.example',
    '10.0.0.3',
  ]);
});

test.each([
  ['m1,,m2', /"" is not a valid host name/],
  ['', /"" is not a valid host name/],
  ['-oProxyCommand=x', /"-oProxyCommand=x" is not a valid host name/],
  ['m1,m 2', /"m 2" is not a valid host name/],
  ['m1,m2,m1', /m1 is listed twice/],
])('rejects %s', (text, reason) => {
  expect(() => parseHosts(text)).toThrow(reason);
});

test('rejects hosts for a runtime that cannot use them', () => {
  expect(() => rejectHosts(undefined, 'docker')).not.toThrow();
  expect(() => rejectHosts(['m1'], 'docker')).toThrow(/cannot be used with the docker runtime/);
});
