/** Tests the labels of real clients' connections to real servers. Every secret in these tests contains `hunter2`. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, chownSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { createServer as createHttpsServer, get } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { Redis } from 'ioredis';
import { MongoClient } from 'mongodb';
import mysql from 'mysql2/promise';
import pg from 'pg';
import { createClient } from 'redis';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import mongodb from '../../../../targets/mongodb.ts';
import {
  type Certificates,
  generateCertificates,
} from '../../../../targets/url/certificates.case.ts';
import { redact, rememberSecrets } from '../../../base/secrets.ts';
import { freePorts, LOOPBACK as host } from '../../../cluster/ports.ts';
import { findProgram } from '../../../cluster/target/find-program.ts';
import type { NeededProgram } from '../../../cluster/target/program.ts';
import { PROGRAMS, type Server, useServer } from '../../sql/servers.case.ts';
import { isListening } from '../../test-file/processes/readiness.ts';
import { listen, openRelay, type TestRelay } from '../relay/link.case.ts';

const POLL = { timeout: 30_000, interval: 20 };
const PASSWORD = 'hunter2';
/** Each protocol escapes some of its characters. */
const KNOWN_SECRET = String.raw`it's\a"hunter2`;
const REDIS = findProgram({ program: 'redis-server', package: 'redis-server' });
const MONGOD = findProgram(mongodb.needs?.[0] as NeededProgram);

let dir: string;
let certificates: Certificates;

beforeAll(() => {
  dir = mkdtempSync(join(tmpdir(), 'hermes-wire-'));
  certificates = generateCertificates(dir);
  rememberSecrets({ APP_SECRET: KNOWN_SECRET });
});
afterAll(() => rmSync(dir, { recursive: true, force: true }));

/** Returns the function that stops the server. */
async function startServer(
  program: string,
  args: string,
  port: number,
): Promise<() => Promise<void>> {
  const child = spawn(program, args.split(' '), { cwd: dir, stdio: 'ignore' });
  const exit = once(child, 'exit');
  await vi.waitUntil(() => isListening(port, AbortSignal.timeout(1000)), POLL);
  return async () => {
    child.kill('SIGKILL');
    await exit;
  };
}

/** When the test ends, it checks that no secret is in anything that the tracer would record. */
async function openCheckedRelay(port: number): Promise<TestRelay> {
  const relay = await openRelay(port);
  onTestFinished(() => {
    const texts = relay.steps.flatMap(({ requests, replies }) => [
      ...requests.flatMap(({ text, shape }) => [text, shape]),
      ...replies.map(({ text }) => text),
    ]);
    expect(texts.map(redact).filter((text) => text.includes(PASSWORD))).toEqual([]);
  });
  return relay;
}

function getPort(server: Server): number {
  return Number(new URL(server.url('admin')).port);
}

function expectEncrypted({ links, steps }: TestRelay): void {
  expect(links.at(-1)?.isEncrypted).toBe(true);
  expect(steps).toEqual([]);
}

function ignore(): void {}

function countConflicts({ steps }: TestRelay): number {
  return steps.flatMap(({ replies }) => replies).filter(({ isConflict }) => isConflict).length;
}

describe.runIf(PROGRAMS.postgres)('PostgreSQL', () => {
  const server = useServer('postgres');

  beforeAll(async () => {
    const { uid, gid } = statSync(server.dir);
    for (const [from, name] of [
      [certificates.cert, 'server.crt'],
      [certificates.key, 'server.key'],
    ] as const) {
      copyFileSync(from, join(server.dir, 'data', name));
      chownSync(join(server.dir, 'data', name), uid, gid);
    }
    await server.query(`CREATE USER scram SUPERUSER PASSWORD '${PASSWORD}';
      CREATE TABLE t (k text PRIMARY KEY DEFERRABLE INITIALLY DEFERRED, n int);
      CREATE TABLE u (name text, password text); ALTER SYSTEM SET ssl = on; SELECT pg_reload_conf();`);
  });

  async function open(config: pg.ClientConfig = {}) {
    const relay = await openCheckedRelay(getPort(server));
    const login = { user: 'scram', password: PASSWORD, database: 'shop' };
    const client = new pg.Client({ host, port: relay.port, ...login, ...config });
    await client.on('error', ignore).connect();
    const run = async (...statements: string[]): Promise<string[]> => {
      for (const statement of statements) await client.query(statement).catch(ignore);
      // The client reports an error before the end of its reply.
      await client.query('');
      return relay.takeLabels();
    };
    return { relay, client, run };
  }

  test('tells a serialization failure from other errors', async () => {
    const first = await open();
    const second = await open();
    await first.run('CREATE TABLE c AS SELECT 0 AS n', 'SELECT * FROM missing');
    await first.run('BEGIN ISOLATION LEVEL REPEATABLE READ', 'SELECT n FROM c');
    await second.run('UPDATE c SET n = 1');
    await first.run('UPDATE c SET n = 2', 'SELECT n FROM c', 'ROLLBACK');
    expect(countConflicts(first.relay)).toBe(1);
  });

  test('labels simple and prepared statements', async () => {
    const { client, run } = await open();
    const text = 'INSERT INTO t VALUES ($1, $2)';
    await client.query({ name: 'add', text, values: ['a', 1] });
    await client.query({ name: 'add', text, values: ['b', null] });
    await client.query('UPDATE t SET n = $1 WHERE k = $2 RETURNING n', [-2, 'b']);
    expect(
      await run('SELECT * FROM t', 'SELECT * FROM t WHERE n = 9', 'SELECT * FROM v', 'SELECT 1'),
    ).toMatchInlineSnapshot(`
      [
        "write durable: INSERT INTO t VALUES ('a', 1) ⇒ INSERT 0 1",
        "write durable: INSERT INTO t VALUES ('b', NULL) ⇒ INSERT 0 1",
        "write durable: UPDATE t SET n = -2 WHERE k = 'b' RETURNING n ⇒ -2",
        "read: SELECT * FROM t ⇒ ('a', 1) and 1 more row",
        "read empty: SELECT * FROM t WHERE n = 9 ⇒ no rows",
        "read: SELECT * FROM v ⇒ error: relation "v" does not exist",
      ]
    `);
  });

  test('follows transactions', async () => {
    const { run } = await open();
    const insert = "INSERT INTO t VALUES ('c', 3)";
    expect(await run('BEGIN', insert, 'ROLLBACK')).toMatchInlineSnapshot(`
      [
        "begin open: BEGIN ⇒ BEGIN",
        "write open: INSERT INTO t VALUES ('c', 3) ⇒ INSERT 0 1",
        "rollback: ROLLBACK ⇒ ROLLBACK",
      ]
    `);
    expect(await run('BEGIN', insert, 'SELECT 1 / 0', 'COMMIT')).toMatchInlineSnapshot(`
      [
        "begin open: BEGIN ⇒ BEGIN",
        "write open: INSERT INTO t VALUES ('c', 3) ⇒ INSERT 0 1",
        "read open: SELECT 1 / 0 ⇒ error: division by zero",
        "commit: COMMIT ⇒ ROLLBACK",
      ]
    `);
    expect(await run('BEGIN', insert, insert, 'COMMIT')).toMatchInlineSnapshot(`
      [
        "begin open: BEGIN ⇒ BEGIN",
        "write open: INSERT INTO t VALUES ('c', 3) ⇒ INSERT 0 1",
        "write open: INSERT INTO t VALUES ('c', 3) ⇒ INSERT 0 1",
        "commit: COMMIT ⇒ error: duplicate key value violates unique constraint "t_pkey"",
      ]
    `);
    expect(await run('BEGIN', 'SELECT 2 + 2', 'COMMIT', `BEGIN; ${insert}; ROLLBACK`))
      .toMatchInlineSnapshot(`
        [
          "begin open: BEGIN ⇒ BEGIN",
          "read open: SELECT 2 + 2 ⇒ 4",
          "commit: COMMIT ⇒ COMMIT",
          "write: BEGIN; INSERT INTO t VALUES ('c', 3); ROLLBACK ⇒ ROLLBACK",
        ]
      `);
    expect(await run('BEGIN', insert, 'SAVEPOINT a', 'ROLLBACK TO a', 'COMMIT'))
      .toMatchInlineSnapshot(`
        [
          "begin open: BEGIN ⇒ BEGIN",
          "write open: INSERT INTO t VALUES ('c', 3) ⇒ INSERT 0 1",
          "rollback open: ROLLBACK TO a ⇒ ROLLBACK",
          "commit durable: COMMIT ⇒ COMMIT",
        ]
      `);
  });

  test('pairs the replies of a pipeline with its requests', async () => {
    const { relay, client } = await open({ pipeline: true } as pg.ClientConfig);
    const statements = [
      "INSERT INTO t VALUES ('p', $1)",
      'SELECT 1 / ($1 - 5)',
      'SELECT k FROM t WHERE n = $1',
    ];
    await Promise.allSettled(statements.map((statement) => client.query(statement, [5])));
    const replies = relay.steps.flatMap((step) => step.replies.map(({ text }) => text));
    expect(replies).toEqual(['INSERT 0 1', 'error: division by zero', "'p'"]);
    expect(relay.steps[0]?.isDurable).toBe(true);
  });

  test('labels COPY and notifications', async () => {
    const { client, run } = await open();
    await run('LISTEN jobs');
    await Promise.all([once(client, 'notification'), server.query('NOTIFY jobs')]);
    const copy = new pg.Query('COPY u FROM STDIN');
    const handleCopyInResponse = (connection: {
      sendCopyFromChunk(chunk: Buffer): void;
      endCopyFrom(): void;
    }): void => {
      connection.sendCopyFromChunk(Buffer.from(`carol\t${PASSWORD}\n`));
      connection.endCopyFrom();
    };
    await once(client.query(Object.assign(copy, { handleCopyInResponse })), 'end');
    expect(await run('COPY u TO STDOUT', "NOTIFY jobs, 'a'")).toMatchInlineSnapshot(`
      [
        "pushed write durable: notification jobs",
        "write durable: COPY u FROM STDIN ⇒ COPY 1",
        "read: COPY u TO STDOUT ⇒ COPY 1",
        "pushed write durable: notification jobs a",
        "write durable: NOTIFY jobs, 'a' ⇒ NOTIFY",
      ]
    `);
  });

  test('masks secrets', async () => {
    const { client, run } = await open();
    await client.query('INSERT INTO u (name, password) VALUES ($1, $2)', ['alice', PASSWORD]);
    await client.query('INSERT INTO u (name) VALUES ($1)', [KNOWN_SECRET]);
    await run(`DELETE FROM u WHERE name = ${client.escapeLiteral(KNOWN_SECRET)}`);
    expect(
      await run(
        "SELECT * FROM u WHERE name = 'alice'",
        "SELECT password AS p FROM u WHERE name = 'alice'",
        'SELECT password::int FROM u',
        `CREATE USER bob PASSWORD '${PASSWORD}'`,
        `ALTER USER bob PASSWORD '${PASSWORD}' '${PASSWORD}'`,
      ),
    ).toMatchInlineSnapshot(`
      [
        "read: SELECT * FROM u WHERE name = 'alice' ⇒ ('alice', ***)",
        "read: SELECT password AS p FROM u WHERE name = 'alice' ⇒ 1 row",
        "read: SELECT password::int FROM u ⇒ error: invalid input syntax for type integer: "…"",
        "write durable: CREATE USER bob PASSWORD ? ⇒ CREATE ROLE",
        "write: ALTER USER bob PASSWORD ? ⇒ error: syntax error at or near "…"",
      ]
    `);
  });

  test('passes TLS through', async () => {
    const { relay, client } = await open({ ssl: { ca: readFileSync(certificates.ca) } });
    expect((await client.query('SELECT 2 + 2 AS n')).rows).toEqual([{ n: 4 }]);
    expectEncrypted(relay);
  });
});

describe.runIf(PROGRAMS.mysql)('MariaDB', () => {
  const server = useServer('mysql');

  beforeAll(async () => {
    await server.query(`CREATE USER alice IDENTIFIED BY '${PASSWORD}'; GRANT ALL ON *.* TO alice;
      CREATE TABLE t (k varchar(20) PRIMARY KEY, n int); CREATE TABLE u (name text, pwd varchar(20) UNIQUE);
      DELIMITER $$
      CREATE PROCEDURE add_row() BEGIN SELECT 7; START TRANSACTION; INSERT INTO t VALUES ('p', 1); END$$`);
  });

  async function open(options: mysql.ConnectionOptions = {}) {
    const relay = await openCheckedRelay(getPort(server));
    const login = { user: 'alice', password: PASSWORD, database: 'shop', multipleStatements: true };
    const client = await mysql.createConnection({ host, port: relay.port, ...login, ...options });
    client.on('error', ignore);
    const run = async (...statements: string[]): Promise<string[]> => {
      for (const statement of statements) await client.query(statement).catch(ignore);
      return relay.takeLabels();
    };
    return { relay, client, run };
  }

  test('labels simple and prepared statements', async () => {
    const { client, run } = await open();
    await client.execute('INSERT INTO t VALUES (?, ?)', ['a', 1]);
    await client.execute('INSERT INTO t VALUES (?, ?)', ['b', null]);
    await client.execute('SELECT * FROM t WHERE k = ?', ['b']);
    await client.ping();
    expect(
      await run(
        'SELECT * FROM t',
        'SELECT * FROM t WHERE n = 9',
        "INSERT INTO t VALUES ('a', 2)",
        'SELECT seq FROM seq_1_to_600',
      ),
    ).toMatchInlineSnapshot(`
      [
        "write durable: INSERT INTO t VALUES ('a', 1) ⇒ 1 row changed",
        "write durable: INSERT INTO t VALUES ('b', NULL) ⇒ 1 row changed",
        "read: SELECT * FROM t WHERE k = 'b' ⇒ ('b', NULL)",
        "read: SELECT * FROM t ⇒ ('a', 1) and 1 more row",
        "read empty: SELECT * FROM t WHERE n = 9 ⇒ 0 rows",
        "write: INSERT INTO t VALUES ('a', 2) ⇒ error: Duplicate entry '…'",
        "read: SELECT seq FROM seq_1_to_600 ⇒ 1 and 599 more rows",
      ]
    `);
  });

  test('follows transactions, also through several results', async () => {
    const { client, run } = await open();
    const insert = "INSERT INTO t VALUES ('c', 3)";
    expect(await run('BEGIN', insert, 'ROLLBACK', `BEGIN; ${insert}`, 'COMMIT'))
      .toMatchInlineSnapshot(`
        [
          "begin open: BEGIN ⇒ ok",
          "write open: INSERT INTO t VALUES ('c', 3) ⇒ 1 row changed",
          "rollback: ROLLBACK ⇒ ok",
          "write open: BEGIN; INSERT INTO t VALUES ('c', 3) ⇒ 1 row changed",
          "commit durable: COMMIT ⇒ ok",
        ]
      `);
    expect(await run('CALL add_row()', 'ROLLBACK', 'SELECT 2 + 2; SELECT * FROM v'))
      .toMatchInlineSnapshot(`
      [
        "write open: CALL add_row() ⇒ 1 row changed",
        "rollback: ROLLBACK ⇒ ok",
        "read: SELECT 2 + 2; SELECT * FROM v ⇒ error: Table '…'",
      ]
    `);
    await run('SET autocommit = 0', 'DELETE FROM t');
    await client.changeUser({ user: 'alice', password: PASSWORD });
    expect(await run('SELECT 2 + 2')).toEqual(['read: SELECT 2 + 2 ⇒ 4']);
  });

  test('counts a statement timeout as a conflict, because a held lock can cause it', async () => {
    const { relay, run } = await open();
    await run('SET max_statement_time = 0.01', 'SELECT SLEEP(5) FROM seq_1_to_2');
    expect(countConflicts(relay)).toBe(1);
  });

  test('knows that a deadlock ends the transaction', async () => {
    const first = await open();
    const second = await open();
    await first.run('BEGIN', "INSERT INTO t VALUES ('x', 1)");
    await second.run('BEGIN', "INSERT INTO t VALUES ('y', 1)");
    await Promise.all([
      first.run("DELETE FROM t WHERE k = 'y'"),
      second.run("DELETE FROM t WHERE k = 'x'"),
    ]);
    const survivors = [first, second].filter(({ relay }) => relay.links[0]?.inTransaction);
    expect(survivors).toHaveLength(1);
    expect(countConflicts(first.relay) + countConflicts(second.relay)).toBe(1);
  });

  test('takes no packet of an uploaded file for a command', async () => {
    // The sequence numbers wrap around after 256 packets, and the byte 3 starts a query.
    const lines = Array.from({ length: 300 }, () => Buffer.from(`\x03${PASSWORD}\n`));
    const { run } = await open({ infileStreamFactory: () => Readable.from(lines) });
    expect(await run("LOAD DATA LOCAL INFILE 'f' INTO TABLE log", 'SELECT count(*) FROM log'))
      .toMatchInlineSnapshot(`
      [
        "write durable: LOAD DATA LOCAL INFILE 'f' INTO TABLE log ⇒ 300 rows changed",
        "read: SELECT count(*) FROM log ⇒ 300",
      ]
    `);
  });

  test('masks secrets', async () => {
    const { client, run } = await open();
    await client.query('INSERT INTO u (name) VALUES (?), (?)', [
      KNOWN_SECRET,
      `{"token":"${PASSWORD}"}`,
    ]);
    await run();
    await client.execute('INSERT INTO u (name, pwd) VALUES (?, ?)', ['alice', PASSWORD]);
    await client.execute('SELECT * FROM u WHERE name = ?', ['alice']);
    expect(
      await run(
        "SELECT pwd AS p FROM u WHERE name = 'alice'",
        "SELECT concat(pwd) AS p FROM u WHERE name = 'alice'",
        `INSERT INTO u SET pwd = '${PASSWORD}'`,
        `CREATE USER bob IDENTIFIED BY '${PASSWORD}'`,
        `SET PASSWORD FOR bob = PASSWORD('${PASSWORD}')`,
      ),
    ).toMatchInlineSnapshot(`
      [
        "write durable: INSERT INTO u (name, pwd) VALUES ('alice', ***) ⇒ 1 row changed",
        "read: SELECT * FROM u WHERE name = 'alice' ⇒ ('alice', ***)",
        "read: SELECT pwd AS p FROM u WHERE name = 'alice' ⇒ ***",
        "read: SELECT concat(pwd) AS p FROM u WHERE name = 'alice' ⇒ 1 row",
        "write: INSERT INTO u SET pwd = *** ⇒ error: Duplicate entry '…'",
        "write durable: CREATE USER bob IDENTIFIED ? ⇒ 0 rows changed",
      ]
    `);
  });

  test('labels a compressed connection by size', async () => {
    const { run } = await open({ compress: true });
    expect((await run('SELECT 2 + 2')).at(-1)).toMatch(/^write durable: \d+ bytes ⇒ \d+ bytes$/);
  });
});

describe.runIf(REDIS)('Redis', () => {
  let port: number, tlsPort: number;

  beforeAll(async () => {
    [port = 0, tlsPort = 0] = await freePorts(host, 2);
    const tls = `--tls-port ${tlsPort} --tls-auth-clients no --tls-cert-file server.pem --tls-key-file server.key`;
    return startServer(
      REDIS as string,
      `--bind ${host} --port ${port} --requirepass ${PASSWORD} ${tls}`,
      port,
    );
  });

  describe.each([2, 3] as const)('RESP%i', (RESP) => {
    async function open() {
      const relay = await openCheckedRelay(port);
      const socket = { host, port: relay.port, reconnectStrategy: false as const };
      const client = createClient({ socket, password: PASSWORD, RESP }).on('error', ignore);
      await client.connect();
      await client.flushAll();
      relay.takeLabels();
      const run = async (...commands: string[]): Promise<string[]> => {
        for (const command of commands) await client.sendCommand(command.split(' ')).catch(ignore);
        return relay.takeLabels();
      };
      return { relay, client, run };
    }

    test('labels commands and pipelines', async () => {
      const { client, run } = await open();
      await Promise.allSettled([client.set('k', 'v'), client.incr('k')]);
      expect(await run('GET k', 'GET l', 'HSET h a 1', 'HGETALL h', 'INCR k', 'PING')).toEqual([
        'write durable: SET k v; INCR k ⇒ OK; error: ERR value is not an integer or out of range',
        'read: GET k ⇒ v',
        'read empty: GET l ⇒ nil',
        'write durable: HSET h a 1 ⇒ 1',
        'read: HGETALL h ⇒ [a 1]',
        'write: INCR k ⇒ error: ERR value is not an integer or out of range',
      ]);
    });

    test('follows transactions', async () => {
      const { client, run } = await open();
      await client.multi().incr('n').get('n').exec();
      expect(await run('MULTI', 'INCR n', 'EXEC', 'MULTI', 'INCR n', 'DISCARD')).toEqual([
        'write durable: INCR n; GET n; EXEC ⇒ QUEUED; QUEUED; [1 1]',
        'write open: INCR n ⇒ QUEUED',
        'commit durable: EXEC ⇒ [2]',
        'write open: INCR n ⇒ QUEUED',
        'rollback: DISCARD ⇒ OK',
      ]);
      expect((await run('WATCH n', 'INCR n', 'MULTI', 'INCR n', 'EXEC')).at(-1)).toBe(
        'commit empty: EXEC ⇒ nil',
      );
      expect((await run('MULTI', 'INCR n', 'INCR', 'EXEC')).at(-1)).toMatch(
        /^commit: EXEC ⇒ error: EXECABORT/,
      );
    });

    test('names a script by its comment', async () => {
      const { client, run } = await open();
      const script = `-- Add a job\nreturn redis.call('LPUSH', KEYS[1], ARGV[1]) -- ${RESP}`;
      const options = { keys: ['jobs'], arguments: ['a'] };
      await client.evalSha(await client.scriptLoad(script), options);
      await client.eval(script, options);
      expect(await run()).toEqual(
        [1, 2].map((n) => `write durable: EVAL <Add a job> jobs a ⇒ ${n}`),
      );
    });

    test('labels the commands and the messages of a subscriber', async () => {
      const { client, run } = await open();
      const publisher = await open();
      const message = Promise.withResolvers<string>();
      await client.subscribe(['a', 'b'], message.resolve);
      expect(await publisher.run('PUBLISH b hello')).toEqual([
        'write durable: PUBLISH b hello ⇒ 1',
      ]);
      await message.promise;
      // Only RESP3 allows other commands during a subscription.
      if (RESP === 2) await client.unsubscribe();
      expect(await run('RPUSH l a b c', 'LRANGE l 0 -1')).toEqual([
        'pushed write durable: message b hello',
        'write durable: RPUSH l a b c ⇒ 3',
        'read: LRANGE l 0 -1 ⇒ [a b c]',
      ]);
    });

    test('masks secrets', async () => {
      const { client, run } = await open();
      await client.set('k', KNOWN_SECRET);
      await run(
        'GET k',
        `AUTH ${PASSWORD}`,
        `HELLO ${RESP} AUTH default ${PASSWORD}`,
        `ACL SETUSER a >${PASSWORD}`,
      );
      await run('MULTI', 'CONFIG GET requirepass', 'EXEC', `SET k password=${PASSWORD}`, 'GET k');
      await run(`SET session_${PASSWORD} 1`, `NOSUCH token ${PASSWORD}`);
      expect(
        await run(
          `HSET u name a password ${PASSWORD}`,
          'HGETALL u',
          'HVALS u',
          `SET sess:${PASSWORD} ${PASSWORD}`,
          'MULTI',
          `GET sess:${PASSWORD}`,
          'EXEC',
        ),
      ).toEqual([
        'write durable: HSET u name a password *** ⇒ 2',
        'read: HGETALL u ⇒ [name a password ***]',
        'read: HVALS u ⇒ [*** ***]',
        'write durable: SET sess:*** *** ⇒ OK',
        'read open: GET sess:*** ⇒ QUEUED',
        'commit: EXEC ⇒ [***]',
      ]);
    });
  });

  test('labels the commands of ioredis, and passes TLS through', async () => {
    const plain = await openCheckedRelay(port);
    const encrypted = await openCheckedRelay(tlsPort);
    const tls = { ca: readFileSync(certificates.ca) };
    for (const options of [{ port: plain.port }, { port: encrypted.port, tls }]) {
      const client = new Redis({ host, password: PASSWORD, ...options });
      expect(await client.set('k', 'v').finally(() => client.disconnect())).toBe('OK');
    }
    expect(plain.takeLabels()).toEqual(['write durable: SET k v ⇒ OK']);
    expectEncrypted(encrypted);
  });
});

test('passes HTTPS through', async () => {
  const [ca, cert, key] = [certificates.ca, certificates.cert, certificates.key].map((file) =>
    readFileSync(file),
  );
  const server = createHttpsServer({ cert, key }, (_, response) => response.end('ok'));
  const relay = await openRelay(await listen(server));
  const [response] = await once(get({ host, port: relay.port, ca }), 'response');
  expect((await response.toArray()).join('')).toBe('ok');
  expectEncrypted(relay);
});

// CI runs without MongoDB if it cannot be installed, and allows no skipped tests for it.
describe.each(MONGOD === undefined ? [] : [MONGOD])('MongoDB', (program) => {
  let port: number;

  beforeAll(async () => {
    [port = 0] = await freePorts(host, 1);
    const args = `--dbpath . --bind_ip ${host} --port ${port} --nounixsocket --replSet a`;
    return startServer(program, args, port);
  });

  beforeAll(async () => {
    const client = new MongoClient(`mongodb://${host}:${port}/?directConnection=true`);
    const admin = client.db('admin');
    await admin.command({
      replSetInitiate: { _id: 'a', members: [{ _id: 0, host: `${host}:${port}` }] },
    });
    await vi.waitFor(() => admin.command({ createUser: 'app', pwd: PASSWORD, roles: [] }), POLL);
    await client.close();
  });

  async function open(options = '') {
    const relay = await openCheckedRelay(port);
    const client = new MongoClient(
      `mongodb://app:${PASSWORD}@${host}:${relay.port}/?directConnection=true${options}`,
    );
    onTestFinished(() => client.close());
    await client.connect();
    const getCollection = (name: string) =>
      client
        .db('shop')
        .collection<{ _id: number; n?: number; note?: string; login?: object; data?: string }>(
          name,
        );
    return { relay, client, getCollection };
  }

  test('labels commands', async () => {
    const { relay, getCollection } = await open();
    const t = getCollection('t');
    await t.insertOne({ _id: 1, n: 1 });
    await t.insertOne({ _id: 1 }).catch(ignore);
    await t.insertMany([{ _id: 2 }, { _id: 1 }]).catch(ignore);
    await t.updateOne({ _id: 3 }, { $set: { n: 3 } }, { upsert: true });
    await t.findOneAndUpdate({ _id: 1 }, { $inc: { n: 1 } });
    await t.find({}, { batchSize: 2 }).toArray();
    await t.aggregate([{ $out: 'copy' }]).toArray();
    await t.deleteOne({ _id: 2 });
    expect(relay.takeLabels()).toMatchInlineSnapshot(`
      [
        "write durable: insert t {"_id":1,"n":1} ⇒ n: 1",
        "write: insert t {"_id":1} ⇒ error 11000",
        "write durable: insert t {"_id":2} ⇒ error 11000",
        "write durable: update t {"q":{"_id":3},"u":{"$set":{"n":3}},"upsert":true} ⇒ n: 1",
        "write durable: findAndModify t {"_id":1} {"$inc":{"n":1}} ⇒ {"_id":1,"n":1}",
        "read: find t {} ⇒ [{"_id":1,"n":2},{"_id":2}]",
        "read: getMore t ⇒ [{"_id":3,"n":3}]",
        "write durable: aggregate t {"$out":"copy"} ⇒ []",
        "write durable: delete t {"q":{"_id":2},"limit":1} ⇒ n: 1",
      ]
    `);
  });

  test('follows transactions', async () => {
    const { relay, client, getCollection } = await open();
    const session = client.startSession();
    for (const end of ['abortTransaction', 'commitTransaction'] as const) {
      session.startTransaction();
      await getCollection('t').insertOne({ _id: 9 }, { session });
      await session[end]();
    }
    expect(relay.takeLabels()).toMatchInlineSnapshot(`
        [
          "write open: insert t {"_id":9} ⇒ n: 1",
          "rollback: abortTransaction ⇒ ok",
          "write open: insert t {"_id":9} ⇒ n: 1",
          "commit durable: commitTransaction ⇒ ok",
        ]
      `);
  });

  test('masks secrets', async () => {
    const { relay, client, getCollection } = await open();
    await client.db('admin').command({ createUser: 'bob', pwd: PASSWORD, roles: [] });
    await getCollection('u').insertOne({ _id: 0, note: KNOWN_SECRET });
    relay.takeLabels();
    await getCollection('u').insertOne({ _id: 1, login: { password: PASSWORD } });
    await getCollection('u').findOne({ 'login.password': PASSWORD });
    await getCollection('sessions').insertMany([1, 2].map((_id) => ({ _id, data: PASSWORD })));
    await getCollection('sessions').find({}, { batchSize: 1, limit: 2 }).toArray();
    expect(relay.takeLabels()).toMatchInlineSnapshot(`
        [
          "write durable: insert u {"_id":1,"login":{"password":"***"}} ⇒ n: 1",
          "read: find u {"login.password":"***"} ⇒ [{"_id":1,"login":{"password":"***"}}]",
          "write durable: insert sessions ⇒ n: 2",
          "read: find sessions ⇒ ok",
          "read: getMore sessions ⇒ ok",
        ]
      `);
  });

  test('labels a compressed connection by size', async () => {
    const { relay, getCollection } = await open('&compressors=zlib');
    await getCollection('t').insertOne({ _id: 20 });
    expect(relay.takeLabels().at(-1)).toMatch(/^write durable: \d+ bytes ⇒ \d+ bytes$/);
  });
});
