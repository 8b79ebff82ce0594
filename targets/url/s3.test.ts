/** Tests how the S3 client classifies the responses that a healthy server does not give. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { outcomeFromError, outcomeFromResponse } from '../../src/base/client-outcome.ts';
import type { Op } from '../../src/base/operation.ts';
import { keyPrefix } from '../shared/key-prefix.ts';
import { loadUrl } from './url-client.case.ts';

const { signal } = new AbortController();
const error = (code: string): string => `<Error><Code>${code}</Code><Message>why</Message></Error>`;
const READ = { f: 'read', key: 1, value: null };
const LIST = { f: 'list', key: 1, value: null };
const WRITE = { f: 'write', key: 1, value: 1 };
const CREATE = { f: 'cas', key: 1, value: [null, 1] };

beforeEach(() => {
  vi.stubEnv('AWS_ACCESS_KEY_ID', 'app').stubEnv('AWS_SECRET_ACCESS_KEY', 's3-secret');
});

/** `respond` receives the names of the conditional headers of a request. */
async function serve(
  respond: (condition: string | undefined) => readonly [number, string],
): ReturnType<typeof loadUrl> {
  const server = createServer(({ headers }, response) => {
    const [status, body] = respond(Object.keys(headers).find((name) => name.startsWith('if-')));
    response.writeHead(status, { connection: 'close', etag: '"a"' }).end(body);
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return loadUrl({ address: `s3://127.0.0.1:${(server.address() as AddressInfo).port}/bucket` });
}

test.each<[Op, number, string, object]>([
  [READ, 404, error('NoSuchKey'), { type: 'ok', value: null }],
  [READ, 404, error('NoSuchBucket'), { type: 'fail' }],
  [READ, 404, 'no route', { type: 'fail' }],
  [LIST, 200, '<ListBucketResult><Contents>', { type: 'fail' }],
  [
    LIST,
    200,
    '<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>',
    { type: 'fail' },
  ],
  [WRITE, 202, '', { type: 'info' }],
  [WRITE, 503, error('SlowDown'), { type: 'info', error: 'HTTP 503 SlowDown: why' }],
  [WRITE, 503, error('XMinioServerNotInitialized'), { type: 'fail' }],
  [CREATE, 412, error('PreconditionFailed'), { type: 'fail', error: 'mismatch' }],
  [CREATE, 409, error('ConditionalRequestConflict'), { type: 'fail', error: 'conflict' }],
  [CREATE, 500, error('InternalError'), { type: 'info' }],
  [{ ...CREATE, value: [1, 2] }, 500, error('InternalError'), { type: 'fail' }],
])('%j with the response %i %s is %j', async (op, status, body, expected) => {
  const { target, nodes } = await serve(() => [status, body]);
  const client = await target.connect(nodes[0], signal);
  const outcome = await client.invoke(op, signal).then(
    (response) => outcomeFromResponse(op, response),
    (thrown: unknown) => outcomeFromError(op, thrown),
  );
  expect(outcome).toMatchObject(expected);
});

test.each([
  [200, 'does not enforce If-None-Match: it accepted a write whose condition was false'],
  [412, 'does not enforce If-None-Match: it rejected a write whose condition was true'],
  [501, 'does not support If-None-Match: HTTP 501 NotImplemented: why'],
])(
  'a store that responds to every condition with %i can run only workloads without them',
  async (status, message) => {
    const { target, nodes } = await serve((condition) =>
      condition ? [status, error('NotImplemented')] : [200, '1'],
    );
    await expect(target.setup?.(nodes, signal)).rejects.toThrow(message);
    await target.forOperations?.(['read', 'write']).setup?.(nodes, signal);
  },
);

test.each([
  's3://host',
  's3://host/a b',
  's3://host/bucket/../other',
  's3://me:pw@host/bucket',
  's3://host/bucket?a=1',
])('rejects %s', async (address) => {
  await expect(loadUrl({ address })).rejects.toThrow('an S3 URL needs a bucket');
});

test('stops removing objects that the store keeps listing', async () => {
  let listing = '';
  const { target, nodes } = await serve(() => [200, listing]);
  listing = `<Version><Key>${keyPrefix(nodes[0])}/1</Key><VersionId>null</VersionId></Version>`;
  await expect(target.teardown?.(nodes, signal)).rejects.toThrow('still lists the objects');
});

test('requires credentials in the environment', async () => {
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', '');
  await expect(loadUrl({ address: 's3://host/bucket' })).rejects.toThrow('needs credentials');
});
