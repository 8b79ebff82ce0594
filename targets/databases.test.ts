/** Tests the database targets against mock servers on loopback. */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { BSON } from 'mongodb';
import { afterEach, expect, test } from 'vitest';
import { parseAddresses } from '../src/cluster/open-unmanaged.ts';
import { type Document, MongoError, MongoClient } from './mongodb/mongodb-client.ts';
import type { NodeInfo } from '../src/cluster/target/node-info.ts';
import type { Target } from '../src/cluster/target.ts';
import galera from './galera.ts';
import mariadb from './mariadb.ts';
import mongodb from './mongodb.ts';
import postgres from './postgres.ts';

const signal = new AbortController().signal;
const servers: Server[] = [];
afterEach(() => servers.splice(0).forEach((server) => server.close()));

/** Returns the server's address. */
async function listen(onConnection: (socket: Socket) => void): Promise<string> {
  const server = createServer(onConnection).listen(0, '127.0.0.1');
  servers.push(server);
  await once(server, 'listening');
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Responds to `hello` with these fields, and to other commands with `respond`. */
async function mockMongo(
  hello: Document,
  respond: (command: Document) => Document,
): Promise<NodeInfo> {
  const OP_REPLY = 1;
  const OP_QUERY = 2004;
  const OP_MSG = 2013;
  const greeting = {
    ok: 1,
    minWireVersion: 0,
    maxWireVersion: 21,
    logicalSessionTimeoutMinutes: 30,
    ...hello,
  };
  const address = await listen((socket) =>
    socket
      .on('error', () => {})
      .on('data', (request: Buffer) => {
        // The driver opens each connection with a `hello` in the legacy format.
        const isLegacy = request.readInt32LE(12) === OP_QUERY;
        const header = Buffer.alloc(isLegacy ? 36 : 21);
        const command = isLegacy ? { hello: 1 } : BSON.deserialize(request.subarray(header.length));
        const body = BSON.serialize('hello' in command ? greeting : respond(command));
        header.writeInt32LE(header.length + body.length);
        request.copy(header, 8, 4, 8);
        header.writeInt32LE(isLegacy ? OP_REPLY : OP_MSG, 12);
        if (isLegacy) header.writeInt32LE(1, 32);
        socket.write(Buffer.concat([header, body]));
      }),
  );
  return parseAddresses(address, 'r', mongodb)[0] as NodeInfo;
}

test('initiates a MongoDB replica set only on a node that hermes started', async () => {
  const commands: string[] = [];
  const node = await mockMongo({ isreplicaset: true }, (command) => {
    commands.push(Object.keys(command)[0] as string);
    return { ok: 1 };
  });
  await expect(mongodb.ready(node, signal)).rejects.toThrow('replica set');
  expect(commands).toEqual([]);
  await expect(mongodb.ready({ ...node, dataDir: '/data' }, signal)).rejects.toThrow('replica set');
  expect(commands).toContain('replSetInitiate');
});

test('asks a MongoDB member to serve a read only if it is the primary, unless the mode allows secondaries', async () => {
  const preferences: unknown[] = [];
  const node = await mockMongo({ setName: 'rs', secondary: true }, (command) => {
    preferences.push(command['$readPreference']);
    return { ok: 1 };
  });
  const client = await MongoClient.open(node, signal);
  await client.runCommand({ find: 'kv' }, 'd');
  await client.runCommand({ find: 'kv', $readPreference: { mode: 'nearest' } }, 'd');
  client.close();
  expect(preferences).toEqual([{ mode: 'primary' }, { mode: 'nearest' }]);
});

test('does not resend a MongoDB command after an error that the server labels as retryable', async () => {
  let attempts = 0;
  const errorLabels = ['RetryableWriteError', 'RetryableError', 'SystemOverloadedError'];
  const node = await mockMongo({ setName: 'rs', isWritablePrimary: true }, () => {
    attempts += 1;
    return { ok: 0, code: 262, errmsg: 'overloaded', errorLabels };
  });
  const client = await MongoClient.open(node, signal);
  await expect(client.runCommand({ commitTransaction: 1, txnNumber: 1n }, 'admin')).rejects.toThrow(
    MongoError,
  );
  client.close();
  expect(attempts).toBe(1);
});

test.each([0, 1])(
  'lets a write concern error override a MongoDB response with ok: %i',
  async (ok) => {
    const writeConcernError = { codeName: 'PrimarySteppedDown', errmsg: 'stepped down' };
    const node = await mockMongo({}, () => ({
      ok,
      code: 11_000,
      errmsg: 'duplicate',
      writeConcernError,
    }));
    const client = await MongoClient.open(node, signal);
    const error = await client
      .runCommand({ findAndModify: 'kv' }, 'd')
      .catch((thrown: unknown) => thrown);
    client.close();
    expect(error).not.toBeInstanceOf(MongoError);
    expect(error).toHaveProperty(
      'message',
      'write concern not satisfied: PrimarySteppedDown: stepped down',
    );
  },
);

test('closes the PostgreSQL connection to the primary if the standby is down', async () => {
  const closed = Promise.withResolvers<void>();
  const primary = await listen((socket) => {
    socket.on('data', () => socket.write('Z\0\0\0\x05I')).on('close', () => closed.resolve());
  });
  const standby = await listen((socket) => socket.destroy());
  const target = postgres.inMode?.('standby') as Target;
  const [, node] = parseAddresses(`${primary},${standby}`, 'r', target);
  await expect(target.connect(node as NodeInfo, signal)).rejects.toThrow(
    /terminated|ECONNRESET|EPIPE/,
  );
  await closed.promise;
});

test.each([postgres, mariadb, galera, mongodb])('$name does not run as root', (target) => {
  for (const node of parseAddresses(target === mariadb ? 'a:1' : 'a:1,b:2', 'r', target))
    for (const bootstrap of [true, false])
      expect(target.program?.(node, { bootstrap, initialMembers: ['n1', 'n2'] }).notAsRoot).toBe(
        true,
      );
});

test.each([
  [postgres, ['read-committed', 'standby', 'synchronous']],
  [mariadb, ['serializable', 'repeatable-read', 'read-committed']],
  [galera, ['sync', 'local']],
  [mongodb, ['local', 'w1']],
])(
  "has a caveat for each mode that exceeds the vendor's guarantees (%#)",
  ({ modes = [] }, names) => {
    const exceeding = modes.filter(
      (mode) =>
        mode.caveat !== undefined ||
        mode.workloadCaveats !== undefined ||
        mode.faultCaveats !== undefined,
    );
    expect(exceeding.map(({ name }) => name)).toEqual(names);
  },
);
