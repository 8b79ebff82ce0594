import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { prepareTest } from '../../extensions/extensions.ts';

test('--client with --address assumes nothing about the nodes', async () => {
  const { context } = await prepareTest({ client: process.execPath, address: '127.0.0.1:1' });
  expect(context).toMatchObject({
    system: 'external',
    subject: expect.not.objectContaining({ protocol: expect.anything() }),
  });
});

test('a target declares that its keys are replicated independently', async () => {
  const file = join(await mkdtemp(join(tmpdir(), 'hermes-')), 'sharded.mjs');
  onTestFinished(() => rm(dirname(file), { recursive: true }));
  const members = "name: 'sharded', operations: ['read', 'write'], ready() {}, connect() {}";
  await writeFile(file, `export default { ${members}, independentKeys: true };`);
  const { context } = await prepareTest({ system: file, address: '127.0.0.1:1' });
  expect(context.subject.independentKeys).toBe(true);
});

test('rejects a URL for a built-in client without printing its password', async () => {
  const request = { system: 'postgres', address: 'postgres://app:hunter22@127.0.0.1:1' };
  await expect(prepareTest(request)).rejects.toThrow(
    'Invalid --address "postgres://app:***@127.0.0.1:1": expected host:port, not a URL.',
  );
});

test('rejects a printed command until its secret is filled in', async () => {
  await expect(prepareTest({ system: 'redis', args: ['--requirepass=***'] })).rejects.toThrow(
    'in place of a secret',
  );
});
