import { expect, test } from 'vitest';
import { hostNames, refuseHosts } from './host-names.ts';

test('names with commas, whatever ssh takes', () => {
  expect(hostNames('m1')).toEqual(['m1']);
  expect(hostNames('m1, me@db-2.example ,10.0.0.3')).toEqual(['m1', 'me@db-2.example', '10.0.0.3']);
});

test.each([
  ['m1,,m2', /"" is no name/],
  ['', /"" is no name/],
  ['-oProxyCommand=x', /"-oProxyCommand=x" is no name/],
  ['m1,m 2', /"m 2" is no name/],
  ['m1,m2,m1', /m1 is there twice/],
])('%s is refused', (text, why) => {
  expect(() => hostNames(text)).toThrow(why);
});

test('a runtime that has none says so, only where some were named', () => {
  expect(() => refuseHosts(undefined, 'docker')).not.toThrow();
  expect(() => refuseHosts(['m1'], 'docker')).toThrow(/the runtime docker runs nothing there/);
});
