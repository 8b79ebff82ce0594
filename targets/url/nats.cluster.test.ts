/** Tests the client for NATS URLs against a single server. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { Unavailable } from '../../src/base/operation.ts';
import { findProgram } from '../../src/cluster/target/find-program.ts';
import { requestJson, withConnection } from '../nats/connection.ts';
import { loadUrl, PASSWORD, testUrlClient } from './url-client.case.ts';

const server = findProgram({ program: 'nats-server', package: 'nats-server' });

describe.runIf(server)('nats', () => {
  let address: string;

  testUrlClient({
    rejection: /Authorization Violation/i,
    commitRequest: /PUB \$KV\./,
    async start(context) {
      const [port] = context.ports;
      const config = {
        listen: `127.0.0.1:${port}`,
        jetstream: { store_dir: context.dir },
        authorization: { user: 'app', password: PASSWORD, timeout: 30 },
        tls: { cert_file: context.cert, key_file: context.key, timeout: 30 },
        allow_non_tls: true,
      };
      writeFileSync(join(context.dir, 'nats.conf'), JSON.stringify(config, null, 2));
      context.spawn(server as string, '--config', 'nats.conf');
      address = `nats://app:${PASSWORD}@127.0.0.1:${port}`;
      const { nodes } = await loadUrl({ address });
      const contents = (): Promise<unknown> =>
        withConnection(
          nodes[0],
          { user: 'app', password: PASSWORD },
          AbortSignal.timeout(20_000),
          (connection) => requestJson(connection, '$JS.API.STREAM.NAMES', {}, { timeout: 20_000 }),
        );
      await vi.waitFor(contents, { timeout: 20_000 });
      return {
        ports: { plain: port, tls: port },
        url: (url) => `${url.tls ? 'tls' : 'nats'}://app:${url.password}@127.0.0.1:${url.port}`,
        contents,
      };
    },
  });

  test('a drain waits for the redelivery of an element that was not acknowledged', async () => {
    const { target, nodes } = await loadUrl({ address });
    const signal = AbortSignal.timeout(30_000);
    await target.setup?.(nodes, signal);
    const client = await target.connect(nodes[0], signal);
    onTestFinished(() => client.close());
    const dequeue = { f: 'dequeue', key: 0, value: null, final: true } as const;
    await client.invoke({ f: 'enqueue', key: 0, value: 7 }, signal);
    await expect(client.invoke(dequeue, AbortSignal.abort())).rejects.toThrow(Unavailable);
    const next = (): Promise<unknown> =>
      vi.waitFor(() => client.invoke(dequeue, signal), { timeout: 20_000 });
    expect(await next()).toBe(7);
    await vi.waitFor(async () => expect(await next()).toBeNull(), { timeout: 20_000 });
  });
});
