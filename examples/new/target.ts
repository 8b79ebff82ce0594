/**
 * NAME: a system under test. The template starts a tiny HTTP store so that it runs as is. Replace the program and the
 * requests with your own. Run it without faults first, and then without flags:
 *
 *     hermes fuzz --target ./NAME.ts --nemesis none
 *     hermes fuzz --target ./NAME.ts
 */
import type { NodeInfo, NodePlace, Responses, Target } from '../../src/api.ts';

/**
 * The server that runs on each node. It reads with GET /key and writes with PUT /key. The first node keeps the data in
 * SQLite, and the others forward to it. A node serves no data while /members/NODE is false.
 */
const SERVER = `
  const { name, host, ports, primary, checkpoint = 1000 } = require('./server.json');
  const db = new (require('node:sqlite').DatabaseSync)('data.db');
  db.exec('pragma journal_mode=wal; pragma synchronous=full; create table if not exists kv(key primary key, value)');
  db.exec('pragma wal_autocheckpoint=' + checkpoint);
  const get = (key) => db.prepare('select value from kv where key = ?').get(key)?.value ?? 'null';
  async function serve({ method, url, headers: { node = name } }, body) {
    if (primary) {
      const response = await fetch(primary + url, { method, headers: { node }, body: body || undefined });
      return [response.status, await response.text()];
    }
    if (!url.startsWith('/members/') && get('/members/' + node) === 'false') return [503, 'not a member'];
    if (method === 'PUT') db.prepare('replace into kv values (?, ?)').run(url, body);
    return [200, get(url)];
  }
  async function handle(request, response) {
    const result = require('node:stream/consumers').text(request).then((body) => serve(request, body));
    const [status, text] = await result.catch((error) => [502, String(error)]);
    response.writeHead(status).end(text);
  }
  for (const port of Object.values(ports)) require('node:http').createServer(handle).listen(port, host);`;

const target: Target = {
  name: 'NAME',
  // The operations that the client supports: read, write, cas, add, append, txn, …
  operations: ['read', 'write'],
  // The ports that a node needs besides `client`. Declaring them gives each node one address that all nodes share.
  ports: ['peer'],
  // The time that the system needs to replace its leader. The faults and the timeouts follow from it.
  failoverMs: 1_000,

  /**
   * Returns the command that starts a node. `places` has the host and the ports of every node, including this one. The
   * node must bind its own, reach its peers at theirs, and keep its files in `dataDir`, where it starts and finds its `configFiles`.
   */
  program({ name, places = [] }, { settings }) {
    const self = places.find((place) => place.name === name) as NodePlace;
    const first = places[0] as NodePlace;
    const primary = first === self ? '' : `http://${first.host}:${first.ports['peer']}`;
    const configFiles = { 'server.json': JSON.stringify({ ...self, primary, ...settings }) };
    return { command: process.execPath, args: ['--eval', SERVER], configFiles };
  },

  /* If a node must be initialized or unlocked, do it here. This runs after every start, and is retried until it succeeds. */
  // async afterStart(node, signal) {
  //   // All hooks and clients of a cluster share its state, although they run in several processes.
  //   const { name, clusterState } = node;
  //   if (name === 'n1' && clusterState.get('token') === undefined)
  //     await clusterState.set('token', await send(node, 'POST', '/init', undefined, signal));
  //   await send(node, 'PUT', '/unlock', clusterState.get('token'), signal);
  // },

  /** Checks whether a node is ready to serve requests, and throws if it is not. */
  ready: async (node, signal) => {
    await send(node, 'GET', '/ready', undefined, signal);
  },

  /**
   * Opens a client for one node. The type `Responses` lists what `invoke` returns for each operation. An operation
   * that throws may still have taken effect; if it certainly has not, throw the `Definite` that the package exports.
   */
  connect: async (node) => ({
    async invoke({ f, key, value }, signal): Promise<Responses['read' | 'write']> {
      const path = `/${node.run}-${key}`;
      if (f === 'read') return JSON.parse(await send(node, 'GET', path, undefined, signal));
      await send(node, 'PUT', path, JSON.stringify(value), signal);
      return undefined;
    },
    close: async () => {},
  }),

  /* Once a run passes, adapt and enable these members one at a time, as the line `not tested` suggests. */

  /* Enable this only if your system has no failover, like the tiny store. A run then never removes the first node. */
  // fixedLeader: true,

  /* If acknowledged writes survive a crash, a run also kills all nodes at once. Otherwise, declare 'memory'. */
  // survives: { data: 'disk' },

  /* A server setting makes rare code run often, such as snapshots. `program` receives its `settings`, and hermes appends its `args`. */
  // knobs: () => ({ checkpoints: [{ settings: { checkpoint: 1 } }] }),

  /* Most faults of a busy system then hit its leader. */
  // leader: async (nodes) => nodes[0]?.name,

  /* A run also removes and adds nodes. It retries both methods, so they must succeed if nothing is left to do. */
  // members: {
  //   async join(node, signal) {
  //     await send(node, 'PUT', `/members/${node.name}`, 'true', signal);
  //   },
  //   // The node may be down, so another one gets the request. If hermes names a recipient, it must be that one.
  //   async leave(node, signal, recipient) {
  //     const other = node.places?.find(({ name }) => name !== node.name) as NodePlace;
  //     const voter = recipient ?? { ...node, host: other.outside, port: Number(other.ports['client']) };
  //     await send(voter, 'PUT', `/members/${node.name}`, 'false', signal);
  //   },
  // },
};

async function send(
  { host, port }: NodeInfo,
  method: string,
  path: string,
  body: string | undefined,
  signal: AbortSignal,
): Promise<string> {
  const request = { method, signal, ...(body !== undefined && { body }) };
  const response = await fetch(`http://${host}:${port}${path}`, request);
  const text = await response.text();
  if (!response.ok) throw new Error(`HTTP ${response.status}: ${text}`);
  return text;
}

export default target;
