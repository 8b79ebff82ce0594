/**
 * A store with every declaration that a plain run uses, as a server and as its target. Its state is in the directory
 * `STORE_DIR`, which all nodes share, so it is linearizable by construction. A node serves while it hears from a majority
 * and from the leader. `DEFECT` selects a mistake.
 */
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { type NodeInfo, type Target, Unavailable } from '../../cluster/target-api.ts';

export type Defect =
  | 'compaction-loses-data'
  | 'removed-leader-aborts'
  | 'admits-no-node'
  | 'leader-never-responds'
  /** The knob selects the file names of the keys, or a format that a server without it rejects. */
  | 'knob-moves-keys'
  | 'knob-changes-format'
  | 'defaults-abort'
  /** A server without the knob fails to start once the store has been compacted. */
  | 'defaults-reject-snapshot';

const KNOB = '--snapshot-every=1';
const { STORE_DIR = '', DEFECT = '' } = process.env;
const has = (defect: Defect): boolean => DEFECT === defect;
const HEARTBEAT_MS = 30;
const SILENCE_MS = 150;

function load(name: string): string | undefined {
  return existsSync(join(STORE_DIR, name))
    ? readFileSync(join(STORE_DIR, name), 'utf8')
    : undefined;
}

function store(name: string, value: string, writer: string): void {
  writeFileSync(join(STORE_DIR, `.${writer}`), value);
  renameSync(join(STORE_DIR, `.${writer}`), join(STORE_DIR, name));
}

/** The leader may change between a query and the removal, so the store with that defect always reports the same node. */
function reportLeader(): string | undefined {
  return has('removed-leader-aborts') ? 'n2' : load('leader');
}

function serve([name = '', host, port, list = '', ...knobs]: readonly string[]): void {
  const hasKnob = knobs.includes(KNOB);
  console.log(hasKnob ? 'started with the knob' : 'started with the defaults');
  const isRejected =
    has('knob-changes-format') || (has('defaults-reject-snapshot') && load('snapshot'));
  if (!hasKnob && isRejected) process.exit(3);
  if (!hasKnob && has('defaults-abort')) process.abort();
  const prefix = hasKnob && has('knob-moves-keys') ? 'moved-' : 'key-';
  const peers = Object.entries(JSON.parse(list) as Record<string, string>);
  const heardMs = new Map<string, number>();
  const hears = (node = ''): boolean =>
    node === name || Date.now() - (heardMs.get(node) ?? 0) < SILENCE_MS;
  const hasMajority = (): boolean =>
    2 * peers.filter(([node]) => hears(node)).length > peers.length;
  setInterval(() => {
    for (const [node, url] of peers.filter(([other]) => other !== name))
      fetch(`${url}/ping`, { signal: AbortSignal.timeout(SILENCE_MS) }).then(
        () => heardMs.set(node, Date.now()),
        () => {},
      );
    if (hasMajority() && !hears(load('leader'))) store('leader', name, name);
  }, HEARTBEAT_MS);
  const execute = ([, kind, key]: readonly string[], body: string): string | undefined => {
    if (kind === 'ping') return '';
    if (kind === 'leave' && has('removed-leader-aborts') && reportLeader() === name)
      process.abort();
    if (!hasMajority() || !hears(load('leader'))) return undefined;
    if (kind === 'compact') store('snapshot', 'yes', name);
    if (kind === 'compact' && has('compaction-loses-data'))
      for (const file of readdirSync(STORE_DIR).filter((each) => each.startsWith(prefix)))
        rmSync(join(STORE_DIR, file), { force: true });
    if (kind === 'key' && body !== '') store(prefix + key, body, name);
    return load(prefix + key) ?? 'null';
  };
  createServer(async (request, response) => {
    const reply = execute(request.url?.split('/') ?? [], await text(request).catch(() => ''));
    response.writeHead(reply === undefined ? 503 : 200).end(reply);
  }).listen(Number(port), host);
}

async function send(node: NodeInfo, path: string, signal: AbortSignal, body = ''): Promise<string> {
  const response = await fetch(`http://${node.host}:${node.port}/${path}`, {
    method: 'POST',
    body,
    signal,
  });
  if (!response.ok) throw new Unavailable('no majority');
  return response.text();
}

const target: Target = {
  name: 'voting-store',
  operations: ['read', 'write'],
  usualNodes: 3,
  ports: [],
  failoverMs: 400,
  survives: { data: 'disk' },
  knobs: () => ({ snapshots: [{ args: [KNOB] }] }),
  maintenance: { compact: (node, signal) => send(node, 'compact', signal) },
  leader: async () => (has('leader-never-responds') ? new Promise(() => {}) : reportLeader()),
  program({ name, places = [] }) {
    const { host = '', ports } = places.find((place) => place.name === name) ?? {};
    const urls = places.map((place) => [
      place.name,
      `http://${place.host}:${place.ports['client']}`,
    ]);
    const args = [
      import.meta.filename,
      name,
      host,
      `${ports?.['client']}`,
      JSON.stringify(Object.fromEntries(urls)),
    ];
    return { command: process.execPath, args, env: { STORE_DIR, DEFECT } };
  },
  ready: async (node, signal) => {
    await send(node, 'ping', signal);
  },
  members: {
    async join(node, signal) {
      if (has('admits-no-node') && node.name === 'n4') throw new Error('still joining');
      await send(node, 'ping', signal);
    },
    // The requests during the handovers change nothing, so that only an episode can remove the leader.
    leave: async (node, signal, recipient) => {
      if (recipient === undefined) await send(node, 'leave', signal);
    },
  },
  connect: async (node) => ({
    invoke: async ({ f, key, value }, signal) =>
      JSON.parse(
        await send(
          node,
          `key/${node.run}-${key}`,
          signal,
          f === 'write' ? JSON.stringify(value) : '',
        ),
      ),
    close: async () => {},
  }),
};

export default target;

if (process.argv[1] === import.meta.filename) serve(process.argv.slice(2));
