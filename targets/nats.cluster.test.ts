/** Tests `peek` against three servers with the target's own configuration. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { freePorts, LOOPBACK } from '../src/cluster/ports.ts';
import { findProgram } from '../src/cluster/target/find-program.ts';
import type { NodeInfo } from '../src/cluster/target/node-info.ts';
import { testDirectory } from '../src/history/directory.case.ts';
import nats from './nats.ts';

const server = findProgram({ program: 'nats-server', package: 'nats-server' });
const dir = testDirectory();
const NAMES = ['n1', 'n2', 'n3'];
const WAIT = { timeout: 40_000, interval: 100 };

async function createNodes(): Promise<NodeInfo[]> {
  const ports = await freePorts(LOOPBACK, 2 * NAMES.length);
  const places = NAMES.map((name, i) => ({
    name,
    host: LOOPBACK,
    ports: { client: ports[2 * i], route: ports[2 * i + 1] },
  }));
  return places.map(({ name, host, ports: { client } }) => {
    const node = { name, host, port: client, dataDir: join(dir, name), places, run: 'test' };
    return node as unknown as NodeInfo;
  });
}

function startServer(node: NodeInfo): ChildProcess {
  const { args, files = {} } = nats.program!(node, { bootstrap: true, initialMembers: NAMES });
  mkdirSync(node.dataDir);
  for (const [name, text] of Object.entries(files)) writeFileSync(join(node.dataDir, name), text);
  const child = spawn(server as string, args, { cwd: node.dataDir, stdio: 'ignore' });
  const exited = once(child, 'exit');
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await exited;
  });
  return child;
}

test.runIf(server)('peek reads the replica of its own server', { timeout: 120_000 }, async () => {
  const nodes = await createNodes();
  const children = nodes.map(startServer);
  const signal = AbortSignal.timeout(110_000);
  for (const node of nodes) await vi.waitFor(() => nats.ready(node, signal), WAIT);
  await nats.setup?.(nodes, signal);
  const client = await nats.connect(nodes[0]!, signal);
  await client.invoke({ f: 'write', key: 1, value: 7 }, signal);
  await client.close();
  for (const node of nodes)
    await vi.waitFor(async () => {
      expect(await nats.peek?.(node, 1, signal)).toEqual({ value: 7, ts: 'sequence 1' });
    }, WAIT);
  // Two of three requests would time out if the server passed them on.
  for (const child of children.slice(1)) child.kill('SIGSTOP');
  for (let i = 0; i < 20; i++)
    expect(await nats.peek?.(nodes[0]!, 1, signal)).toEqual({ value: 7, ts: 'sequence 1' });
  expect(await nats.peek?.(nodes[0]!, 2, signal)).toEqual({ value: null, ts: null });
});
