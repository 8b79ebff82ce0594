import { expect, test } from 'vitest';
import { describeUntested } from './run-text.ts';

const faults = [{ kind: 'kill', shape: 'all' }] as const;

test('a run that has killed all nodes during its handovers suggests a power loss', () => {
  expect(describeUntested({ untested: ['power'], faults, handovers: 3 })).toBe(
    'power; --nemesis partition,pause,power also discards unsynced data',
  );
});

test('a run without handovers, such as that of a single node, does not suggest partitions', () => {
  expect(describeUntested({ untested: ['power'], faults })).toBe('power');
});
