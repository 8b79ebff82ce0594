/**
 * Tests how the client handles responses that a healthy etcd does not send, replayed in the formats of several
 * versions.
 */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { outcomeFromResponse, outcomeFromError } from '../src/base/client-outcome.ts';
import type { Op, Outcome } from '../src/base/operation.ts';
import { parseAddresses } from '../src/cluster/open-unmanaged.ts';
import type { NodeInfo } from '../src/cluster/target/node-info.ts';
import etcd from './etcd.ts';

const { signal } = new AbortController();
const WRITE = { f: 'write', key: 1, value: 1 };
const WATCH = { f: 'watch', key: 0, value: 5 };
const ACQUIRE = { f: 'acquire', key: 1, value: null };

type Respond = (method: string) => readonly [status: number, ...lines: object[]];

async function gateway(respond: Respond): Promise<(op: Op) => Promise<Outcome>> {
  const server = createServer(({ url = '' }, response) => {
    const [status, ...lines] = respond(url.replace('/v3/', ''));
    response.writeHead(status).end(lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const [node] = parseAddresses(`127.0.0.1:${(server.address() as AddressInfo).port}`, 'run', etcd);
  const client = await etcd.connect(node as NodeInfo, signal);
  onTestFinished(async () => {
    await client.close();
    server.close();
  });
  return (op) =>
    client.invoke(op, signal).then(
      (value) => outcomeFromResponse(op, value),
      (error: Error) => outcomeFromError(op, error),
    );
}

test.each([
  ['etcdserver: too many requests', 'fail'],
  ['etcdserver: permission denied', 'fail'],
  ['etcdserver: request timed out', 'info'],
  ['etcdserver: leader changed', 'info'],
  ['etcdserver: mvcc: database space exceeded', 'info'],
])('records a write that gets "%s" as %s', async (message, type) => {
  const invoke = await gateway(() => [503, { code: 14, message }]);
  expect(await invoke(WRITE)).toMatchObject({ type, error: expect.stringContaining(message) });
});

test('reports the HTTP status of a server that is not etcd', async () => {
  const invoke = await gateway(() => [404]);
  expect(await invoke(WRITE)).toEqual({ type: 'info', error: 'HTTP status 404 from /v3/kv/put' });
});

test.each(['error', 'message'])('recognises a repeated compaction from "%s"', async (field) => {
  const text = 'etcdserver: mvcc: required revision has been compacted';
  const invoke = await gateway(() => [400, { code: 11, [field]: text }]);
  expect(await invoke({ f: 'compact', key: 0, value: 5 })).toMatchObject({ type: 'ok' });
});

test.each([200, 503])('ends a watch on an error line (status %i)', async (status) => {
  const created = status === 200 ? [{ result: { header: { revision: '4' }, created: true } }] : [];
  const invoke = await gateway(() => [status, ...created, { error: { code: 14, message: 'EOF' } }]);
  expect(await invoke(WATCH)).toMatchObject({
    type: 'fail',
    error: expect.stringContaining('EOF'),
  });
});

test('waits for the changes of a new watch, however large they are', async () => {
  // The timeout of the watch must not depend on the machine's speed.
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const kv = { key: btoa('run/1'), value: btoa('7'.padEnd(4_000_000)), mod_revision: '5' };
  const invoke = await gateway(() => [
    200,
    { result: { created: true } },
    { result: { events: [{ kv }] } },
  ]);
  expect(await invoke(WATCH)).toMatchObject({ type: 'ok', result: [[5, 1, 7]] });
});

test('requests a new lease after the old one expires', async () => {
  let grants = 0;
  const invoke = await gateway((method) => {
    if (method === 'lease/grant') return [200, { ID: String(++grants) }];
    return grants === 1
      ? [404, { code: 5, message: 'etcdserver: requested lease not found' }]
      : [200, { succeeded: true }];
  });
  expect(await invoke(ACQUIRE)).toMatchObject({ type: 'fail' });
  expect(await invoke(ACQUIRE)).toMatchObject({ type: 'ok' });
});

test.each([
  [undefined, 'ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL'],
  ['3.6.14', 'ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL'],
  ['3.7.0-rc.0', 'ETCD_WATCH_PROGRESS_NOTIFY_INTERVAL'],
  ['3.10.1', 'ETCD_WATCH_PROGRESS_NOTIFY_INTERVAL'],
])('starts etcd %s with %s', (version, name) => {
  const [node] = parseAddresses('127.0.0.1:1', 'run', etcd);
  const start = {
    bootstrap: true,
    initialMembers: ['n1'],
    ...(version !== undefined && { version }),
  };
  expect(etcd.program?.(node as NodeInfo, start).env).toEqual({ [name]: '1s' });
});
