/** A target for the store in `server.ts`. `STORE_FIXES=log,cache` fixes either or both of its defects. */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { NodeInfo, Op, Target, Value } from '../../src/api.ts';

const PRIMARY = 'n1';

const store: Target = {
  name: 'two-defects',
  operations: ['read', 'write'],
  usualNodes: 3,
  usualWorkload: 'register',
  failoverMs: 1000,
  fixedLeader: true,
  survives: { data: 'disk' },

  program({ listen, peers, dataDir }) {
    const server = fileURLToPath(new URL('server.ts', import.meta.url));
    const primary = peers.find(({ name }) => name === PRIMARY);
    const role =
      primary === undefined
        ? ['--log', join(dataDir, 'log')]
        : ['--primary', `http://${primary.host}:${primary.port}`];
    const fixes = `--fix=${process.env['STORE_FIXES'] ?? ''}`;
    const addresses = [`${listen.host}:${listen.port}`, `${listen.host}:${listen.peerPort}`];
    return { command: process.execPath, args: [server, ...role, fixes, ...addresses] };
  },

  async ready(node, signal) {
    await invoke(node, { f: 'read', key: -1, value: null }, signal);
  },

  async connect(node) {
    return { invoke: (op, signal) => invoke(node, op, signal), close: async () => {} };
  },
};

/** Every error leaves the operation indeterminate, because the primary may have received it. */
async function invoke(
  { host, port, run }: NodeInfo,
  { f, key, value }: Op,
  signal: AbortSignal,
): Promise<Value | void> {
  const request =
    f === 'write' ? { signal, method: 'PUT', body: JSON.stringify(value) } : { signal };
  const response = await fetch(`http://${host}:${port}/${run}-${key}`, request);
  const body = await response.text();
  if (!response.ok) throw new Error(body);
  return f === 'read' ? (JSON.parse(body) as Value) : undefined;
}

export default store;
