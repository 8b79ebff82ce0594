/**
 * A store for the tests of disk operations, which syncs every write to a log. Its compaction removes the log before it renames
 * the new one, unless `FIXED` is set, so only a crash exactly between those two steps loses data. It exits at a failed fsync,
 * unless `IGNORES_ERRORS` is set. It writes its log again when it starts, unless `TRUSTS_LOG` is set. `RECORD_BYTES` pads the records.
 */
import type { NodeInfo, Target, Value } from '../cluster/target-api.ts';

/** The arguments are the data directory, the host and the port. */
export const SERVER = `
const fs = require('node:fs');
const [directory, host, port] = process.argv.slice(1);
process.chdir(directory);
const lines = fs.existsSync('log') ? fs.readFileSync('log', 'utf8').split('\\n').slice(0, -1) : [];
const values = new Map(lines.filter((line) => !line.includes('\\0')).map((line) => JSON.parse(line)));
const format = (entry) => JSON.stringify(entry).padEnd(process.env.RECORD_BYTES) + '\\n';
function replaceLog(isAtomic) {
  fs.writeFileSync('new-log', [...values].map(format).join(''), { flush: true });
  if (!isAtomic) fs.unlinkSync('log');
  fs.renameSync('new-log', 'log');
}
if (process.env.TRUSTS_LOG !== '1') replaceLog(true);
require('node:http').createServer(({ method, url }, response) => {
  const [, key, value] = url.split('/');
  if (method === 'POST') replaceLog(process.env.FIXED === '1');
  if (method === 'PUT') {
    try {
      fs.appendFileSync('log', format([key, value]), { flush: true });
    } catch (error) {
      if (process.env.IGNORES_ERRORS !== '1') throw error;
    }
    values.set(key, value);
  }
  response.end(values.get(key) ?? 'null');
}).listen(port, host);`;

async function send(
  { host, port }: NodeInfo,
  method: string,
  path: string,
  signal: AbortSignal,
): Promise<Value> {
  const response = await fetch(`http://${host}:${port}/${path}`, { method, signal });
  return JSON.parse(decodeURIComponent(await response.text())) as Value;
}

const target: Target = {
  name: 'log-store',
  operations: ['read', 'write'],
  usualNodes: 1,
  usualWorkload: 'register',
  failoverMs: 500,
  survives: { data: 'disk' },
  maintenance: { compaction: (node, signal) => send(node, 'POST', '', signal) },
  program: ({ dataDir, listen }) => ({
    command: process.execPath,
    args: ['-e', SERVER, dataDir, listen.host, String(listen.port)],
  }),
  ready: async (node, signal) => {
    await send(node, 'GET', '', signal);
  },
  connect: async (node) => ({
    invoke: ({ f, key, value }, signal) =>
      f === 'read'
        ? send(node, 'GET', `${node.run}-${key}`, signal)
        : send(node, 'PUT', `${node.run}-${key}/${JSON.stringify(value)}`, signal),
    close: async () => {},
  }),
};

export default target;
