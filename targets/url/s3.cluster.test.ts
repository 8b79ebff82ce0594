/** Tests the client for S3 URLs against a single MinIO server. */
import { createHash } from 'node:crypto';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { findProgram } from '../../src/cluster/target/find-program.ts';
import { aws4 } from './s3/signer.ts';
import { loadUrl, PASSWORD, terminateTls, testUrlClient } from './url-client.case.ts';

const server = findProgram({
  program: 'minio',
  package: 'minio-server',
  folders: ['/opt/minio-server/bin'],
});

describe.runIf(server)('s3', () => {
  let host: string;
  const { signal } = new AbortController();

  async function request(method: string, path: string, body = ''): Promise<string> {
    const headers = { 'content-md5': createHash('md5').update(body).digest('base64') };
    const credentials = { accessKeyId: 'app', secretAccessKey: PASSWORD };
    const signed = aws4.sign({ service: 's3', host, method, path, headers, body }, credentials);
    const init = {
      method,
      headers: signed.headers as Record<string, string>,
      ...(body && { body }),
    };
    const response = await fetch(`http://${host}${path}`, init);
    expect(response.status).toBe(200);
    return response.text();
  }
  const load = (path: string): ReturnType<typeof loadUrl> => {
    vi.stubEnv('AWS_SECRET_ACCESS_KEY', PASSWORD);
    return loadUrl({ address: `s3://${host}/${path}` });
  };

  testUrlClient({
    rejection: /SignatureDoesNotMatch/,
    commitRequest: /^PUT /,
    // MinIO's conditional writes are not atomic (docs/reports/minio-versioned-write.md), so the mix has no `cas`.
    flags: ['--mix', 'read=2,write=2,delete=1'],
    async start(context) {
      const [plain, tls] = context.ports;
      host = `127.0.0.1:${plain}`;
      vi.stubEnv('AWS_ACCESS_KEY_ID', 'app');
      const env = ['ROOT_USER=app', `ROOT_PASSWORD=${PASSWORD}`, 'UPDATE=off', 'BROWSER=off'];
      context.spawn(
        'env',
        ...env.map((each) => `MINIO_${each}`),
        server as string,
        'server',
        '--address',
        host,
        'data',
      );
      await terminateTls(context, tls, plain);
      await vi.waitFor(() => request('PUT', '/test'), { timeout: 30_000 });
      // With versioning, a plain delete would leave every value of the run in the bucket.
      await request(
        'PUT',
        '/test?versioning',
        '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>',
      );
      await request('PUT', '/test/hermes_other', 'kept');
      return {
        ports: { plain, tls },
        url(url) {
          vi.stubEnv('AWS_SECRET_ACCESS_KEY', url.password);
          return `${url.tls ? 's3s' : 's3'}://127.0.0.1:${url.port}/test`;
        },
        contents: () => request('GET', '/test?versions'),
      };
    },
  });

  test("a missing bucket ends the run with the server's reason", async () => {
    const { target, nodes } = await load('missing');
    await expect(target.ready(nodes[0], signal)).rejects.toMatchObject({
      message: expect.stringContaining('NoSuchBucket'),
      hint: expect.stringContaining('Create the bucket'),
    });
  });

  test('leaves no delete marker in a bucket whose versioning is suspended', async () => {
    await request('PUT', '/suspended');
    const versioning =
      '<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>';
    await request('PUT', '/suspended?versioning', versioning);
    const { target, nodes } = await load('suspended');
    const client = await target.connect(nodes[0], signal);
    onTestFinished(() => client.close());
    await client.invoke({ f: 'write', key: 1, value: 1 }, signal);
    await client.invoke({ f: 'write', key: 2, value: 2 }, signal);
    await client.invoke({ f: 'delete', key: 2, value: null }, signal);
    await target.teardown?.(nodes, AbortSignal.timeout(20_000));
    expect(await request('GET', '/suspended?versions')).not.toContain('<Key>');
  });

  test('lists and removes more objects than fit in one response, under the prefix of the URL (nightly)', async () => {
    await request('PUT', '/plain');
    const { target, nodes } = await load('plain/some/prefix');
    const client = await target.connect(nodes[0], signal);
    onTestFinished(() => client.close());
    const values = Array.from({ length: 1_005 }, (_, i) => i);
    for (const value of values) await client.invoke({ f: 'insert', key: 1, value }, signal);
    const listed = await client.invoke({ f: 'list', key: 1, value: null }, signal);
    expect((listed as number[]).toSorted((a, b) => a - b)).toEqual(values);
    expect(await request('GET', '/plain?max-keys=1')).toContain('<Key>some/prefix/hermes_');
    await target.teardown?.(nodes, signal);
    expect(await request('GET', '/plain')).not.toContain('<Key>');
  });
});
