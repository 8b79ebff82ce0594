import { expect, test } from 'vitest';
import { limitsOf, refuseSettings } from './docker-settings.ts';

test("parses limits in Docker's notation", () => {
  expect(limitsOf({ cpus: '0.5', memory: '256m' })).toEqual({ cpus: 0.5, memory: '256m' });
  expect(limitsOf({})).toEqual({});
  for (const cpus of ['0', '-1', 'two', 'Infinity', ''])
    expect(() => limitsOf({ cpus }), cpus).toThrow(/expected a positive number of cores/);
  for (const memory of ['much', '1.5g', '-1', ''])
    expect(() => limitsOf({ memory }), memory).toThrow(/expected a number with an optional unit/);
});

test('rejects container settings for other runtimes', () => {
  expect(() => refuseSettings({ cpus: '1' }, 'netns')).toThrow('--cpus applies only to containers');
  expect(() => refuseSettings({ dockerHost: 'x' }, 'auto')).toThrow('--docker-host');
  refuseSettings({ dockerHost: undefined, cpus: undefined, memory: undefined }, 'process');
});
