/**
 * A target whose server must be initialized once and unlocked after every start. Each node has its own SQLite database, so
 * only a cluster of one node is linearizable. The server logs its token, which hermes must mask.
 */
import { appendFileSync } from 'node:fs';
import type { NodeInfo, Target } from './target-api.ts';

const SERVER = `
  const { host, port, journal = 'wal' } = require('./conf/server.json');
  const db = new (require('node:sqlite').DatabaseSync)('data.db');
  db.exec('pragma journal_mode=' + journal + '; create table if not exists kv(key primary key, value)');
  const get = (key) => db.prepare('select value from kv where key = ?').get(key)?.value;
  const put = (key, value) => db.prepare('replace into kv values (?, ?)').run(key, value);
  let isLocked = true;
  function serve({ method, url, headers }, body) {
    if (url === '/exit') process.exit(3);
    if (url === '/init' && get('token') === undefined) {
      put('token', require('node:crypto').randomBytes(16).toString('hex'));
      console.log('initialized with ' + get('token'));
      return [200, get('token')];
    }
    if (headers.token !== get('token')) return [403, 'permission denied'];
    if (url === '/unlock' && isLocked) console.log('unlocked');
    isLocked &&= url !== '/unlock';
    if (isLocked) return [503, 'locked'];
    if (method === 'PUT') put(url, body);
    return [200, get(url) ?? 'null'];
  }
  require('node:http').createServer(async (request, response) => {
    const [status, text] = serve(request, await require('node:stream/consumers').text(request).catch(() => 'null'));
    response.writeHead(status).end(text);
  }).listen(port, host, () => console.log('started with ' + journal));`;

export default {
  name: 'locked',
  operations: ['read', 'write'],
  usualNodes: 1,
  failoverMs: 500,
  survives: { data: 'disk' },
  mayExit: [3],
  knobs: () => ({ journal: [{ settings: { journal: 'truncate' } }] }),
  program: ({ listen }, { settings }) => ({
    command: process.execPath,
    args: ['--eval', SERVER],
    configFiles: { 'conf/server.json': JSON.stringify({ ...listen, ...settings }) },
  }),
  async afterStart(node, signal) {
    const { name, clusterState } = node;
    if (clusterState.get(`${name}Token`) === undefined) {
      const token = await send(node, '/init', signal);
      // The test needs the token to show that no other file has it.
      appendFileSync(process.env['TOKEN_FILE'] ?? '/dev/null', token);
      await clusterState.set(`${name}Token`, token);
    } else if (isKeyLost()) throw new Error('the key is lost');
    else if (process.env['OMITS_AWAIT'] !== undefined)
      void Promise.reject(new Error(`cannot renew ${clusterState.get(`${name}Token`)}`));
    await send(node, '/unlock', signal);
  },
  // It succeeds on a locked node too, so that only the hook makes hermes wait.
  async ready({ host, port }, signal) {
    await fetch(`http://${host}:${port}`, { signal });
  },
  connect: async (node) => ({
    async invoke({ f, key, value }, signal) {
      const body = f === 'write' ? JSON.stringify(value) : undefined;
      const text = await send(node, `/${node.run}-${key}`, signal, body);
      return f === 'read' ? JSON.parse(text) : undefined;
    },
    close: async () => {},
  }),
} satisfies Target;

let lostUntilMs: number | undefined;

/** With `LOSES_KEY_MS`, the hook fails for this long after the first restart. */
function isKeyLost(): boolean {
  lostUntilMs ??= performance.now() + Number(process.env['LOSES_KEY_MS'] ?? 0);
  return performance.now() < lostUntilMs;
}

async function send(
  node: NodeInfo,
  path: string,
  signal: AbortSignal,
  body?: string,
): Promise<string> {
  const response = await fetch(`http://${node.host}:${node.port}${path}`, {
    headers: { token: node.clusterState.get(`${node.name}Token`) ?? '' },
    ...(body !== undefined && { method: 'PUT', body }),
    signal,
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`HTTP ${response.status}: ${text}`);
  return text;
}
