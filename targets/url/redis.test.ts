import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { utf8Text } from '../../src/base/encodings.ts';
import { parseAddresses } from '../../src/cluster/open-unmanaged.ts';
import type { NodeInfo } from '../../src/cluster/target/node-info.ts';
import { loadUrlTarget } from '../../src/cluster/target/url-target.ts';
import { RequestParser } from '../../src/kv/resp/resp-request.ts';

test.each(['returns an error', 'closes the connection'])(
  'works through a proxy that %s for ROLE',
  async (behaviour) => {
    const proxy = createServer((socket) => {
      const parser = new RequestParser();
      socket.on('error', () => {});
      socket.on('data', (chunk: Buffer) => {
        parser.push(chunk);
        const [command] = parser.next() ?? [];
        if (command === undefined) return;
        if (utf8Text(command) !== 'ROLE') socket.write(':0\r\n');
        else if (behaviour === 'returns an error') socket.write('-ERR unknown command\r\n');
        else socket.destroy();
      });
    }).listen(0, '127.0.0.1');
    onTestFinished(() => void proxy.close());
    await once(proxy, 'listening');
    const address = `redis://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
    const target = await loadUrlTarget({ address });
    const node = parseAddresses(address, 'run', target)[0] as NodeInfo;
    await expect(target.ready(node, AbortSignal.timeout(10_000))).resolves.toBeUndefined();
  },
);
