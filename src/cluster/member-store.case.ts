/**
 * A store with membership changes, as a server and as its target. The first node has all values and logs each change,
 * and the others forward to it. `BEHAVIOUR` lists what a removal does.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import type { NodeInfo, NodePlace, Target } from './target-api.ts';

export type Behaviour =
  /** The removed node exits shortly afterwards, with code 0 or on a signal. */
  | 'exits'
  | 'aborts'
  /** The removed node exits with code 255, as after `exit(-1)`, or shuts itself down with SIGTERM. */
  | 'fails'
  | 'terminates'
  /** The removed node ends with an uncaught programming error, or with another error that quotes a secret. */
  | 'has-bug'
  | 'throws'
  /** The target has fault hooks, as the built-in store does. */
  | 'has-hooks'
  /** The removed node exits at every later start, unless its directory is empty and it is told to join. */
  | 'needs-empty'
  /** The target declares `returnsEmpty`. */
  | 'declares'
  /** A join is refused until the node has been removed and emptied a second time. */
  | 'joins-late'
  /** The join of n4 never completes, and other joins are refused until n4 has been removed. */
  | 'blocks-joins'
  /** The target declares `isForgotten`, which logs each call and is true from the third on. */
  | 'forgets-late'
  /** The other nodes stay connected to the first, and handle only the errors that a network causes. */
  | 'handles-resets'
  /** The removal is refused. */
  | 'refuses'
  /** The error of the removal quotes secrets. */
  | 'quotes-secrets'
  /** The target sends the request to the leaving node instead of the first. */
  | 'asks-itself'
  /** The removal discards all values, including later ones, so that no write can hide the loss. */
  | 'loses-data';

const BEHAVIOUR = process.env['BEHAVIOUR'] ?? '';
const has = (behaviour: Behaviour): boolean => BEHAVIOUR.split(',').includes(behaviour);
const NOTICE_MS = 100;

async function send(url: string, body: string, signal: AbortSignal): Promise<string> {
  const response = await fetch(url, { method: 'POST', body, signal });
  if (!response.ok) throw new Error(`HTTP status ${response.status}`);
  return response.text();
}

function stayConnected(url: URL): void {
  connect(Number(url.port), url.hostname)
    .on('error', (error: NodeJS.ErrnoException) => {
      if (!['ECONNRESET', 'ECONNREFUSED', 'EPIPE'].includes(error.code ?? '')) throw error;
    })
    .on('close', () => setTimeout(stayConnected, NOTICE_MS, url));
}

function serve([name, host, port, primary, start]: readonly string[]): void {
  const values = new Map<string, string>();
  let isLossy = false;
  let removals = 0;
  let isBlocked = false;
  let polls = 0;
  if (existsSync('removed') || (start === 'again' && !existsSync('data'))) process.exit(1);
  writeFileSync('data', '');
  if (name !== 'n1') console.log(start);
  if (name !== 'n1' && has('handles-resets')) stayConnected(new URL(primary as string));
  const execute = (path: string, body: string): string => {
    const [, kind, key = ''] = path.split('/');
    if (kind === 'key' && body !== '') values.set(key, body);
    if (isLossy) values.clear();
    if (kind === 'key') return values.get(key) ?? 'null';
    if (kind === 'leave' && has('refuses')) throw new Error('refused');
    if (kind === 'leave') removals++;
    // Each emptying is preceded by a removal that confirms the first one.
    if (kind === 'join' && has('joins-late') && removals < 3) throw new Error('refused');
    if (key === 'n4' && has('blocks-joins')) isBlocked = kind === 'join';
    if (kind === 'join' && isBlocked) throw new Error('refused');
    console.log(kind, key);
    if (kind === 'poll') return String(++polls >= 3);
    if (kind === 'leave' && has('loses-data')) isLossy = true;
    return 'null';
  };
  const onRemoval = (): void => {
    if (has('needs-empty')) writeFileSync('removed', '');
    if (has('aborts')) process.kill(process.pid, 'SIGKILL');
    if (has('terminates')) process.kill(process.pid, 'SIGTERM');
    if (has('fails')) process.exit(-1);
    if (has('has-bug')) throw new TypeError('members is not iterable');
    if (has('throws')) throw new Error('removed with ' + ['correct', 'horse', 'battery'].join('-'));
    if (has('exits')) process.exit(0);
  };
  const handle = async (path: string, body: string): Promise<string> => {
    if (path === '/ready') return 'null';
    if (name === 'n1') return execute(path, body);
    if (path !== '/notice') return send(`${primary}${path}`, body, AbortSignal.timeout(1000));
    setTimeout(onRemoval, NOTICE_MS);
    return 'null';
  };
  createServer((request, response) => {
    void text(request)
      .then((body) => handle(request.url ?? '', body))
      .then(
        (reply) => response.end(reply),
        () => response.writeHead(502).end(),
      );
  }).listen(Number(port), host);
}

const locate = ({ host, port }: NodeInfo): string => `http://${host}:${port}`;
const locatePrimary = ({ host, places = [] }: NodeInfo): string =>
  `http://${host}:${places[0]?.ports['client']}`;

const target: Target = {
  name: 'member-store',
  operations: ['read', 'write'],
  usualNodes: 3,
  ports: [],
  fixedLeader: true,
  failoverMs: 500,
  program({ name, places = [] }, { bootstrap, joining }) {
    const [primary, self] = [places[0], places.find((place) => place.name === name)] as [
      NodePlace,
      NodePlace,
    ];
    const start = bootstrap ? 'first' : joining?.members.includes(name) ? 'joining' : 'again';
    const url = `http://${primary.host}:${primary.ports['client']}`;
    const args = [import.meta.filename, name, self.host, `${self.ports['client']}`, url, start];
    return { command: process.execPath, args, env: { BEHAVIOUR } };
  },
  ready: async (node, signal) => {
    await send(`${locate(node)}/ready`, '', signal);
  },
  ...(has('has-hooks') && { faults: { apply: async () => ({}), undo: async () => ({}) } }),
  members: {
    returnsEmpty: has('declares'),
    ...(has('forgets-late') && {
      isForgotten: async (node, signal) =>
        (await send(`${locatePrimary(node)}/poll/${node.name}`, '', signal)) === 'true',
    }),
    join: async (node, signal) => {
      await send(`${locate(node)}/join/${node.name}`, '', signal);
    },
    async leave(node, signal, recipient) {
      if (has('quotes-secrets'))
        throw new Error(`ctl ${process.env['PGPASSWORD']} token=t0ken1234`);
      const usual = has('asks-itself') ? locate(node) : locatePrimary(node);
      const url = recipient === undefined ? usual : locate(recipient);
      await send(`${url}/leave/${node.name}`, '', signal);
      await send(`${locate(node)}/notice`, '', signal).catch(() => {});
    },
  },
  connect: async (node) => ({
    invoke: async ({ f, key, value }, signal) =>
      JSON.parse(
        await send(
          `${locate(node)}/key/${key}`,
          f === 'write' ? JSON.stringify(value) : '',
          signal,
        ),
      ),
    close: async () => {},
  }),
};

export default target;

if (process.argv[1] === import.meta.filename) serve(process.argv.slice(2));
