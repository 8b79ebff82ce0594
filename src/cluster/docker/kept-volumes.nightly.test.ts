/** The data of `hermes cluster up` in containers outlives the supervisor, and only its owner can reach it. */
import { networkInterfaces } from 'node:os';
import { afterAll, afterEach, describe, expect, test } from 'vitest';
import { stopAllClusters } from '../../cli/cluster/down.ts';
import {
  expectRedisKey,
  expectResumed,
  expectSavedKey,
  getAsOtherUser,
  interrupt,
  run,
  send,
  startWithKey,
} from '../../cli/cluster/saved-data.case.ts';
import { eventually } from '../../kv/server/replicas.case.ts';
import { dockerSkipReason, listEngineResources, usePrivateStateDirectory } from '../lab.case.ts';
import { findTool } from '../netns/tool.ts';
import { listClusters } from '../supervisor/supervisor-client.ts';
import { probeDocker } from './probe.ts';

const state = usePrivateStateDirectory();
const problem = await dockerSkipReason();
afterEach(async () => {
  await stopAllClusters();
  expect(await listEngineResources(state.root)).toEqual([]);
}, 120_000);
afterAll(() => state.remove());

describe.skipIf(problem !== undefined)('a cluster in containers', { timeout: 300_000 }, () => {
  test('resumes after its supervisor has been terminated, and rejects other users', async () => {
    const basePort = await startWithKey('--runtime docker --nodes 1');
    await interrupt('SIGTERM');
    await expectResumed(basePort);
    const subnet = (await listClusters())[0]!.nodes[0]!.listen.host.replace(/\d+$/, '');
    const addresses = Object.values(networkInterfaces()).flat();
    expect(addresses.filter((each) => each?.address.startsWith(subnet))).toEqual([]);
    if (process.getuid?.() === 0) expect(getAsOtherUser(basePort + 1)).toMatch(/^-DENIED/);
  });

  test('survives its watchdog and a reboot, and down then saves its data', async () => {
    const basePort = await startWithKey('--runtime docker --nodes 2');
    for (const how of ['SIGKILL', 'reboot'] as const) {
      await interrupt(how);
      await expectResumed(basePort);
    }
    await interrupt('reboot');
    expect((await probeDocker()).dead.filter(({ dir }) => dir.startsWith(state.root))).toEqual([]);
    await expectSavedKey(await run('down'), 2);
  });

  test('shares no volume with a stopped one of the same name', async () => {
    const basePort = await startWithKey('--runtime docker --nodes 1');
    await interrupt('SIGTERM');
    const other = usePrivateStateDirectory();
    try {
      expect(await run('up --runtime docker --nodes 1')).toMatch(/^0 /);
      expect(await send((await listClusters())[0]!.nodes[0]!.port, 'GET k')).toBe('nil');
      expect(await run('down')).toMatch(/^0 /);
      expect(await run('down')).toMatch(/^254 .*no cluster named/);
    } finally {
      other.remove();
      process.env['HERMES_STATE'] = state.root;
    }
    await expectResumed(basePort);
    const output = await run('reset --yes');
    await eventually(async () => (await send(basePort + 1, 'GET k')) === 'nil');
    await expectSavedKey(output, 1);
  });

  test('leaves no volume if its first start fails', async () => {
    expect(await run('up --runtime docker --nodes 1 --memory 8m')).toMatch(/^254 .*n1/s);
    expect(await listEngineResources(state.root)).toEqual([]);
  });

  test.skipIf(!findTool('redis-server'))('resumes a third-party system', async () => {
    const basePort = await startWithKey('--runtime docker --target redis --nodes 2');
    const { host } = (await listClusters())[0]!.nodes[0]!.listen;
    await interrupt('reboot');
    await expectResumed(basePort);
    expect((await listClusters())[0]!.nodes[0]!.listen.host).toBe(host);
    expectRedisKey(await run('down'));
  });
});
