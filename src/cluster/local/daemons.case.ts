/** Checks that faults and the cleanup reach a server that has left its node's process tree and dropped its environment. */
import { randomUUID } from 'node:crypto';
import { expect, onTestFinished } from 'vitest';
import { freshName, inject, undo } from '../docker/lab.case.ts';
import { createTarget, memberScript, request } from '../driver.case.ts';
import { findProcesses } from '../lab.case.ts';
import type { Runtime } from '../runtime.ts';
import { withSupervisor } from '../supervisor/with-supervisor.ts';
import { findSupervisor } from '../supervisor/supervisor-client.ts';
import type { Target } from '../target.ts';
import { findNode } from '../find-node.ts';
import { sendSignal } from './node-process.ts';

const POLL = { timeout: 60_000, interval: 50 };

/** `prefix` is the command that starts each server. */
export async function expectDaemonsReached(runtime: Runtime, prefix = ''): Promise<void> {
  const token = randomUUID();
  onTestFinished(() => findProcesses(token).forEach((pid) => sendSignal(pid, 'SIGKILL')));
  const target: Target = {
    ...createTarget(process.execPath),
    program: ({ listen }) => ({
      command: 'sh',
      args: [
        '-c',
        `(setsid ${prefix} env -i "$0" -e "$1" ${token} &); exec sleep 600`,
        process.execPath,
        memberScript(listen.host, listen.port),
      ],
    }),
  };
  const name = freshName();
  const options = { name, nodes: ['n1', 'n2'], links: 'direct' } as const;
  const system = await runtime.open(target, options, () => {}, new AbortController().signal);
  onTestFinished(async () => {
    await system.stop();
  });
  const ask = (node: string, ms?: number): Promise<string> =>
    request(findNode(system.infos ?? [], node), 'hello', ms).catch(({ message }: Error) => message);
  const first = await ask('n1');
  const other = await ask('n2');

  await inject(system, { id: 1, kind: 'pause', nodes: ['n1'] });
  expect([await ask('n1', 300), await ask('n2')]).toEqual([expect.stringMatching(/time/), other]);
  await undo(system, 1);
  expect(await ask('n1')).toBe(first);

  await inject(system, { id: 2, kind: 'kill', nodes: ['n1'] });
  await expect.poll(() => ask('n1'), POLL).toContain('ECONNREFUSED');
  const healed = undo(system, 2);
  // No connection is accepted before the restarted server listens.
  let response: string;
  do response = await ask('n1');
  while (response.includes('ECONNREFUSED'));
  await healed;
  expect(response).toMatch(/^0\.\d+$/);
  expect(response).not.toBe(first);
  expect(await ask('n2')).toBe(other);

  await inject(system, { id: 3, kind: 'pause', nodes: ['n1'] });
  process.kill(await withSupervisor(name, async (_, { pid }) => pid), 'SIGKILL');
  await expect.poll(() => findProcesses(token), POLL).toEqual([]);
  // The search removes the directory of a cluster whose supervisor has exited.
  await findSupervisor(name);
}
