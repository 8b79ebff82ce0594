/** Runs the conformance suite against PostgreSQL, MariaDB and MongoDB, and tests what is specific to each. */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test, vi } from 'vitest';
import { findProgram } from '../../src/cluster/target/find-program.ts';
import { LoginError } from '../../src/cluster/target/login-error.ts';
import type { UrlFlags } from '../../src/cluster/target/target-spec.ts';
import type { Endpoint } from '../../src/cluster/target/node-info.ts';
import type { NeededProgram } from '../../src/cluster/target/program.ts';
import type { Target } from '../../src/cluster/target.ts';
import mariadb from '../mariadb.ts';
import mongodb from '../mongodb.ts';
import { type Document, MongoClient, type MongoLogin } from '../mongodb/mongodb-client.ts';
import { MysqlClient } from '../mysql/client.ts';
import postgres from '../postgres.ts';
import { PostgresClient } from '../postgres/client.ts';
import { withConnection } from '../shared/message-client.ts';
import { runNamespace } from '../shared/run-namespace.ts';
import { loadUrl, PASSWORD, type ServerContext, testUrlClient } from './url-client.case.ts';

const { signal } = new AbortController();
const STARTUP = { timeout: 30_000, interval: 50 };
/** The build is tested because it bundles the drivers. */
const script = 'bin/run.js';

function findServer({ needs = [] }: Target, index = 0): string {
  return findProgram(needs[index] as NeededProgram) ?? '';
}

function endpoint({ ports: [port] }: ServerContext): Endpoint {
  return { name: 'n1', host: '127.0.0.1', port };
}

/** Returns the message and the hint of the `LoginError` that `ready` or `setup` throws. */
async function rejection(flags: UrlFlags): Promise<string> {
  const { target, nodes } = await loadUrl(flags);
  const error = await target
    .ready(nodes[0], signal)
    .then(() => target.setup?.(nodes, signal))
    .catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(LoginError);
  return `${(error as LoginError).message} ${(error as LoginError).hint}`;
}

describe.runIf(findServer(postgres))('postgres', () => {
  let context: ServerContext;
  const address = (user: string, rest: string): string =>
    `postgres://${user}@127.0.0.1:${context.ports[0]}/${rest}`;
  const query = (statement: string, database = 'postgres'): Promise<unknown> => {
    const login = { user: 'admin', password: PASSWORD, database };
    return withConnection(PostgresClient.open(endpoint(context), signal, login), signal, (client) =>
      client.query(statement),
    );
  };

  testUrlClient({
    script,
    rejection: /password authentication failed for user "app"/,
    commitRequest: /COMMIT/,
    async start(given) {
      context = given;
      const { dir, cert, key, ca, ports } = context;
      const initdb = join(dirname(findServer(postgres)), 'initdb');
      writeFileSync(join(dir, 'password'), PASSWORD);
      context.run(initdb, ...'-D data -U admin -A scram-sha-256 --pwfile password -N'.split(' '));
      const hba = join(dir, 'data/pg_hba.conf');
      writeFileSync(hba, `hostssl all server all cert\n${readFileSync(hba, 'utf8')}`);
      appendFileSync(
        join(dir, 'data/postgresql.conf'),
        `port=${ports[0]}\nlisten_addresses='127.0.0.1'\nunix_socket_directories=''\nfsync=off\n` +
          `ssl=on\nssl_cert_file='${cert}'\nssl_key_file='${key}'\nssl_ca_file='${ca}'\n`,
      );
      context.spawn(findServer(postgres), '-D', 'data');
      await vi.waitFor(() => query('SELECT 1'), STARTUP);
      for (const user of ['app', 'guest', 'server'])
        await query(`CREATE USER ${user} PASSWORD '${PASSWORD}'`);
      await query('CREATE DATABASE shop OWNER app');
      await query('REVOKE CREATE ON SCHEMA public FROM PUBLIC', 'shop');
      await query('GRANT CREATE ON SCHEMA public TO app', 'shop');
      return {
        ports: { tls: ports[0], plain: ports[0] },
        url: ({ port, password, tls }) =>
          `postgres://app:${password}@127.0.0.1:${port}/shop${tls ? '' : '?sslmode=disable'}`,
        contents: () => query('SELECT tablename FROM pg_tables ORDER BY 1', 'shop'),
      };
    },
  });

  test.each([
    ['app', 'shop', /requires a password.*PGPASSWORD/],
    [`app:${PASSWORD}`, 'nothing', /"nothing" does not exist.*PGDATABASE/],
    [`guest:${PASSWORD}`, 'shop', /permission denied.*Grant/],
    ['server', 'shop', /client certificate.*--cert/],
  ])('explains a rejected login (%#)', async (user, database, expected) => {
    expect(await rejection({ address: address(user, database) })).toMatch(expected);
  });

  test('writes no row to a table that a publication includes', async () => {
    await query('CREATE PUBLICATION everything FOR ALL TABLES', 'shop');
    const { target, nodes } = await loadUrl({ address: address(`app:${PASSWORD}`, 'shop') });
    await expect(target.setup?.(nodes, signal)).rejects.toThrow('publication everything');
    const table = runNamespace(nodes[0]);
    expect(await query(`SELECT * FROM ${table}`, 'shop')).toMatchObject({ rows: [] });
    await target.teardown?.(nodes, signal);
    await query('DROP PUBLICATION everything', 'shop');
  });

  test("marks reads for Pgpool-II's primary, except in replica mode", async () => {
    const { target: base, nodes } = await loadUrl({ address: address(`app:${PASSWORD}`, 'shop') });
    const table = runNamespace(nodes[0]);
    // The view returns the length of the comment before the statement that reads it.
    const val = "(strpos(current_query(), 'SELECT') - 1)::text AS val";
    await query(`CREATE VIEW ${table} AS SELECT '${nodes[0].run}:1' AS id, ${val}`, 'shop');
    await query(`GRANT SELECT ON ${table} TO app`, 'shop');
    const readIn = async (mode: string): Promise<unknown> => {
      const client = await (base.inMode?.(mode) ?? base).connect(nodes[0], signal);
      return client
        .invoke({ f: 'read', key: 1, value: null }, signal)
        .finally(() => client.close());
    };
    expect(await readIn('read-committed')).toBe('/*NO LOAD BALANCE*/ '.length);
    expect(await readIn('replica')).toBe(0);
    await query(`DROP VIEW ${table}`, 'shop');
  });

  test('logs in with a client certificate', async () => {
    const { ca, cert, key } = context;
    const { target, nodes } = await loadUrl({ address: address('server', 'shop'), ca, cert, key });
    await expect(target.ready(nodes[0], signal)).resolves.toBeUndefined();
  });
});

describe.runIf(findServer(mariadb))('mysql', () => {
  let context: ServerContext;
  const address = (user: string, database: string): string =>
    `mysql://${user}@127.0.0.1:${context.ports[0]}/${database}`;
  const query = (statement: string, port = context.ports[0]): Promise<unknown> =>
    withConnection(MysqlClient.open({ ...endpoint(context), port }, signal), signal, (client) =>
      client.query(statement),
    );

  testUrlClient({
    script,
    rejection: /Access denied for user 'app'/,
    commitRequest: /COMMIT/,
    async start(given) {
      context = given;
      const { dir, cert, key, ports } = context;
      const common = ['--no-defaults', `--datadir=${dir}/db`];
      const install = '--skip-test-db --debug-no-sync --auth-root-authentication-method=normal';
      context.run(findServer(mariadb, 1), ...common, ...install.split(' '));
      context.run('cp', '-r', 'db', 'replica');
      context.spawn(
        findServer(mariadb),
        ...common,
        `--port=${ports[0]}`,
        '--bind-address=127.0.0.1',
        `--socket=${dir}/s`,
        `--ssl-cert=${cert}`,
        `--ssl-key=${key}`,
        '--innodb-flush-log-at-trx-commit=0',
        '--log-bin',
      );
      await vi.waitFor(() => query('CREATE DATABASE shop'), STARTUP);
      await query(
        `GRANT CREATE, DROP, SELECT, INSERT, UPDATE ON shop.* TO app IDENTIFIED BY '${PASSWORD}'`,
      );
      await query(`GRANT CREATE, SELECT ON shop.* TO guest IDENTIFIED BY '${PASSWORD}'`);
      return {
        ports: { tls: ports[0], plain: ports[0] },
        url: ({ port, password, tls }) =>
          `mysql://app:${password}@127.0.0.1:${port}/shop${tls ? '' : '?ssl-mode=disabled'}`,
        contents: () => query('SHOW TABLES FROM shop'),
      };
    },
  });

  test.each([
    ['app', 'shop', /using password: NO.*MYSQL_PWD/],
    ['root', 'nothing', /Unknown database 'nothing'.*existing database/],
    [`guest:${PASSWORD}`, 'shop', /DROP command denied.*Grant/],
  ])('explains a rejected login (%#)', async (user, database, expected) => {
    expect(await rejection({ address: address(user, database) })).toMatch(expected);
  });

  test('never writes to a replica, although it is writable', async () => {
    const { dir, ports } = context;
    const [source, replica] = ports;
    const settings = [`--datadir=${dir}/replica`, `--port=${replica}`, `--socket=${dir}/r`];
    context.spawn(
      findServer(mariadb),
      '--no-defaults',
      ...settings,
      '--bind-address=127.0.0.1',
      '--server-id=2',
    );
    const channel = `MASTER_HOST='127.0.0.1', MASTER_PORT=${source}, MASTER_USER='root'`;
    await vi.waitFor(() => query(`CHANGE MASTER TO ${channel}`, replica), STARTUP);
    await query('START SLAVE', replica);
    const load = (user: string) =>
      loadUrl({ address: `mysql://${user}@127.0.0.1:${replica},127.0.0.1:${source}/shop` });
    const writeAs = async (user: string): Promise<unknown> => {
      const { target, nodes } = await load(user);
      await vi.waitFor(() => target.ready(nodes[0], signal), STARTUP);
      await target.setup?.(nodes, signal);
      const client = await target.connect(nodes[0], signal);
      await client.invoke({ f: 'write', key: 1, value: 7 }, signal);
      await client.close();
      const written = await query(`SELECT val FROM shop.${runNamespace(nodes[0])} WHERE val = '7'`);
      await target.teardown?.(nodes, signal);
      return written;
    };
    for (const user of ['root', `app:${PASSWORD}`])
      expect(await writeAs(user)).toMatchObject({ rows: [['7']] });
    // Without privileges, a replica whose applier has stopped looks like any other server.
    await query('STOP SLAVE', replica);
    expect(await writeAs('root')).toMatchObject({ rows: [['7']] });
    await expect(writeAs(`app:${PASSWORD}`)).rejects.toThrow('n1 and n2 accept writes');
    // An operator promotes the replica without removing its channel.
    await query('RESET SLAVE', replica);
    const { target, nodes } = await loadUrl({
      address: `mysql://root@127.0.0.1:${ports[2]},127.0.0.1:${replica}/shop`,
    });
    await (await target.connect(nodes[0], signal)).close();
    expect(await target.leader?.(nodes)).toBe('n2');
  });

  test('disconnects from a server that turns read-only, and waits for a writable one', async () => {
    const { target, nodes } = await loadUrl({ address: address(`app:${PASSWORD}`, 'shop') });
    await target.setup?.(nodes, signal);
    const client = await target.connect(nodes[0], signal);
    const insert = { f: 'cas', key: 2, value: [null, 1] };
    await client.invoke(insert, signal);
    await expect(client.invoke(insert, signal)).rejects.toThrow('mismatch');
    await query('SET GLOBAL read_only = ON');
    await expect(client.invoke(insert, signal)).rejects.toMatchObject({
      message: expect.stringContaining('read-only'),
      unavailable: true,
    });
    await client.closed;
    await expect(target.connect(nodes[0], signal)).rejects.toThrow('n1 is read-only');
    const teardown = target.teardown?.(nodes, signal);
    await query('SET GLOBAL read_only = OFF');
    await teardown;
    expect(await query('SHOW TABLES FROM shop')).toMatchObject({ rows: [] });
  });
});

describe.runIf(findServer(mongodb))('mongodb', () => {
  let context: ServerContext;
  const run = (command: Document, database: string, login?: MongoLogin): Promise<Document> =>
    withConnection(
      MongoClient.open(endpoint(context), signal, undefined, login),
      signal,
      (client) => client.runCommand(command, database),
    );

  testUrlClient({
    script,
    rejection: /Authentication failed/,
    commitRequest: /findAndModify/,
    async start(given) {
      context = given;
      const { dir, cert, key, ca, ports } = context;
      context.run('sh', '-c', `umask 077; cat ${cert} ${key} >both.pem; echo sharedkey >keyfile`);
      context.spawn(
        findServer(mongodb),
        '--replSet=rs',
        '--keyFile=keyfile',
        `--dbpath=${dir}`,
        `--port=${ports[0]}`,
        '--nounixsocket',
        '--tlsMode=allowTLS',
        '--tlsCertificateKeyFile=both.pem',
        `--tlsCAFile=${ca}`,
        '--tlsAllowConnectionsWithoutCertificates',
      );
      await vi.waitFor(() => run({ replSetInitiate: {} }, 'admin'), STARTUP);
      const admin = { user: 'admin', password: PASSWORD };
      const createAdmin = { createUser: 'admin', pwd: PASSWORD, roles: ['root'] };
      await vi.waitFor(() => run(createAdmin, 'admin'), STARTUP);
      await run({ createUser: 'app', pwd: PASSWORD, roles: ['readWrite'] }, 'shop', admin);
      return {
        ports: { tls: ports[0], plain: ports[0] },
        url: ({ port, password }) =>
          `mongodb://app:${password}@127.0.0.1:${port}/shop?replicaSet=rs`,
        contents: async () => (await run({ listCollections: 1 }, 'shop', admin))['cursor'],
      };
    },
  });

  test.each([
    ['', 'shop', /requires authentication.*readWrite/],
    [`app:${PASSWORD}@`, 'other?authSource=shop', /not authorized on other.*readWrite/],
    [`app:${PASSWORD}@`, 'shop?replicaSet=other', /replica set rs, not other/],
  ])('explains a rejected login (%#)', async (user, rest, expected) => {
    const address = `mongodb://${user}127.0.0.1:${context.ports[0]}/${rest}`;
    expect(await rejection({ address })).toMatch(expected);
  });
});
