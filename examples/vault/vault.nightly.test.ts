import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { start } from '../../src/cli/start.case.ts';
import { usePrivateStateDirectory } from '../../src/cluster/lab.case.ts';
import { testDirectory } from '../../src/history/directory.case.ts';
import type { Results } from '../../src/runner/run/results/results.ts';

const state = usePrivateStateDirectory();
const store = testDirectory();
afterAll(() => state.remove());

test('Vault is unsealed after every restart, and passes', { timeout: 600_000 }, async () => {
  const flags = `--target examples/vault/target.ts --nemesis kill:all,power:all --time-limit 60`;
  const { stdout } = await start(`fuzz ${flags} --seed 1 --store ${store} --json`.split(' ')).ended;
  const results = JSON.parse(stdout) as Results;
  expect(results.valid).toBe(true);
  expect(results.servers?.[0]?.files['vault.json']).toContain('"snapshot_threshold": "20"');
  for (const node of ['n1', 'n2', 'n3']) {
    const log = readFileSync(join(results.files['dir'] as string, `nodes/${node}.log`), 'utf8');
    expect(log.match(/vault is unsealed/g)?.length).toBeGreaterThan(1);
  }
});
