/** No cluster command loses data, or leaves a fault or a node that does not serve, without saying so. */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, expect, test } from 'vitest';
import { stopAllClusters } from '../../src/cli/cluster/down.ts';
import { expectSavedKey, run, send, startWithKey } from '../../src/cli/cluster/saved-data.case.ts';
import { findClusterProcesses, usePrivateStateDirectory } from '../../src/cluster/lab.case.ts';
import { listClusters } from '../../src/cluster/supervisor/supervisor-client.ts';
import { eventually } from '../../src/kv/server/replicas.case.ts';

const state = usePrivateStateDirectory();
afterEach(() => stopAllClusters());
afterAll(() => state.remove());

test('down deletes an empty store, and moves any other aside', async () => {
  await send((await startWithKey('--protocol raft --nodes 1')) + 1, 'DEL k');
  expect(await run('down')).toBe('0 ✔ cluster default is down\n');
  expect(existsSync(join(state.root, '.saved'))).toBe(false);

  await startWithKey('--protocol raft');
  await run('kill n1 n2 n3');
  await expectSavedKey(await run('down'), 3);
});

test('a down that could not move the data aside can be repeated (nightly)', async () => {
  await startWithKey('--nodes 3');
  const saved = join(state.root, '.saved');
  rmSync(saved, { recursive: true, force: true });
  writeFileSync(saved, '');
  expect(await run('down')).toMatch(/^254 .*could not be moved aside.*To retry/s);
  rmSync(saved);
  await expectSavedKey(await run('down'), 2);
});

test.each(['SIGKILL', 'SIGTERM'])(
  'the next command names the data after a %s of the supervisor (nightly)',
  async (signal) => {
    await startWithKey('--nodes 1');
    process.kill((await listClusters())[0]!.pid, signal);
    await eventually(async () => findClusterProcesses(state.root).length === 0);
    await expectSavedKey(await run('status'), 1);
  },
);

test('a kill of the last copy in memory needs --yes, and a restart then fails', async () => {
  await startWithKey('--time-scale 2 --option durable=false');
  const refusal = /^254 .*only in memory.*\n.*--yes/;
  expect(await run('kill n1 n2')).toMatch(/^0 /);
  expect(await run('kill n3')).toMatch(refusal);
  expect(await run('fault kill:one n3')).toMatch(refusal);
  expect(await run('kill n3 --yes')).toMatch(/^0 .*all data is lost/s);
  expect(await run('restart n1 n2 n3')).toMatch(/^254 .*\(LOST\).*cluster reset/s);
  expect(await run('down')).toMatch(/^0 .*\n.*only in memory, and are lost\n$/);
});

test('a node that still copies the data is no copy, and its restart fails when it stalls (nightly)', async () => {
  const basePort = await startWithKey('--option durable=false');
  await run('kill n1');
  await run('partition n1');
  expect(await run('restart n1')).toMatch(/^254 .*does not serve: no progress for 15/s);
  expect(await run('kill n2 n3')).toMatch(/^254 .*--yes/s);
  expect(await run('heal')).toMatch(/^0 /);
  await eventually(async () => (await send(basePort + 1, 'GET k')) === 'v');
  expect(await run('kill n2 n3')).toMatch(/^0 /);
});

test('the advised heal of a kill of all nodes restores the data (nightly)', async () => {
  const basePort = await startWithKey('--nodes 3');
  const [, advice = ''] = /to heal it: .* cluster (.+)/.exec(await run('fault kill:all')) ?? [];
  expect(await run(advice)).toMatch(/^0 .*healed/);
  await eventually(async () => (await send(basePort + 1, 'GET k')) === 'v');
});

// The first heal waits two minutes for the restart of the killed nodes.
test('heal fails while kills prevent a rejoin (nightly)', { timeout: 240_000 }, async () => {
  await startWithKey('--protocol raft');
  await run('fault member:leave n3');
  await run('kill n1 n2');
  expect(await run('heal')).toMatch(
    /^254 .*could not be healed: .*to retry: .*heal \d+.*restart n1 n2/s,
  );
  expect(await run('restart n1 n2')).toMatch(/^0 /);
  expect(await run('heal')).toMatch(/^0 .*1 rejoined/s);
});
