/** Tests the client for NATS URLs against accounts with limits. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { start } from '../../src/cli/start.case.ts';
import { freePorts } from '../../src/cluster/ports.ts';
import { findProgram } from '../../src/cluster/target/find-program.ts';
import { untilReady } from '../../src/cluster/until-ready.ts';
import { testDirectory } from '../../src/history/directory.case.ts';
import { FIRST_FRESH_KEY } from '../../src/runner/clients/send.ts';
import { isRejection, JetStreamError, lacksStorage } from '../nats/connection.ts';
import { loadUrl, PASSWORD } from './url-client.case.ts';

const program = findProgram({ program: 'nats-server', package: 'nats-server' });
const dir = testDirectory();
const { signal } = new AbortController();
const ACCOUNTS = {
  limited: { max_file: 4e6, max_bytes_required: true },
  unlimited: { max_bytes_required: true },
  tiny: { max_file: 4e6, max_bytes_required: true, disk_max_stream_bytes: 2000 },
  single: { max_streams: 1 },
};

describe.runIf(program)('nats', () => {
  let server: ChildProcess;
  let port: number;
  const url = (user: string): string => `nats://${user}:${PASSWORD}@127.0.0.1:${port}`;
  const fuzz = (user: string) =>
    start(
      ['fuzz', '--ops', '150', '--rate', 'max', '--address', url(user), '--store', join(dir, user)],
      {
        HERMES_STATE: join(dir, 'state'),
      },
    ).ended;

  beforeAll(async () => {
    [port] = (await freePorts('127.0.0.1', 1)) as [number];
    const accounts = Object.entries(ACCOUNTS).map(([user, jetstream]) => [
      user,
      { jetstream, users: [{ user, password: PASSWORD }] },
    ]);
    const config = {
      listen: `127.0.0.1:${port}`,
      jetstream: { store_dir: dir, max_file_store: 50e6 },
      authorization: { timeout: 30 },
      accounts: Object.fromEntries(accounts) as object,
    };
    writeFileSync(join(dir, 'nats.conf'), JSON.stringify(config, null, 2));
    server = spawn(program as string, ['--config', join(dir, 'nats.conf')], { stdio: 'ignore' });
    const { target, nodes } = await loadUrl({ address: url('limited') });
    await untilReady(target, nodes[0], signal);
  });

  afterAll(async () => {
    server.kill('SIGKILL');
    await once(server, 'exit');
  });

  test.each(['limited', 'unlimited'])(
    'concurrent runs fit into the %s account, which requires max_bytes',
    async (user) => {
      for (const { code, stdout, stderr } of await Promise.all([fuzz(user), fuzz(user)]))
        expect(code, stdout + stderr).toBe(0);
    },
  );

  test('a stream at its limit keeps its messages, and accepts only the final write', async () => {
    const { target, nodes } = await loadUrl({ address: url('tiny') });
    await target.setup?.(nodes, signal);
    const client = await target.connect(nodes[0], signal);
    onTestFinished(() => client.close());
    expect(await target.freeBytes?.(nodes[0], signal)).toBe(2000);
    const fill = async (f: string): Promise<void> => {
      for (let key = 0; key < 200; key++) await client.invoke({ f, key, value: 7 }, signal);
    };
    for (const f of ['write', 'send', 'enqueue']) {
      await expect(fill(f)).rejects.toThrow("hermes' own write limit");
      await client.invoke({ f, key: FIRST_FRESH_KEY, value: 7 }, signal);
    }
    expect(await client.invoke({ f: 'read', key: 0, value: null }, signal)).toBe(7);
    expect(await client.invoke({ f: 'poll', key: 0, value: 0 }, signal)).toEqual([[1, 7]]);
    // An overwrite needs no further space.
    await client.invoke({ f: 'write', key: 0, value: 8 }, signal);
  });

  test("a set-up that the account never allows ends with the server's reason (nightly)", async () => {
    const { code, stderr } = await fuzz('single');
    expect(code).toBe(254);
    expect(stderr).toMatch(/keeps rejecting the set-up: maximum number of\s+streams/);
  });
});

test.each([
  [10_047, 'insufficient storage resources available', true],
  [10_005, 'no suitable peers for placement, insufficient storage', true],
  [10_005, 'no suitable peers for placement, peer offline', false],
])('recognizes whether error %d (%s) reports a lack of storage', (code, description, expected) => {
  const error = new JetStreamError(description, code);
  expect([lacksStorage(error), isRejection(error)]).toEqual([expected, expected]);
});

test('the signal ends a login to a server that never responds', async () => {
  const controller = new AbortController();
  const silent = createServer((socket) => {
    onTestFinished(() => void socket.destroy());
    controller.abort();
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void silent.close());
  await once(silent, 'listening');
  const { port } = silent.address() as AddressInfo;
  const { target, nodes } = await loadUrl({ address: `nats://127.0.0.1:${port}` });
  await expect(target.connect(nodes[0], controller.signal)).rejects.toThrow('connection timed out');
});
