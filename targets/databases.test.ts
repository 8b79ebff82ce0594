/** Tests the database targets against mock servers on loopback. */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { afterEach, expect, test } from 'vitest';
import { parseAddresses } from '../src/harness/cluster/open-unmanaged.ts';
import { decodeBson, type Document, encodeBson } from './mongodb/bson.ts';
import { MongoClient, MongoError } from './mongodb/mongodb-client.ts';
import type { NodeInfo, Target } from '../src/harness/target.ts';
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

async function mockMongo(respond: (command: string) => Document): Promise<NodeInfo> {
  const headerLength = 21;
  const address = await listen((socket) =>
    socket.on('data', (request: Buffer) => {
      const [command = ''] = Object.keys(decodeBson(request.subarray(headerLength)));
      const response = Buffer.concat([Buffer.alloc(headerLength), encodeBson(respond(command))]);
      response.writeInt32LE(response.length);
      socket.write(response);
    }),
  );
  return parseAddresses(address, 'r', mongodb)[0] as NodeInfo;
}

test('initiates a MongoDB replica set only on a node that hermes started', async () => {
  const commands: string[] = [];
  const node = await mockMongo((command) => {
    commands.push(command);
    return { ok: 1, isreplicaset: true };
  });
  await expect(mongodb.ready(node, signal)).rejects.toThrow('replica set');
  expect(commands).toEqual(['hello']);
  await expect(mongodb.ready({ ...node, dataDir: '/data' }, signal)).rejects.toThrow('replica set');
  expect(commands).toContain('replSetInitiate');
});

test('lets a write concern error override the error code of a MongoDB response', async () => {
  const writeConcernError = { codeName: 'PrimarySteppedDown', errmsg: 'stepped down' };
  const node = await mockMongo((command) =>
    command === 'hello'
      ? { ok: 1 }
      : { ok: 0, code: 11_000, errmsg: 'duplicate', writeConcernError },
  );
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
});

test('closes the PostgreSQL connection to the primary if the standby is down', async () => {
  const closed = Promise.withResolvers<void>();
  const primary = await listen((socket) => {
    socket.on('data', () => socket.write('Z\0\0\0\x05I')).on('close', () => closed.resolve());
  });
  const standby = await listen((socket) => socket.destroy());
  const target = postgres.inMode?.('standby') as Target;
  const [, node] = parseAddresses(`${primary},${standby}`, 'r', target);
  await expect(target.connect(node as NodeInfo, signal)).rejects.toThrow(/lost|ECONNRESET/);
  await closed.promise;
});

test.each([postgres, mariadb, galera, mongodb])('$name does not run as root', (target) => {
  for (const node of parseAddresses('a:1,b:2', 'r', target))
    for (const bootstrap of [true, false])
      expect(target.program?.(node, { bootstrap, founders: ['n1', 'n2'] }).notAsRoot).toBe(true);
});

test.each([
  [postgres, ['read-committed', 'standby', 'synchronous']],
  [mariadb, ['read-committed']],
  [galera, ['local']],
  [mongodb, ['local', 'w1']],
])(
  "has a caveat for each mode that exceeds the vendor's guarantees (%#)",
  ({ modes = [] }, names) => {
    const exceeding = modes.filter((mode) => (mode.caveat ?? mode.workloadCaveats) !== undefined);
    expect(exceeding.map(({ name }) => name)).toEqual(names);
  },
);
