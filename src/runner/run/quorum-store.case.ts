/**
 * A replicated store for the tests of the final tour. Its registers use the ABD protocol, but a read returns the copy of
 * the first node that responds in time, which is n1 unless that is cut off. With the argument `evicts`, n2 discards the
 * values of the retired keys that n1 also has, but keeps their timestamps.
 */
import type { NodeInfo, Target, Value } from '../../cluster/target-api.ts';

const SERVER = `
const [self, members, flag] = process.argv.slice(1);
const nodes = JSON.parse(members);
const index = nodes.findIndex(({ name }) => name === self);
const { host, ports } = nodes[index];
const copies = new Map();
const usedMs = new Map();
const rounds = new Map();
let lastId = 0;
const socket = require('node:dgram').createSocket('udp4').bind(ports.peer, host);
const send = (to, message) =>
  socket.send(JSON.stringify({ ...message, from: index }), nodes[to].ports.peer, nodes[to].host, () => {});
socket.on('message', (bytes) => {
  const { id, from, key, copy, reply } = JSON.parse(bytes);
  if (reply) return rounds.get(id)?.(from, reply);
  if (copy?.stamp > (copies.get(key)?.stamp ?? 0)) copies.set(key, copy);
  usedMs.set(key, Date.now());
  send(from, { id, reply: copies.get(key) ?? { stamp: 0, value: 'null' } });
});
function evict([key, copy]) {
  if (Date.now() - usedMs.get(key) < 3000) return;
  rounds.set(++lastId, (_, { stamp }) => stamp === copy.stamp && (copy.value = 'null'));
  send(0, { id: lastId, key });
}
if (flag === 'evicts' && self === 'n2') setInterval(() => [...copies].slice(0, -1).forEach(evict), 200);
const askMajority = (message, waitMs) => new Promise((resolve, reject) => {
  const id = ++lastId;
  const replies = [];
  const startMs = Date.now();
  const broadcast = () => {
    if (Date.now() - startMs > 1000 + waitMs) end(() => reject(new Error('no quorum')));
    else nodes.forEach((_, to) => send(to, { ...message, id }));
  };
  const timer = setInterval(broadcast, 50);
  const end = (settle) => (clearInterval(timer), rounds.delete(id), settle());
  rounds.set(id, (from, reply) => {
    replies[from] = reply;
    if (replies.flat().length > nodes.length / 2 && (replies[0] || Date.now() - startMs >= waitMs))
      end(() => resolve(replies.flat().reduce((a, b) => (b.stamp > a.stamp ? b : a))));
  });
  broadcast();
});
require('node:http').createServer(async ({ url }, response) => {
  const [, key, value] = url.split('/');
  try {
    const latest = await askMajority({ key }, value ? 0 : 800);
    const stamp = Math.floor(latest.stamp) + 1 + (++lastId * nodes.length + index) / 2 ** 24;
    await askMajority({ key, copy: value ? { stamp, value } : latest }, 0);
    response.end(latest.value);
  } catch {
    response.writeHead(503).end();
  }
}).listen(ports.client, host);`;

async function send({ host, port }: NodeInfo, path: string, signal: AbortSignal): Promise<Value> {
  const response = await fetch(`http://${host}:${port}/${path}`, { signal });
  const text = await response.text();
  if (!response.ok) throw new Error('no quorum');
  return JSON.parse(text) as Value;
}

const target: Target = {
  name: 'quorum-store',
  operations: ['read', 'write'],
  usualNodes: 3,
  usualWorkload: 'register',
  failoverMs: 700,
  ports: ['peer'],
  unable: { kill: 'it keeps its data in memory' },
  program: ({ name, places }) => ({
    command: process.execPath,
    args: ['-e', SERVER, name, JSON.stringify(places)],
  }),
  ready: async (node, signal) => {
    await send(node, 'ready', signal);
  },
  connect: async (node) => ({
    invoke: ({ f, key, value }, signal) =>
      send(node, `${node.run}-${key}/${f === 'read' ? '' : JSON.stringify(value)}`, signal),
    close: async () => {},
  }),
};

export default target;
