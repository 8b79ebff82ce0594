/** Checks who can log in to a cluster that `cluster up` has started, and what `fuzz --cluster` leaves in it. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { selectVariants } from '../src/base/cases.case.ts';
import { start } from '../src/cli/start.case.ts';
import { usePrivateStateDirectory } from '../src/cluster/lab.case.ts';
import { withSupervisor } from '../src/cluster/supervisor/with-supervisor.ts';
import type { NodeInfo } from '../src/cluster/target/node-info.ts';
import { RespClient } from '../src/cluster/target/resp-client.ts';
import { testDirectory } from '../src/history/directory.case.ts';
import { listTargets } from '../src/runner/setup/target-list.ts';
import { MysqlClient } from '../targets/mysql/client.ts';
import * as nats from '../targets/nats/connection.ts';
import { PostgresClient } from '../targets/postgres/client.ts';
import { flattenReply } from '../targets/redis/operations.ts';
import { withConnection } from '../targets/shared/message-client.ts';

const dir = testDirectory();
const state = usePrivateStateDirectory();
afterAll(() => state.remove());
const { signal } = new AbortController();
const installed = (await listTargets()).flatMap(({ name, path }) => (path === null ? [] : name));

async function hermes(command: string): Promise<string> {
  const { code, stdout, stderr } = await start(command.split(' ')).ended;
  expect(code, stdout + stderr).toBe(0);
  return stdout;
}

async function up(flags: string): Promise<NodeInfo> {
  await hermes(`cluster up --nodes 1 ${flags}`);
  onTestFinished(async () => {
    await hermes('cluster down');
  });
  return withSupervisor('default', async (_, { nodes }) => nodes[0] as NodeInfo);
}

const FUZZ = `fuzz --cluster default --nemesis none --ops 200 --store ${dir}`;

test('a run removes its keys from the built-in store, and no others', async () => {
  const client = await RespClient.open(await up('--runtime process'), signal);
  await client.request(['SET', 'mine', '1']);
  await hermes(FUZZ);
  expect(flattenReply(await client.request(['SCAN', '0', 'COUNT', '1000']))).toEqual(['0', 'mine']);
  client.close();
});

test('a default run never kills the only copy of data in memory (nightly)', async () => {
  const node = await up('--runtime process --option durable=false');
  const before = await RespClient.open(node, signal);
  await before.request(['SET', 'mine', '1']);
  before.close();
  await hermes(`fuzz --cluster default --ops 500 --seed 1 --store ${dir}`);
  const after = await RespClient.open(node, signal);
  expect(flattenReply(await after.request(['MGET', 'mine']))).toEqual(['1']);
  after.close();
});

test.runIf(installed.includes('nats'))('a run purges its subjects in NATS (nightly)', async () => {
  const node = await up('--target nats');
  for (const _ of [1, 2]) await hermes(FUZZ);
  const info = await nats.withConnection(node, {}, signal, (connection) =>
    nats.requestJson(connection, '$JS.API.STREAM.INFO.KV_hermes', undefined),
  );
  expect(info).toMatchObject({ state: { messages: 0 } });
});

const DATABASES = [
  ['postgres', PostgresClient, 'PGPASSWORD'],
  ['mariadb', MysqlClient, 'MYSQL_PWD'],
  ['galera', MysqlClient, 'MYSQL_PWD'],
] as const;

/** This program reports its password on stderr and in a file, and then fails. */
const CLIENT = `#!/bin/sh
echo "logging in with $PGPASSWORD$MYSQL_PWD" | tee ${dir}/received >&2
`;

test.each(selectVariants(DATABASES.filter(([name]) => installed.includes(name))))(
  '%s needs a password that only its clients get',
  async (name, { open }, variable) => {
    const node = await up(`--target ${name}`);
    const password = (await hermes('cluster status --password')).trim();
    const listTables = (login: Partial<NodeInfo>) =>
      withConnection(open({ ...node, ...login }, signal), signal, (client) =>
        client.query(
          "SELECT count(*) FROM information_schema.tables WHERE table_name LIKE 'hermes%'",
        ),
      );
    for (const wrong of [undefined, 'wrong'])
      await expect(listTables({ password: wrong })).rejects.toThrow(/password/);
    expect(await hermes('cluster status --json')).not.toContain(password);
    expect(execFileSync('ps', ['-eww', '-o', 'args'], { encoding: 'utf8' })).not.toContain(
      password,
    );

    const before = await listTables({ password });
    await hermes(FUZZ);
    expect(await listTables({ password })).toEqual(before);

    const address = `fuzz --target ${name} --address ${node.host}:${node.port} --ops 200 --store ${dir}`;
    expect((await start(address.split(' '), { [variable]: password }).ended).code).toBe(0);

    writeFileSync(join(dir, 'client'), CLIENT, { mode: 0o755 });
    const { stderr } = await start(`${FUZZ} --client ${dir}/client`.split(' ')).ended;
    expect(readFileSync(join(dir, 'received'), 'utf8')).toBe(`logging in with ${password}\n`);
    expect(stderr).toContain('logging in with ***');
    expect(readFileSync(join(dir, 'latest/nodes/clients.log'), 'utf8')).not.toContain(password);
  },
  120_000,
);
