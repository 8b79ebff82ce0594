import { expect, test } from 'vitest';
import { type CommandResult, hermes, examplePath } from '../hermes.case.ts';

const ON_COUNTER = ['fuzz', '--target', examplePath('target.ts', import.meta.url)];

const fuzz = (env: Readonly<Record<string, string>>): Promise<CommandResult> =>
  hermes(
    [...ON_COUNTER, ...'--nemesis none --nodes 2 --keys 1 --ops 300 --seed 1'.split(' ')],
    env,
  );

test('hermes fuzz detects the race between increments', async () => {
  const { code, document } = await fuzz({});
  expect(code).toBe(1);
  expect(document.valid).toBe(false);
  // The evidence is either a lost increment or a read that goes backward, depending on timing.
  expect(document.anomalies[0]).toMatchObject({ type: 'nonlinearizable' });
});

test('hermes fuzz finds no anomaly when increments are serialized', async () => {
  const { code, document } = await fuzz({ COUNTER_FIXED: '1' });
  expect(code).toBe(0);
  expect(document.valid).toBe(true);
  expect(document.ops).toBeGreaterThanOrEqual(300);
});

test.for(['counter', 'rmw'])('an untouched counter may read as 0 in %s', async (workload) => {
  const flags = `--workload ${workload} --mix read=1 --nemesis none --nodes 1 --ops 20`;
  const { document } = await hermes([...ON_COUNTER, ...flags.split(' ')], { COUNTER_FIXED: '1' });
  expect(document).toMatchObject({ valid: 'unknown', reason: 'nothing-to-check' });
});
