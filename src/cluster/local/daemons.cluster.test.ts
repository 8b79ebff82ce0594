import type { Server } from 'node:net';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { freshName, inject, undo } from '../docker/lab.case.ts';
import { createTarget, request } from '../driver.case.ts';
import { findProcesses, netnsSkipReason, usePrivateStateDirectory } from '../lab.case.ts';
import { findNode } from '../find-node.ts';
import { releasePorts, tryListen } from '../ports.ts';
import { withSupervisor } from '../supervisor/with-supervisor.ts';
import { expectDaemonsReached } from './daemons.case.ts';
import { netnsRuntime, processRuntime } from './local-runtime.ts';

const state = usePrivateStateDirectory();
afterAll(() => state.remove());
const hasNetns = (await netnsSkipReason()) === undefined;

test.runIf(process.platform === 'linux')('process: reaches a daemon by its marker', () =>
  expectDaemonsReached(processRuntime),
);

test.runIf(hasNetns)('netns: reaches a daemon that has lost its marker', () =>
  expectDaemonsReached(netnsRuntime, 'prlimit --locks=unlimited:'),
);

test.runIf(hasNetns)("netns: a kill spares a tool that runs in the node's namespace", async () => {
  const options = { name: freshName(), nodes: ['n1'], links: 'direct' } as const;
  const { signal } = new AbortController();
  const system = await netnsRuntime.open(createTarget(process.execPath), options, () => {}, signal);
  onTestFinished(async () => {
    await system.stop();
  });
  const flag = `${state.root}/killed`;
  const script = `until [ -e ${flag} ]; do sleep 0.05; done; echo spared`;
  const output = system.exec?.('n1', ['sh', '-c', script]);
  await expect.poll(() => findProcesses(`sh\0-c\0${script}`), { timeout: 20_000 }).not.toEqual([]);
  await inject(system, { id: 1, kind: 'kill', nodes: ['n1'] });
  await system.exec?.('n1', ['touch', flag]);
  expect(await output).toBe('spared\n');
});

test.runIf(hasNetns)('netns: a port that another process takes stops only its node', async () => {
  const options = { name: freshName(), nodes: ['n1'], links: 'direct' } as const;
  const { signal } = new AbortController();
  const system = await netnsRuntime.open(createTarget(process.execPath), options, () => {}, signal);
  onTestFinished(async () => {
    await system.stop();
  });
  const node = findNode(system.infos ?? [], 'n1');
  const event = new Promise((resolve) => system.onEvent(resolve));
  await inject(system, { id: 1, kind: 'kill', nodes: ['n1'], healing: { awaitsRestart: false } });
  const other = (await tryListen(node.port)) as Server;
  // The run polls a restarted node, and an open connection would keep this server from closing.
  other.on('connection', (socket) => socket.destroy());
  await undo(system, 1);
  expect(await event).toMatchObject({ type: 'exit', log: [expect.stringContaining('EADDRINUSE')] });
  await releasePorts([other]);
  await withSupervisor(options.name, (client) => client.call('restart', { node: 'n1' }));
  await expect.poll(() => request(node, 'hello'), { timeout: 20_000 }).toMatch(/^0\.\d+$/);
});
