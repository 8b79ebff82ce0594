/** A small HTTP store and its client, each of which can be given one defect. All nodes share one data directory. */
import { dirname } from 'node:path';
import { Definite, type Op, type Value } from '../../base/operation.ts';
import type { NodeInfo } from '../../cluster/target/node-info.ts';
import type { Target } from '../../cluster/target.ts';

const SERVER = `
  const fs = require('node:fs');
  const [host, port, name, directory, defect] = process.argv.slice(1);
  const marker = directory + '/started-' + name;
  const restarted = fs.existsSync(marker);
  fs.writeFileSync(marker, '');
  console.log('listening', process.argv.slice(6).join(' '));
  if (restarted && defect === 'panics on restart') {
    console.log('panic: corrupt WAL\\n\\ngoroutine 1 [running]:\\nmain.open()\\n' + '\\t/src/wal.go:12\\n'.repeat(30));
    console.log(process.argv.slice(6).join(' '));
    process.exit(2);
  }
  if (defect === 'logs a panic') console.log("thread 'compactor' panicked at src/gc.rs:7:9:\\nindex out of bounds");
  if (defect === 'logs an exception') console.log('WARN\\njava.io.IOException: panic: reset\\n\\tat Server.run(Server.java:1)');
  const readOnly = restarted && defect === 'never recovers';
  if (readOnly) console.log('entering read-only mode');
  const stale = new Map();
  require('node:http').createServer(async (request, response) => {
    let body = '';
    for await (const part of request) body += part;
    const file = directory + request.url;
    const old = fs.existsSync(file) ? JSON.parse(fs.readFileSync(file, 'utf8')) : null;
    if (request.method === 'GET') {
      const shown = defect === 'reads stale values' && stale.has(file) ? stale.get(file) : old;
      return setTimeout(() => response.end(JSON.stringify(shown)), defect === 'is slow' ? 100 : 0);
    }
    if (readOnly || defect === 'rejects writes') return response.writeHead(503).end('read-only');
    if (!stale.has(file)) stale.set(file, old);
    if (request.method === 'DELETE') fs.rmSync(file, { force: true });
    else {
      const value = request.method === 'POST' ? [...(old ?? []), JSON.parse(body)] : JSON.parse(body);
      fs.writeFileSync(file + name, JSON.stringify(value));
      fs.renameSync(file + name, file);
    }
    response.end('null');
  }).listen(Number(port), host);`;

export const SERVER_ARGS: readonly string[] = ['--eval', SERVER, '--'];

export function defectiveTarget(defect: string): Target {
  let invocations = 0;
  const invoke = async (node: NodeInfo, { f, key, value }: Op): Promise<Value | void> => {
    invocations += 1;
    if (f === 'read') {
      const read = await request(node, 'GET', key);
      return defect === 'returns strings' && read !== null ? JSON.stringify(read) : read;
    }
    if (defect === 'calls a misspelled function') throw new ReferenceError('reqest is not defined');
    if (defect === 'fails late' && invocations > 20)
      throw new TypeError('body.map is not a function');
    if (defect === 'throws') throw new Error(`cannot log in at postgres://app:hunter22@db/shop`);
    if (defect === 'never writes') return;
    if (f === 'cas') return 'mismatch';
    await request(node, f === 'append' ? 'POST' : f === 'delete' ? 'DELETE' : 'PUT', key, value);
    return defect === 'returns its argument' ? value : undefined;
  };
  return {
    name: 'defective',
    operations: [
      'read',
      'write',
      'append',
      'delete',
      ...(defect === 'hides mismatches' ? ['cas'] : []),
    ],
    usualNodes: 1,
    ...(defect === 'has its own patterns' && { panicPatterns: [/^LISTENING/i] }),
    program: ({ name, listen, dataDir }) => ({
      command: process.execPath,
      args: [...SERVER_ARGS, listen.host, String(listen.port), name, dirname(dataDir), defect],
    }),
    async ready(node) {
      if (defect === 'is never ready') throw new ReferenceError('pnig is not defined');
      await request(node, 'GET', 0);
    },
    async setup() {
      if (defect === 'fails to set up') throw new Error('no such schema');
    },
    async connect(node) {
      if (defect === 'cannot connect') throw new Error('too many connections');
      const mishandle = (error: unknown): never => {
        if (defect !== 'mishandles errors after a fault') throw error;
        throw new TypeError("Cannot read properties of undefined (reading 'status')");
      };
      return { invoke: (op) => invoke(node, op).catch(mishandle), close: async () => {} };
    },
    async peek(node, key) {
      const value = await request(node, 'GET', key);
      if (node.name !== 'n2') return { value };
      if (defect === 'has a lagging replica') return { value: null };
      return { value: defect === 'has a divergent replica' && key === 0 ? -1 : value };
    },
  };
}

async function request(node: NodeInfo, method: string, key: number, value?: Value): Promise<Value> {
  const body = value === undefined ? null : JSON.stringify(value);
  const url = `http://${node.host}:${node.port}/${node.run}-${key}`;
  const response = await fetch(url, { method, body, headers: { connection: 'close' } });
  if (!response.ok) throw new Definite(await response.text());
  return (await response.json()) as Value;
}
