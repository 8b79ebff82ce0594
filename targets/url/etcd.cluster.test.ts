/** Tests the clients for etcd URLs and for HTTP templates against etcd's v3 and v2 APIs. */
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, request, type RequestListener } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo, Server } from 'node:net';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { findProgram } from '../../src/cluster/target/find-program.ts';
import { b64 } from '../etcd/client.ts';
import { loadUrl, PASSWORD, type ServerContext, testUrlClient } from './url-client.case.ts';

const etcd = findProgram({ program: 'etcd', package: 'etcd-server' });
/** etcd 3.6 removed the v2 API. */
const hasV2 =
  etcd !== undefined && String(spawnSync(etcd, ['--help']).output).includes('--enable-v2');

/** Starts etcd, and returns its ports and a function that sends a request and returns the JSON response. */
async function startEtcd(context: ServerContext, ...flags: string[]) {
  const [plain, tls, peer] = context.ports;
  const urls = `http://127.0.0.1:${plain},https://127.0.0.1:${tls}`;
  context.spawn(
    'etcd',
    `--listen-client-urls=${urls}`,
    `--advertise-client-urls=${urls}`,
    `--listen-peer-urls=http://127.0.0.1:${peer}`,
    '--bcrypt-cost=4',
    '--heartbeat-interval=10',
    '--election-timeout=100',
    `--cert-file=${context.cert}`,
    `--key-file=${context.key}`,
    ...flags,
  );
  const send = async (line: string, body?: object, authorization?: string): Promise<unknown> => {
    const [method = '', path] = line.split(' ');
    const response = await fetch(`http://127.0.0.1:${plain}${path}`, {
      method,
      body: body === undefined ? null : JSON.stringify(body),
      headers: { 'content-type': 'application/json', ...(authorization && { authorization }) },
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`${line}: ${text}`);
    return JSON.parse(text || 'null');
  };
  await vi.waitFor(() => send('POST /v3/kv/put', { key: b64('other') }), { timeout: 20_000 });
  return { ports: { plain, tls }, send };
}

describe.runIf(etcd)('etcd', () => {
  let server: Awaited<ReturnType<typeof startEtcd>>;
  const asRoot = async (method: string, body: object): Promise<unknown> => {
    const login = { name: 'root', password: PASSWORD };
    const { token } = (await server.send('POST /v3/auth/authenticate', login)) as { token: string };
    return server.send(`POST /v3/${method}`, body, token);
  };

  testUrlClient({
    rejection: /invalid user ID or password/,
    commitRequest: /POST \/v3\/kv\/put/,
    async start(context) {
      server = await startEtcd(context);
      for (const name of ['root', 'app']) {
        await server.send('POST /v3/auth/user/add', { name, password: PASSWORD });
        await server.send('POST /v3/auth/role/add', { name });
        await server.send('POST /v3/auth/user/grant', { user: name, role: name });
      }
      const perm = { permType: 'READWRITE', key: b64('hermes_'), range_end: b64('hermes`') };
      await server.send('POST /v3/auth/role/grant', { name: 'app', perm });
      await server.send('POST /v3/auth/enable', {});
      const all = { key: b64('\0'), range_end: b64('\0') };
      return {
        ports: server.ports,
        url: ({ port, password, tls }) =>
          `etcd${tls ? 's' : ''}://app:${password}@127.0.0.1:${port}`,
        contents: async () => ((await asRoot('kv/range', all)) as { kvs: unknown }).kvs,
      };
    },
  });

  test('renews a revoked token, and applies the write once', async () => {
    const address = `etcd://app:${PASSWORD}@127.0.0.1:${server.ports.plain}`;
    const { target, nodes } = await loadUrl({ address });
    const signal = AbortSignal.timeout(20_000);
    const client = await target.connect(nodes[0], signal);
    onTestFinished(() => client.close());
    const revision = await client.invoke({ f: 'put', key: 1, value: 1 }, signal);
    await asRoot('auth/user/changepw', { name: 'app', password: PASSWORD });
    expect(await client.invoke({ f: 'put', key: 1, value: 2 }, signal)).toBe(Number(revision) + 1);
    expect(target.storeWide).toEqual(['compact']);
  });
});

describe.runIf(hasV2)('the template that hermes new client writes', () => {
  const proxies: Server[] = [];
  afterAll(() => proxies.forEach((proxy) => proxy.close()));

  testUrlClient({
    rejection: /HTTP 401 wrong password/,
    commitRequest: /^PUT /,
    async start(context) {
      const { ports, send } = await startEtcd(context, '--enable-v2');
      // A proxy checks the password, because the v2 API spends 100 ms on bcrypt for every request.
      const forward: RequestListener = (incoming, response) => {
        const { method, url: path, headers } = incoming;
        if (headers.authorization !== `Basic ${btoa(`app:${PASSWORD}`)}`)
          return void response.writeHead(401).end('wrong password');
        const options = { host: '127.0.0.1', port: ports.plain, method, path, headers };
        const upstream = request(options, (reply) =>
          reply.pipe(response.writeHead(reply.statusCode ?? 502)),
        );
        incoming.pipe(upstream.on('error', () => response.destroy()));
      };
      const listen = async (proxy: Server): Promise<number> => {
        proxies.push(proxy);
        await once(proxy.listen(0, '127.0.0.1'), 'listening');
        return (proxy.address() as AddressInfo).port;
      };
      const certificates = { cert: readFileSync(context.cert), key: readFileSync(context.key) };
      return {
        ports: {
          plain: await listen(createServer(forward)),
          tls: await listen(createTlsServer(certificates, forward)),
        },
        url: ({ port, password, tls }) =>
          `http${tls ? 's' : ''}://app:${password}@127.0.0.1:${port}`,
        client: fileURLToPath(new URL('../../examples/new/client.yaml', import.meta.url)),
        contents: () => send('GET /v2/keys'),
      };
    },
  });
});
