import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { expect, test } from 'vitest';
import { afterRead } from './after-read.ts';

test('reads data that arrived during a process pause first', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const accepted = once(server, 'connection');
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const [remote] = (await accepted) as [Socket];
  const seen: string[] = [];
  socket.on('data', () => seen.push('read'));
  await new Promise<void>((done) => {
    setTimeout(() => {
      // Data arrives and the process is paused after the sockets were polled but before the callback runs.
      setImmediate(() => {
        remote.write('news');
        const end = performance.now() + 60;
        while (performance.now() < end);
      });
      afterRead(() => {
        seen.push('run');
        done();
      });
    }, 1);
  });
  expect(seen).toEqual(['read', 'run']);
  socket.destroy();
  remote.destroy();
  server.close();
});

test('runs in the same loop iteration normally, and one iteration later after a pause', async () => {
  const order: string[] = [];
  afterRead(
    () => order.push('prompt'),
    () => 0,
  );
  setImmediate(() => order.push('other'));
  await new Promise((done) => {
    setTimeout(done, 20);
  });
  expect(order).toEqual(['prompt', 'other']);
  let calls = 0;
  const later: string[] = [];
  afterRead(
    () => later.push('stalled'),
    () => (calls++ === 0 ? 0 : 500),
  );
  setImmediate(() => later.push('other'));
  await new Promise((done) => {
    setTimeout(done, 20);
  });
  expect(later).toEqual(['other', 'stalled']);
});
