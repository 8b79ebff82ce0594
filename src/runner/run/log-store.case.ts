/**
 * A store whose nodes share one log, from which they serve their clients. Each also applies the log to a copy of its own,
 * which only `peek` reads. `--arg` gives the copy of n2 a defect:
 *
 * - `loses`: its first restart skips the entries that it has missed, and its second one installs a complete snapshot.
 * - `lags`: it applies each entry only after three seconds.
 */
import { dirname } from 'node:path';
import type { Value } from '../../base/operation.ts';
import type { Target } from '../../cluster/target.ts';
import type { NodeInfo } from '../../cluster/target/node-info.ts';

const SERVER = `
const fs = require('node:fs');
const [host, port, name, directory, defect] = process.argv.slice(1);
const [log, starts, position] = ['log', name + '.starts', name + '.position'].map((file) => directory + '/' + file);
const readLog = () => fs.readFileSync(log, 'utf8').split('\\n').slice(0, -1).map((line) => JSON.parse(line));
fs.appendFileSync(log, '');
fs.appendFileSync(starts, '.');
fs.appendFileSync(position, '');
const loses = name === 'n2' && defect === 'loses' && fs.statSync(starts).size === 2;
const [from, to] = loses ? [fs.statSync(position).size, readLog().length] : [0, 0];
const lagMs = name === 'n2' && defect === 'lags' ? 3000 : 0;
setInterval(() => fs.truncateSync(position, readLog().length), 50);
require('node:http').createServer(({ url }, response) => {
  const [, action, key, value] = url.split('/');
  if (action === 'write') fs.appendFileSync(log, JSON.stringify({ key, value, ms: Date.now() }) + '\\n');
  const isVisible = ({ ms }, i) => action !== 'peek' || ((i < from || i >= to) && ms + lagMs <= Date.now());
  response.end(readLog().filter(isVisible).findLast((entry) => entry.key === key)?.value ?? 'null');
}).listen(Number(port), host);`;

async function send({ host, port }: NodeInfo, path: string, signal: AbortSignal): Promise<Value> {
  const headers = { connection: 'close' };
  const response = await fetch(`http://${host}:${port}/${path}`, { signal, headers });
  return (await response.json()) as Value;
}

const target: Target = {
  name: 'log-store',
  operations: ['read', 'write'],
  usualNodes: 3,
  usualWorkload: 'register',
  program: ({ name, listen, dataDir }) => ({
    command: process.execPath,
    args: ['-e', SERVER, listen.host, String(listen.port), name, dirname(dataDir)],
  }),
  ready: async (node, signal) => {
    await send(node, 'read/ready', signal);
  },
  connect: async (node) => ({
    invoke: ({ f, key, value }, signal) => send(node, `${f}/${key}/${Number(value)}`, signal),
    close: async () => {},
  }),
  peek: async (node, key, signal) => ({ value: await send(node, `peek/${key}`, signal) }),
};

export default target;
