/**
 * A store whose nodes serve one log in the directory `STORE_DIR`. A node that has missed over a megabyte of it installs a
 * snapshot when it starts. With `--arg unordered`, it stores the snapshot's position before its data.
 */
import type { Value } from '../../base/operation.ts';
import type { Target } from '../../cluster/target.ts';
import type { NodeInfo } from '../../cluster/target/node-info.ts';

const SERVER = `
const fs = require('node:fs');
const [host, port, name, shared, own, defect] = process.argv.slice(1);
const read = (file) => (fs.existsSync(file) ? fs.readFileSync(file, 'utf8') : '');
const store = (file, text) => fs.writeFileSync(own + '/' + file, text, { flush: true });
const [log, seen] = [shared + '/log', shared + '/' + name];
for (const file of [log, seen]) fs.appendFileSync(file, '');
const position = read(own + '/position');
if (position !== '' && read(own + '/snapshot.' + position) === '') throw new Error('the snapshot is missing');
store('pid', String(process.pid));
const { size } = fs.statSync(log);
if (size - fs.statSync(seen).size > 1e6) {
  const files = [['snapshot.' + size, 'data'], ['position', String(size)]];
  for (const [file, text] of defect === 'unordered' ? files.reverse() : files) store(file, text);
}
setInterval(() => fs.truncateSync(seen, fs.statSync(log).size), 20);
setInterval(() => fs.appendFileSync(own + '/clock', '.'), 200);
require('node:http').createServer(async (request, response) => {
  const file = shared + '/key' + request.url.slice(1);
  const value = await require('node:stream/consumers').text(request);
  if (request.method === 'PUT') {
    fs.appendFileSync(log, value);
    fs.writeFileSync(seen + '.tmp', value);
    fs.renameSync(seen + '.tmp', file);
  }
  response.end(value || read(file) || 'null');
}).listen(Number(port), host);`;

async function send({ host, port }: NodeInfo, key: number, init: RequestInit): Promise<Value> {
  const headers = { connection: 'close' };
  const response = await fetch(`http://${host}:${port}/${key}`, { ...init, headers });
  return (await response.json()) as Value;
}

const target: Target = {
  name: 'snapshot-store',
  operations: ['read', 'write'],
  usualNodes: 3,
  usualWorkload: 'register',
  survives: { data: 'disk' },
  maxValueBytes: 500_000,
  failoverMs: 1500,
  program: ({ name, listen: { host, port }, dataDir }) => ({
    command: process.execPath,
    args: ['-e', SERVER, host, String(port), name, process.env['STORE_DIR'] ?? '', dataDir],
  }),
  async ready(node, signal) {
    await send(node, 0, { signal });
  },
  connect: async (node) => ({
    invoke: ({ f, key, value }, signal) =>
      send(node, key, {
        signal,
        ...(f === 'write' && { method: 'PUT', body: JSON.stringify(value) }),
      }),
    close: async () => {},
  }),
};

export default target;
