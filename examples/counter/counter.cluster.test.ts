import { expect, test } from 'vitest';
import { type CommandResult, hermes, examplePath } from '../hermes.case.ts';

const ON_COUNTER = ['fuzz', '--system', examplePath('target.ts', import.meta.url)];

const fuzz = (env: Readonly<Record<string, string>>): Promise<CommandResult> =>
  hermes([...ON_COUNTER, ...'--nemesis none --nodes 3 --ops 600 --seed 1'.split(' ')], env);

test('hermes fuzz detects the race, in which two increments return the same value', async () => {
  const { code, document } = await fuzz({});
  expect(code).toBe(1);
  expect(document.valid).toBe(false);
  expect(document.anomalies[0]).toMatchObject({
    type: 'nonlinearizable',
    why: expect.stringContaining('lost'),
  });
});

test('hermes fuzz finds no anomaly when increments are serialized', async () => {
  const { code, document } = await fuzz({ COUNTER_FIXED: '1' });
  expect(code).toBe(0);
  expect(document.valid).toBe(true);
  expect(document.ops).toBeGreaterThanOrEqual(600);
});
