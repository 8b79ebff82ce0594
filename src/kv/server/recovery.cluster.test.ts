/** Kills a real replica between a write and its sync, and cuts its power after it has recovered. */
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { processRuntime } from '../../cluster/local/local-runtime.ts';
import { probeLocalMachine } from '../../cluster/local/machine-support.ts';
import { healNodeFaults, injectFault, manualFault } from '../../cluster/supervisor/faults.ts';
import {
  findSupervisor,
  type SupervisorClient,
} from '../../cluster/supervisor/supervisor-client.ts';
import type { NodeInfo } from '../../cluster/target/node-info.ts';
import { testDirectory } from '../../history/directory.case.ts';
import { replicaTarget } from '../target/replica.ts';
import { Connection, eventually } from './replicas.case.ts';

const dir = testDirectory();
const { mount } = await probeLocalMachine();
const skipped = mount === true ? '' : ` (skipped: ${mount})`;

beforeAll(() => void vi.stubEnv('HERMES_STATE', join(dir, 'state')));
afterAll(() => void vi.unstubAllEnvs());

/** Returns what a client reads after the power loss, given that it has read 1 before. */
async function readAfterPowerLoss(supervisor: SupervisorClient, key: string): Promise<string> {
  const { nodes } = await supervisor.call('describe', {});
  const { port } = nodes[0] as NodeInfo;
  const restart = async (kind: 'kill' | 'power', shape = ''): Promise<string> => {
    await injectFault(supervisor, manualFault({ kind, shape, nodes: ['n1'] }));
    await healNodeFaults(supervisor, kind, 'n1');
    let value = '';
    await eventually(async () => {
      await using client = await Connection.open(port);
      return !(value = await client.command(`GET ${key}`)).startsWith('-');
    });
    return value;
  };
  // The kill may also come before the write, in which case the attempt is repeated.
  await eventually(async () => {
    await using admin = await Connection.open(port);
    await using client = await Connection.open(port);
    await admin.command('HERMES FAULT DISK SLOW 30000');
    client.command(`SET ${key} 1`).catch(() => {});
    await admin.command('PING');
    return (await restart('kill')) === '1';
  });
  return restart('power', 'all');
}

describe.runIf(mount === true)(`on FUSE${skipped}`, () => {
  test.each([
    { protocol: 'solo', bugs: [], expected: '1' },
    { protocol: 'abd', bugs: [], expected: '1' },
    { protocol: 'abd', bugs: ['unsynced-log'], expected: 'nil' },
  ])('$protocol with the bugs $bugs then reads $expected', async ({ expected, ...options }) => {
    const name = `${options.protocol}-${options.bugs.length}`;
    const system = await processRuntime.open(
      replicaTarget(options),
      { name, nodes: ['n1'], links: 'direct', disks: 'mounted' },
      () => {},
      AbortSignal.timeout(60_000),
    );
    const supervisor = (await findSupervisor(name)) as SupervisorClient;
    try {
      let value = await readAfterPowerLoss(supervisor, 'k');
      // The file system may write the data back by itself, so the bug can take several attempts to appear.
      for (let i = 0; i < 4 && expected === 'nil' && value !== expected; i++)
        value = await readAfterPowerLoss(supervisor, `k${i}`);
      expect(value).toBe(expected);
    } finally {
      supervisor.close();
      await system.stop();
    }
  });
});
