/**
 * A replicated, durable store for the tests of verdicts. Its registers use the ABD protocol, and each node appends its copies
 * to a log, which it syncs before it responds. Each `--arg` switches on one defect.
 */
import { join } from 'node:path';
import type { NodeInfo, Target, Value } from '../../cluster/target-api.ts';

export const DEFECTS = [
  'never-syncs',
  'loses-a-write',
  'reads-stale',
  'never-fails-over',
  'stays-down',
  'crashes',
] as const;

/** With `known-crash`, n1 crashes once with this signature. It does so before `crashes` takes effect. */
export const KNOWN_CRASH = 'crash: exited with code 1 @ Error: the metrics queue is full';

/** `sleeps=MS` makes a node refuse requests for that long after its first restart, and `ignores-sigterm` does what it says. */
const SERVER = `
const fs = require('node:fs');
const [self, members, file, ...switches] = process.argv.slice(1);
const has = (name) => switches.includes(name);
const nodes = JSON.parse(members);
const index = nodes.findIndex(({ name }) => name === self);
const { host, ports } = nodes[index];
const copies = new Map();
const previous = new Map();
const rounds = new Map();
let lastId = Date.now() * 1000;
let writes = 0;

const log = fs.openSync(file, 'a+');
const sync = () => has('never-syncs') || fs.fdatasyncSync(log);
const append = (record) => {
  try {
    fs.writeSync(log, '\\n' + JSON.stringify(record) + ';');
    sync();
  } catch (error) {
    console.log('cannot write the log:', error.message);
    process.exit(1);
  }
};
const records = fs.readFileSync(log, 'utf8').split('\\n').filter((line) => line.endsWith(';'))
  .map((line) => JSON.parse(line.slice(0, -1)));
for (const { key, copy } of records) if (copy) copies.set(key, copy);
const starts = records.filter((record) => record.start).length;
append({ start: true });
fs.fsyncSync(fs.openSync(require('node:path').dirname(file), 'r'));
const sleepMs = Number(switches.find((each) => each.startsWith('sleeps='))?.slice(7) ?? 0);
const awakeMs = has('stays-down') && starts > 0 ? Infinity : starts === 1 ? Date.now() + sleepMs : 0;
if (has('ignores-sigterm')) for (const signal of ['SIGTERM', 'SIGINT']) process.on(signal, () => {});

const socket = require('node:dgram').createSocket('udp4').bind(ports.peer, host);
const send = (to, message) =>
  socket.send(JSON.stringify({ ...message, from: index }), nodes[to].ports.peer, nodes[to].host, () => {});
socket.on('message', (bytes) => {
  const { id, from, key, copy, reply } = JSON.parse(bytes);
  if (reply) return rounds.get(id)?.(from, reply);
  if (Date.now() < awakeMs) return;
  if (copy && isNewer(copy, copies.get(key) ?? EMPTY)) {
    append({ key, copy });
    previous.set(key, copies.get(key) ?? EMPTY);
    copies.set(key, copy);
  }
  send(from, { id, reply: copies.get(key) ?? EMPTY });
});
const EMPTY = { version: 0, writer: 0, id: 0, value: 'null' };
const isNewer = (a, b) => (a.version - b.version || a.writer - b.writer || a.id - b.id) > 0;
const askMajority = (message) => new Promise((resolve, reject) => {
  const id = ++lastId;
  const replies = [];
  const startMs = Date.now();
  const broadcast = () => {
    if (Date.now() - startMs > 200) end(() => reject(new Error('no quorum')));
    else nodes.forEach((_, to) => replies[to] || send(to, { ...message, id }));
  };
  const timer = setInterval(broadcast, 50);
  const end = (settle) => (clearInterval(timer), rounds.delete(id), settle());
  rounds.set(id, (from, reply) => {
    replies[from] = reply;
    if (replies.flat().length > nodes.length / 2 && (replies[0] || !has('never-fails-over')))
      end(() => resolve(replies.flat().reduce((a, b) => (isNewer(b, a) ? b : a))));
  });
  broadcast();
});

function countWrite() {
  writes += 1;
  if (has('known-crash') && index === 0 && writes === 3 && !records.some((record) => record.crash)) {
    append({ crash: true });
    fs.fsyncSync(log);
    throw new Error('the metrics queue is full');
  }
  if (has('crashes') && index === 0 && writes === 6) undefined.length;
}

require('node:http').createServer(async ({ url }, response) => {
  const [, key, value] = url.split('/');
  if (key === 'ready') return response.end('null');
  if (Date.now() < awakeMs) return response.writeHead(503).end();
  // The initial check uses long keys, and must pass so that the load finds the defect.
  const isLoad = key.length < 10;
  if (value && isLoad) countWrite();
  if (value && isLoad && has('loses-a-write') && writes % 4 === 0) return response.end('null');
  if (!value && isLoad && has('reads-stale') && previous.has(key) && ++lastId % 4 === 0)
    return response.end(previous.get(key).value);
  try {
    const latest = await askMajority({ key });
    const copy = value ? { version: latest.version + 1, writer: index, id: ++lastId, value } : latest;
    await askMajority({ key, copy });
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
  name: 'switched-store',
  operations: ['read', 'write'],
  usualNodes: 3,
  usualWorkload: 'register',
  failoverMs: 400,
  ports: ['peer'],
  survives: { data: 'disk' },
  unable: { disconnect: 'its nodes use UDP' },
  program: ({ name, places, dataDir }) => ({
    command: process.execPath,
    args: ['-e', SERVER, name, JSON.stringify(places), join(dataDir, 'log')],
  }),
  ready: async (node, signal) => {
    await send(node, 'ready', signal);
  },
  connect: async (node) => ({
    async invoke({ f, key, value }, signal) {
      const found = await send(node, `${key}/${f === 'read' ? '' : JSON.stringify(value)}`, signal);
      return f === 'read' ? found : undefined;
    },
    close: async () => {},
  }),
};

export default target;
