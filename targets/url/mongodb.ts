/** The client for `mongodb://` URLs, which may name the members of a replica set, mongos routers or a standalone. */
import type { AuthMechanism } from 'mongodb';
import {
  closeOnFailure,
  type Endpoint,
  LoginError,
  type NodeInfo,
  type Target,
  Unavailable,
  type UrlSettings,
  UserError,
} from '../../src/cluster/target-api.ts';
import {
  MongoError,
  type MongoLogin,
  MongoClient,
  type ServerTimes,
} from '../mongodb/mongodb-client.ts';
import { findKey, type MongoKeys } from '../mongodb/mongodb-operations.ts';
import { connectInMode, killSessions, MODES, OPERATIONS } from '../mongodb/modes.ts';
import { awaitReplication } from '../shared/await-replication.ts';
import { asLoginError, CREDENTIALS_HINT } from '../shared/login.ts';
import { withConnection } from '../shared/message-client.ts';
import { runNamespace } from '../shared/run-namespace.ts';
import { parseParameters } from '../shared/url-parameters.ts';
import {
  findLeader,
  isLeaderless,
  openAnyWritable,
  whileUnavailable,
} from '../shared/writable-node.ts';
import { LARGE_VALUE_BYTES } from '../shared/value-limit.ts';

const BOOLEAN = ['true', 'false'];
const X509 = 'MONGODB-X509';
const PARAMETERS = {
  tls: BOOLEAN,
  ssl: BOOLEAN,
  tlsInsecure: BOOLEAN,
  tlsAllowInvalidCertificates: BOOLEAN,
  tlsAllowInvalidHostnames: BOOLEAN,
  authSource: [],
  authMechanism: ['SCRAM-SHA-256', 'SCRAM-SHA-1', X509, 'PLAIN'],
  replicaSet: [],
  appName: [],
  sharded: BOOLEAN,
  directConnection: ['true'],
  retryReads: ['false'],
  retryWrites: ['false'],
};

const UNAUTHORIZED = 13;
const AUTHENTICATION_FAILED = 18;
const NAMESPACE_NOT_FOUND = 26;
const NAMESPACE_EXISTS = 48;
const ILLEGAL_OPERATION = 20;
const ALREADY_SHARDED = 23;
/** NotWritablePrimary, InterruptedDueToReplStateChange, PrimarySteppedDown and the two errors of a shutdown. */
const FAILOVER: readonly unknown[] = [10_107, 11_602, 189, 91, 11_600];

interface Deployment extends MongoLogin {
  readonly database: string;
  readonly replicaSet: string | undefined;
  /** Whether the run's collection is spread over all shards, if the URL names routers. */
  readonly sharded: boolean;
}

export default function mongodb(settings: UrlSettings): Target {
  return createTarget(parseSettings(settings), 'linearizable');
}

function parseSettings({ user, password, path, parameters, tls }: UrlSettings): Deployment {
  const given = parseParameters(parameters, PARAMETERS);
  const { authMechanism, appName, replicaSet } = given;
  const wantsTls = given.tls ?? given.ssl;
  if (wantsTls === 'false' && tls !== undefined)
    throw new UserError('tls=false cannot be used with --ca, --cert or --tls-key.');
  if (authMechanism === X509 && tls?.cert === undefined)
    throw new UserError(`authMechanism=${X509} needs --cert and --tls-key.`);
  if (
    authMechanism !== X509 &&
    (user !== undefined || authMechanism !== undefined) &&
    !(user && password)
  )
    throw new UserError(
      'the login needs a user and a password.',
      `${CREDENTIALS_HINT} HERMES_PASSWORD.`,
    );
  const isExternal = authMechanism === X509 || authMechanism === 'PLAIN';
  const authSource = given.authSource ?? (isExternal ? '$external' : path || 'admin');
  const isInsecure = [given.tlsInsecure, given.tlsAllowInvalidCertificates].includes('true');
  const verify = isInsecure ? 'none' : given.tlsAllowInvalidHostnames === 'true' ? 'ca' : 'full';
  return {
    user,
    replicaSet,
    password: authMechanism === X509 ? undefined : password,
    database: path || 'test',
    sharded: given.sharded !== 'false',
    tls: wantsTls === 'true' || tls !== undefined ? { ...tls, verify } : undefined,
    options: {
      ...((user !== undefined || authMechanism !== undefined) && { authSource }),
      ...(authMechanism !== undefined && { authMechanism: authMechanism as AuthMechanism }),
      ...(appName !== undefined && { appName }),
    },
  };
}

function createTarget(deployment: Deployment, mode: string): Target {
  const { database } = deployment;
  const connect = connectInMode(mode, async (node, signal, times) => {
    const open = (each: Endpoint, s: AbortSignal) => openWritable(deployment, each, s, times);
    const primary = await openAnyWritable(open, node, signal);
    const local =
      mode === 'majority'
        ? await closeOnFailure(primary, signal, () => logIn(deployment, node, signal, times))
        : primary;
    return { local, primary, keys: mongoKeys(deployment, node) };
  });
  /** The runs that may have a collection. Teardown need not wait for a primary on behalf of the others. */
  const runsWithCollection = new Set<string>();
  const writeConcern = { w: 'majority' };
  return {
    name: 'mongodb',
    operations: OPERATIONS,
    maxValueBytes: LARGE_VALUE_BYTES,
    modes: MODES,
    inMode: (name) => createTarget(deployment, name),
    failoverMs: 12_000, // The default `electionTimeoutMillis` is 10 s, and the election follows it.
    survives: { data: 'disk' },
    ready: (node, signal) => ready(deployment, node, signal),
    async setup(nodes, signal) {
      const node = nodes[0] as NodeInfo;
      await administer(deployment, node, signal, NAMESPACE_EXISTS, async (primary) => {
        runsWithCollection.add(node.run);
        await primary.runCommand({ create: runNamespace(node), writeConcern }, database);
      });
      await administer(deployment, node, signal, ALREADY_SHARDED, (primary) =>
        shardCollection(deployment, primary, node),
      );
    },
    async teardown(nodes, signal) {
      const node = nodes[0] as NodeInfo;
      if (!runsWithCollection.has(node.run)) return;
      await administer(deployment, node, signal, NAMESPACE_NOT_FOUND, async (primary) => {
        await killSessions(primary, node.run);
        await primary.runCommand({ drop: runNamespace(node), writeConcern }, database);
      });
    },
    async settled(nodes, signal) {
      if (mode === 'majority') await awaitReplication(connect, nodes, signal);
      else await (await connect(nodes[0] as NodeInfo, signal)).close();
    },
    leader: (nodes) => findLeader((node, signal) => openWritable(deployment, node, signal), nodes),
    isLeaderless: (nodes) =>
      isLeaderless((node, signal) => openWritable(deployment, node, signal), nodes),
    connect,
  };
}

/** An unsharded collection lives on one shard, so no transaction would span shards and faults on the others would test nothing. */
async function shardCollection(
  { database, sharded }: Deployment,
  router: MongoClient,
  node: NodeInfo,
): Promise<void> {
  if (!sharded || router.hello['msg'] !== 'isdbgrid') return;
  const command = { shardCollection: `${database}.${runNamespace(node)}`, key: { _id: 'hashed' } };
  await router.runCommand(command, 'admin').catch((error: Error) => {
    const code = error instanceof MongoError ? error.code : undefined;
    if (code !== UNAUTHORIZED && code !== ILLEGAL_OPERATION) throw error;
    throw new UserError(
      `the run's collection cannot be sharded: ${error.message}`,
      'Grant the user the role enableSharding (before MongoDB 6.0, also enable sharding on the database), or add ?sharded=false to the URL to test only one shard.',
    );
  });
}

function mongoKeys({ database }: Deployment, node: NodeInfo): MongoKeys {
  return { database, collection: runNamespace(node), run: node.run };
}

function explain(node: Endpoint, error: Error): Error {
  const code = error instanceof MongoError ? error.code : undefined;
  if (code === AUTHENTICATION_FAILED)
    return asLoginError(
      node,
      error,
      `${CREDENTIALS_HINT} HERMES_PASSWORD. authSource must name the user's database.`,
    );
  const fix = "Log in as a user that has the role readWrite in the URL's database.";
  return asLoginError(node, error, code === UNAUTHORIZED ? fix : undefined);
}

async function logIn(
  deployment: Deployment,
  node: Endpoint,
  signal: AbortSignal,
  times?: ServerTimes,
): Promise<MongoClient> {
  const client = await MongoClient.open(node, signal, times, deployment).catch((error: Error) => {
    throw explain(node, error);
  });
  const { replicaSet } = deployment;
  const { setName = replicaSet } = client.hello;
  if (replicaSet === undefined || setName === replicaSet) return client;
  client.close();
  const mismatch = new Error(
    `it belongs to the replica set ${setName as string}, not ${replicaSet}`,
  );
  throw asLoginError(node, mismatch, 'Correct the address or the parameter replicaSet.');
}

function ready(deployment: Deployment, node: NodeInfo, signal: AbortSignal): Promise<void> {
  return withConnection(logIn(deployment, node, signal), signal, async (client) => {
    // `hello` needs no privileges, so a read checks them. Its other errors only mean that the node is not serving yet.
    const options = { $readPreference: { mode: 'nearest' } };
    await findKey(client, mongoKeys(deployment, node), 0, options).catch((error: Error) => {
      const explained = explain(node, error);
      if (explained instanceof LoginError) throw explained;
    });
  });
}

async function openWritable(
  deployment: Deployment,
  node: Endpoint,
  signal: AbortSignal,
  times?: ServerTimes,
): Promise<MongoClient> {
  const client = await logIn(deployment, node, signal, times);
  if (client.hello['isWritablePrimary'] === true) return client;
  client.close();
  throw new Error(`${node.name} is not the primary`);
}

/** Runs commands on the primary, and waits for one if necessary. The error `doneCode` means that nothing is left to do. */
function administer(
  deployment: Deployment,
  node: NodeInfo,
  signal: AbortSignal,
  doneCode: number,
  use: (primary: MongoClient) => Promise<void>,
): Promise<void> {
  return whileUnavailable(signal, async () => {
    const opening = openAnyWritable((each, s) => openWritable(deployment, each, s), node, signal);
    await withConnection(opening, signal, (primary) =>
      use(primary).catch((error: Error) => {
        if (error instanceof UserError) throw error;
        if (!(error instanceof MongoError) || FAILOVER.includes(error.code))
          throw new Unavailable(error.message);
        if (error.code !== doneCode) throw explain(node, error);
      }),
    );
  });
}
