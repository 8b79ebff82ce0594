import { expect, test } from 'vitest';
import { hermes, examplePath } from '../hermes.case.ts';

test('a custom nemesis injects effective disk faults without an unexpected crash or data loss', async () => {
  const nemesis = examplePath('worn-out-disk.ts', import.meta.url);
  const { document } = await hermes([
    'fuzz',
    '--nemesis',
    nemesis,
    ...'--nodes 3 --ops 600 --seed 1'.split(' '),
  ]);
  expect(document).toMatchObject({ valid: true, anomalies: [] });
  expect(document.faults?.find(({ shape }) => shape === 'eio')).toMatchObject({
    bitten: true,
    counters: { died: 1, restarted: 1 },
  });
});
