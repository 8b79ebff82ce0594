/** No cluster command loses data, or leaves a fault or a node that does not serve, without saying so. */
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, expect, test } from 'vitest';
import { stopAllClusters } from '../../src/cli/cluster/down.ts';
import {
  expectRedisKey,
  expectResumed,
  expectSavedKey,
  getAsOtherUser,
  interrupt,
  run,
  send,
  startWithKey,
} from '../../src/cli/cluster/saved-data.case.ts';
import { start } from '../../src/cli/start.case.ts';
import { netnsSkipReason, usePrivateStateDirectory } from '../../src/cluster/lab.case.ts';
import { findTool } from '../../src/cluster/netns/tool.ts';
import { tryListen } from '../../src/cluster/ports.ts';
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

test('up resumes after a reboot, with the settings of the first start', async () => {
  const basePort = await startWithKey('--protocol raft --nodes 1');
  await interrupt('reboot');
  expect(await run('status')).toMatch(/^0 cluster default has stopped.*cluster up/);
  expect(await run('kill n1')).toMatch(/^254 .*has stopped, and still has its data/);
  expect(await run('up --protocol raft --nodes 3')).toMatch(/^254 .*--nodes differs/);
  await expectResumed(basePort);
  await interrupt('SIGTERM');
  await expectSavedKey(await run('down'), 1);
  expect(await run('status')).toMatch(/no cluster is running/);
});

test('a resumption that fails keeps the data, and one of two simultaneous ones wins (nightly)', async () => {
  const basePort = await startWithKey('--nodes 1');
  await interrupt('SIGKILL');
  const intruder = (await tryListen(basePort + 1))!;
  expect(await run('up').finally(() => intruder.close())).toMatch(/^254 .*is in use/s);
  const outputs = await Promise.all([run('up'), run('up')]);
  expect(outputs.toSorted()).toEqual([
    expect.stringMatching(/^0 .*has resumed/s),
    expect.stringMatching(/^254 .*already running/s),
  ]);
  expect(await send(basePort + 1, 'GET k')).toBe('v');
});

test('a record that cannot be written fails the resumption with its cause (nightly)', async () => {
  const basePort = await startWithKey('--nodes 1');
  await interrupt('SIGTERM');
  const obstacle = join(state.root, '.stopped/default/cluster.json.new');
  mkdirSync(obstacle);
  expect(await run('up')).toMatch(/^254 .*cluster\.json cannot be written/s);
  rmSync(obstacle, { recursive: true });
  await expectResumed(basePort);
});

test('down --all reports the saved data although another cluster fails (nightly)', async () => {
  await startWithKey('--nodes 1');
  const damaged = join(state.root, '.stopped/damaged');
  mkdirSync(damaged, { recursive: true });
  writeFileSync(join(damaged, 'cluster.json'), '');
  const output = await run('down --all').finally(() => rmSync(damaged, { recursive: true }));
  expect(output).toMatch(/^254 .*cannot be read/s);
  await expectSavedKey(output, 1);
});

test('a cluster stays up for repairs if a node fails to resume (nightly)', async () => {
  const basePort = await startWithKey('--nodes 3');
  await interrupt('reboot');
  writeFileSync(join(state.root, 'default/data/n3/incarnation'), 'damaged');
  expect(await run('up')).toMatch(/^254 .*n3 has exited.*keeps running/s);
  await eventually(async () => (await send(basePort + 1, 'GET k')) === 'v');
});

test.each(['hermes', 'raft'])(
  'up resumes the current members of %s (nightly)',
  { timeout: 180_000 },
  async (protocol) => {
    const basePort = await startWithKey(`--protocol ${protocol}`);
    for (const change of ['replace n2', 'join', 'leave n5', 'join', 'leave n3'])
      expect(await run(change)).toMatch(/^0 /);
    const listMembers = async (): Promise<unknown[]> =>
      (await listClusters())[0]!.nodes.map(({ name, port, state }) => [name, port, state]);
    const before = await listMembers();
    await interrupt('reboot');
    await expectResumed(basePort);
    expect(await listMembers()).toEqual(before);
    expect(await run('join --node n5')).toMatch(/^0 /);
    expect(await run('join')).toMatch(/^0 .*n7/s);
  },
);

test('reset moves the data aside, and the new cluster is the one that resumes (nightly)', async () => {
  const basePort = await startWithKey('--nodes 3');
  const output = await run('reset --yes');
  expect(await send(basePort + 1, 'GET k')).toBe('nil');
  expect((await listClusters())[0]!.faults).toEqual([]);
  await send(basePort + 1, 'SET k v');
  await interrupt('reboot');
  await expectSavedKey(output, 2);
  await expectResumed(basePort);
});

test('the data of a crashed cluster without a record is moved aside (nightly)', async () => {
  await startWithKey('--nodes 1');
  rmSync(join(state.root, 'default/cluster.json'));
  await interrupt('SIGKILL');
  await expectSavedKey(await run('status'), 1);
});

test.skipIf(!findTool('redis-server'))(
  'a third-party system resumes, and down saves its data',
  async () => {
    const basePort = await startWithKey('--target redis --nodes 1');
    await interrupt('reboot');
    expect(await run(`up --base-port ${basePort + 20}`)).toMatch(/^254 .*--base-port differs/);
    await expectResumed(basePort);
    expectRedisKey(await run('down'));
  },
);

test
  .skipIf(process.getuid?.() !== 0 || (await netnsSkipReason()) !== undefined)
  .each(['process', 'netns'])(
  'a cluster in the runtime %s rejects another user',
  async (runtime) => {
    const basePort = await startWithKey(`--runtime ${runtime} --nodes 1`);
    expect(getAsOtherUser(basePort + 1)).toMatch(/^-DENIED only the user who started/);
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

// The FUSE mounts are made in the cluster's own namespaces.
test.skipIf((await netnsSkipReason()) !== undefined)(
  'down saves the data of a kept run from its FUSE mounts (nightly)',
  async () => {
    const flags = '--nodes 1 --nemesis power --time-limit 2 --keep --no-report --store'.split(' ');
    await start(['fuzz', ...flags, join(state.root, '.runs')], {}, 'bin/run.js').ended;
    const { name, nodes } = (await listClusters())[0]!;
    await eventually(async () => (await send(nodes[0]!.port, 'SET k v')) === 'OK');
    await expectSavedKey(await run(`down --name ${name}`), 1);
  },
);
