/** Tests the HTTP client against servers that misbehave. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { outcomeFromError, outcomeFromResponse } from '../../src/base/client-outcome.ts';
import type { Op, Outcome } from '../../src/base/operation.ts';
import { parseAddresses } from '../../src/cluster/open-unmanaged.ts';
import type { NodeInfo } from '../../src/cluster/target/node-info.ts';
import type { Target } from '../../src/cluster/target.ts';
import { LoginError } from '../../src/cluster/target/login-error.ts';
import { loadUrlTarget } from '../../src/cluster/target/url-target.ts';
import { testDirectory } from '../../src/history/directory.case.ts';

const dir = testDirectory();
const { signal } = new AbortController();
const WRITE = { f: 'write', key: 1, value: 7 };
const TEMPLATE = {
  read: { get: '/{key}', absent: 404 },
  write: { put: '/{key}?v={value}' },
  cas: { post: '/{key}?v={value}&old={expected}', mismatch: 412 },
};

interface Server {
  readonly host: string;
  readonly requests: IncomingMessage[];
  close(): void;
}

async function serve(
  respond: (response: ServerResponse, request: IncomingMessage) => unknown,
): Promise<Server> {
  const requests: IncomingMessage[] = [];
  const server = createServer((request, response) => {
    requests.push(request);
    respond(response, request);
  }).listen(0, '127.0.0.1');
  const close = (): void => void server.close();
  onTestFinished(close);
  await once(server, 'listening');
  return { host: `127.0.0.1:${(server.address() as AddressInfo).port}`, requests, close };
}

async function open(
  hosts: string,
  fields: object = {},
): Promise<{ target: Target; node: NodeInfo; invoke: (op: Op) => Promise<Outcome> }> {
  const address = `http://${hosts}`;
  const file = join(dir, 'kv.json');
  writeFileSync(file, JSON.stringify({ ...TEMPLATE, ...fields }));
  const target = await loadUrlTarget({ address, client: file });
  const node = parseAddresses(address, 'run', target)[0] as NodeInfo;
  const client = await target.connect(node, signal);
  onTestFinished(() => client.close());
  const invoke = (op: Op): Promise<Outcome> =>
    client.invoke(op, signal).then(
      (response) => outcomeFromResponse(op, response),
      (error: unknown) => outcomeFromError(op, error),
    );
  return { target, node, invoke };
}

test('sends the path, the parameters and the credentials of the URL', async () => {
  const { host, requests } = await serve((response) => response.end());
  await (await open(`me:sesame@${host}/my api/?dc=1`)).invoke(WRITE);
  expect(requests).toMatchObject([
    {
      url: expect.stringMatching(/^\/my%20api\/hermes_run_\w+_1\?v=7&dc=1$/),
      headers: { host, authorization: `Basic ${btoa('me:sesame')}` },
    },
  ]);
});

test('does not resend a write when a reused connection is closed', async () => {
  const server = await serve((response) =>
    server.requests.length === 1 ? response.end() : response.destroy(),
  );
  const { invoke } = await open(server.host);
  expect([await invoke(WRITE), await invoke(WRITE)]).toMatchObject([
    { type: 'ok' },
    { type: 'info' },
  ]);
  expect(server.requests).toHaveLength(2);
  expect(server.requests[1]?.socket).toBe(server.requests[0]?.socket);
});

test.each([
  [undefined, 'info'],
  [[200, 202], 'ok'],
])('with ok: %j, a write with the response 202 is %s', async (ok, type) => {
  const { host } = await serve((response) => response.writeHead(202).end());
  const { invoke } = await open(host, { write: { ...TEMPLATE.write, ok } });
  expect(await invoke(WRITE)).toMatchObject({ type });
});

test('a refused connection is a definite failure', async () => {
  const { host, close } = await serve(() => {});
  close();
  const outcome = await (await open(host)).invoke(WRITE);
  expect(outcome).toEqual({ type: 'fail', error: 'connection refused', unavailable: true });
});

test('without a create entry, does not send a compare-and-set that expects an absent key', async () => {
  const { host, requests } = await serve((response) => response.end());
  const outcome = await (await open(host)).invoke({ f: 'cas', key: 1, value: [null, 1] });
  expect(outcome).toEqual({ type: 'fail', error: 'the template has no "create" entry' });
  expect(requests).toEqual([]);
});

test.each([
  [307, 'http', true, 'ok'],
  [308, 'http', true, 'ok'],
  [302, 'http', true, 'info'],
  [307, 'https', true, 'info'],
  [307, 'http', false, 'info'],
])('a %i to %s (addressed: %s) yields %s', async (status, scheme, isAddressed, type) => {
  const leader = await serve((response) => response.end());
  const follower = await serve((response, { url }) =>
    response.writeHead(status, { location: `${scheme}://${leader.host}${url}` }).end(),
  );
  const { invoke } = await open(isAddressed ? `${follower.host},${leader.host}` : follower.host);
  expect(await invoke(WRITE)).toMatchObject({ type });
  expect(leader.requests.map(({ method }) => method)).toEqual(type === 'ok' ? ['PUT'] : []);
});

test('with redirects: false, a redirected write is indeterminate and is not sent again', async () => {
  const { host, requests } = await serve((r) => r.writeHead(307, { location: '/leader' }).end());
  expect(await (await open(host, { redirects: false })).invoke(WRITE)).toMatchObject({
    type: 'info',
  });
  expect(requests).toHaveLength(1);
});

test('stops following a cycle of redirects', async () => {
  const { host, requests } = await serve((r) => r.writeHead(307, { location: '/again' }).end());
  const outcome = await (await open(host)).invoke(WRITE);
  expect(outcome).toEqual({ type: 'info', error: 'HTTP 307 redirect to /again' });
  expect(requests).toHaveLength(6);
});

test.each<[string, (response: ServerResponse) => unknown]>([
  ['exceeds 16 MiB', (r) => r.end(Buffer.alloc(17 * 2 ** 20))],
  [
    'connection lost',
    (r) => r.writeHead(200, { 'content-length': 2 }).write('1', () => r.destroy()),
  ],
])('a read fails with "%s"', async (error, respond) => {
  const { invoke } = await open((await serve(respond)).host);
  const outcome = await invoke({ f: 'read', key: 1, value: null });
  expect(outcome).toEqual({ type: 'fail', error: expect.stringContaining(error) });
});

test('reports a rejected login without the value of a variable', async () => {
  vi.stubEnv('TENANT', 'tenant-4711');
  const { host } = await serve((r, { headers }) => r.writeHead(403).end(`bad ${headers['x-id']}`));
  const { target, node } = await open(host, { headers: { 'X-Id': '${TENANT}' } });
  await expect(target.ready(node, signal)).rejects.toThrow(LoginError);
  await expect(target.ready(node, signal)).rejects.toThrow(/HTTP 403 bad \*\*\*$/);
});

test.each([
  [
    405,
    'no PUT',
    '"write" (PUT /{key}?v={value}) did not succeed on any node. n1: HTTP 405 no PUT',
  ],
  [200, '{"v":1}', '"read" (GET /{key}) did not succeed on any node. n1: "value" selects no'],
  [200, '1', '"cas" succeeded although the key held 1 and {expected} was -1'],
])('setup explains a store that always responds with %i %s', async (status, body, message) => {
  const { target, node } = await open((await serve((r) => r.writeHead(status).end(body))).host);
  await target.ready(node, signal);
  await expect(target.setup?.([node], AbortSignal.timeout(1_000))).rejects.toThrow(message);
});

const VERSIONED = {
  read: { get: '/{key}', absent: 404, version: { header: 'ETag' } },
  cas: { put: '/{key}?v={value}', headers: { 'If-Match': '{version}' }, mismatch: 412 },
  create: { put: '/{key}?v={value}', headers: { 'If-None-Match': '*' }, mismatch: 412 },
  delete: { delete: '/{key}', headers: { 'If-Match': '{version}' }, mismatch: 412 },
};

/** Serves a store with ETags, which disregards the header `ignored`. `afterRead` can interleave another client. */
async function serveVersions(
  ignored?: string,
): Promise<Server & { values: Map<string, string>; afterRead?: () => void }> {
  const values = new Map<string, string>();
  const store: Awaited<ReturnType<typeof serveVersions>> = {
    values,
    ...(await serve((response, { method, url = '', headers }) => {
      const { pathname, searchParams } = new URL(url, 'http://store');
      const value = values.get(pathname);
      const etag = `"${value}"`;
      if (method === 'GET') {
        store.afterRead?.();
        return response.writeHead(value === undefined ? 404 : 200, { etag }).end(value);
      }
      if (ignored !== undefined) headers[ignored] = undefined;
      const { 'if-match': match = etag, 'if-none-match': none } = headers;
      if (match !== etag || (none && value !== undefined)) return response.writeHead(412).end();
      if (method === 'DELETE') values.delete(pathname);
      else values.set(pathname, searchParams.get('v') as string);
      return response.end();
    })),
  };
  return store;
}

test('a versioned compare-and-set compares the value, and then writes if the version is unchanged', async () => {
  const store = await serveVersions();
  const { target, node, invoke } = await open(store.host, VERSIONED);
  const cas = (expected: number | null, next: number): Promise<Outcome> =>
    invoke({ f: 'cas', key: 1, value: [expected, next] });
  const mismatch = { type: 'fail', error: 'mismatch' };
  expect([
    await cas(1, 2),
    await cas(null, 1),
    await cas(null, 2),
    await cas(1, 2),
    await cas(1, 3),
  ]).toMatchObject([mismatch, { type: 'ok' }, mismatch, { type: 'ok' }, mismatch]);
  store.afterRead = () => store.values.forEach((_, key) => store.values.set(key, '9'));
  expect(await cas(2, 4)).toEqual({ type: 'fail', error: 'conflict' });
  delete store.afterRead;
  await target.setup?.([node], signal);
  expect(store.values.size).toBe(2);
  await target.teardown?.([node], signal);
  expect(store.values.size).toBe(0);
});

test.each<[string, (response: ServerResponse) => unknown]>([
  ['HTTP 500', (r) => r.writeHead(500).end()],
  ['no etag in HTTP 200 1', (r) => r.end('1')],
])(
  'a versioned update fails without being sent if its read yields "%s"',
  async (error, respond) => {
    const { host, requests } = await serve(respond);
    const outcome = await (await open(host, VERSIONED)).invoke({ f: 'cas', key: 1, value: [1, 2] });
    expect(outcome).toEqual({ type: 'fail', error, unavailable: true });
    expect(requests.map(({ method }) => method)).toEqual(['GET']);
  },
);

test.each([
  ['if-match', '"cas" succeeded with an outdated version'],
  ['if-none-match', '"create" succeeded although the key existed'],
])('setup rejects a store that ignores %s', async (header, message) => {
  const { target, node } = await open((await serveVersions(header)).host, VERSIONED);
  await expect(target.setup?.([node], signal)).rejects.toThrow(message);
});

test('a template with create but without cas creates keys, and names what it cannot test', async () => {
  const fields = { ...VERSIONED, write: undefined, cas: undefined };
  const { target, node, invoke } = await open((await serveVersions()).host, fields);
  await target.setup?.([node], signal);
  expect(await invoke({ f: 'cas', key: 1, value: [null, 1] })).toMatchObject({ type: 'ok' });
  expect(target.warnings?.({ name: 'rmw', mix: { read: 1, write: 0, cas: 1, add: 0 } })).toEqual([
    'the template has no entry for write, add, cas, so that part of the workload rmw is not tested',
  ]);
  expect(target.warnings?.({ name: 'crud', mix: { read: 1, delete: 1, cas: 0 } })).toEqual([]);
});

test.each<[object, number, string, string]>([
  [{}, 503, '', ''],
  [{ value: 'raft.self' }, 200, '{"raft":{"self":false}}', '{"raft":{"self":"true"}}'],
  [{ value: 'state', equals: 'Leader' }, 200, '{"state":"Follower"}', '{"state":"Leader"}'],
])('finds the leader with %j', async (fields, followerStatus, followerBody, leaderBody) => {
  const follower = await serve((r) => r.writeHead(followerStatus).end(followerBody));
  const leader = await serve((r) => r.end(leaderBody));
  const hosts = `${follower.host},${leader.host}`;
  const { target } = await open(hosts, { leader: { get: '/status', ...fields } });
  const nodes = parseAddresses(`http://${hosts}`, 'run', target);
  expect(await target.leader?.(nodes)).toBe('n2');
  expect(await target.leader?.(nodes.slice(0, 1))).toBeUndefined();
});

test('a built-in template sends the token of its environment variable, and the mode selects its reads', async () => {
  vi.stubEnv('CONSUL_HTTP_TOKEN', 'consul-token');
  const { host, requests } = await serve((r) => r.writeHead(404).end());
  const address = `http://${host}`;
  const target = await loadUrlTarget({ address, client: 'consul' });
  const [node] = parseAddresses(address, 'run', target) as [NodeInfo];
  await target.ready(node, signal);
  await target.inMode?.('stale').ready(node, signal);
  expect(
    requests.map(({ url, headers }) => [url?.split('?')[1], headers['x-consul-token']]),
  ).toEqual([
    ['consistent', 'consul-token'],
    ['stale', 'consul-token'],
  ]);
  await expect(loadUrlTarget({ address, client: 'consol' })).rejects.toThrow('no such template');
});

test('a sealed Vault is not ready, but a standby is', async () => {
  let error = 'Vault is sealed';
  const { host } = await serve((response) =>
    response.writeHead(503).end(`{"errors":["${error}"]}`),
  );
  const address = `http://${host}`;
  const target = await loadUrlTarget({ address, client: 'vault' });
  const node = parseAddresses(address, 'run', target)[0] as NodeInfo;
  await expect(target.ready(node, signal)).rejects.toThrow('Vault is sealed');
  error = 'no active Vault instance found';
  await expect(target.ready(node, signal)).resolves.toBeUndefined();
});
