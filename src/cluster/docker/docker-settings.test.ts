import { expect, test } from 'vitest';
import { parseLimits, rejectDockerSettings } from './docker-settings.ts';

test("parses limits in Docker's notation", () => {
  expect(parseLimits({ cpus: '0.5', memory: '256m' })).toEqual({ cpus: 0.5, memory: '256m' });
  expect(parseLimits({})).toEqual({});
  for (const cpus of ['0', '-1', 'two', 'Infinity', ''])
    expect(() => parseLimits({ cpus }), cpus).toThrow(/expected a positive number of cores/);
  for (const memory of ['much', '1.5g', '-1', ''])
    expect(() => parseLimits({ memory }), memory).toThrow(
      /expected a number with an optional unit/,
    );
});

test('rejects container settings for other runtimes', () => {
  expect(() => rejectDockerSettings({ cpus: '1' }, 'netns')).toThrow(
    '--cpus applies only to containers',
  );
  expect(() => rejectDockerSettings({ dockerHost: 'x' }, 'auto')).toThrow('--docker-host');
  rejectDockerSettings({ dockerHost: undefined, cpus: undefined, memory: undefined }, 'process');
});
