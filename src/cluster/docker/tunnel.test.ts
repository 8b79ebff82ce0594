import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { PassThrough } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { serveTunnel, Tunnel } from './tunnel.ts';

const HOST = '127.0.0.1';

async function listen(onSocket: (socket: Socket) => void): Promise<number> {
  const server = createServer((socket) => onSocket(socket.on('error', () => {})));
  await once(server.listen(0, HOST), 'listening');
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

/** Opens a tunnel to a port. Returns a function that connects through it, and the stream of the return direction. */
async function tunnelTo(port: number): Promise<{ dial: () => Socket; back: PassThrough }> {
  const forth = new PassThrough();
  const back = new PassThrough();
  void serveTunnel(forth, back);
  const tunnel = new Tunnel(back, forth);
  onTestFinished(() => tunnel.close());
  await tunnel.opened();
  const incoming = await listen((client) => tunnel.forward(client, { host: HOST, port }));
  return { dial: () => connect(incoming, HOST).on('error', () => {}), back };
}

const closed = (socket: Socket): Promise<unknown> =>
  new Promise((resolve) => socket.resume().once('close', resolve));

test('delivers a large response in full before closing, while another connection is stalled', async () => {
  const bytes = randomBytes(4 << 20);
  const { dial } = await tunnelTo(await listen((socket) => socket.end(bytes)));
  const stalled = dial().pause();
  expect((await buffer(dial())).equals(bytes)).toBe(true);
  stalled.destroy();
});

test('delivers the response to a client that has closed its side', async () => {
  const respond = (socket: Socket): void => {
    socket.allowHalfOpen = true;
    socket.resume().once('end', () => setTimeout(() => socket.end('late'), 20));
  };
  const { dial } = await tunnelTo(await listen(respond));
  expect(String(await buffer(dial().end('request')))).toBe('late');
});

test('reports the dial before a greeting that arrives in the same chunk', async () => {
  const forth = new PassThrough();
  const sent = new PassThrough();
  const back = new PassThrough();
  void serveTunnel(forth, sent);
  const tunnel = new Tunnel(sent.pipe(back), forth);
  onTestFinished(() => tunnel.close());
  await tunnel.opened();
  let held = Buffer.alloc(0);
  sent
    .unpipe(back)
    .on('data', (chunk: Buffer) => {
      held = Buffer.concat([held, chunk]);
      if (!held.includes('greeting')) return;
      back.write(held);
      sent.removeAllListeners('data').pipe(back);
    })
    .resume();
  const port = await listen((socket) => socket.end('greeting'));
  const incoming = await listen((client) =>
    tunnel.forward(client, { host: HOST, port }, () => client.write('dialed ')),
  );
  expect(String(await buffer(connect(incoming, HOST)))).toBe('dialed greeting');
});

test('closes the client if the connection is refused', async () => {
  const server = createServer();
  await once(server.listen(0, HOST), 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  const { dial } = await tunnelTo(port);
  expect(await buffer(dial())).toHaveLength(0);
});

test('survives more client resets than HTTP/2 allows, and closes their connections', async () => {
  let open = 0;
  const port = await listen((socket) => {
    open++;
    socket.once('close', () => open--).pipe(socket);
  });
  const { dial } = await tunnelTo(port);
  const echoAndReset = async (): Promise<string> => {
    const client = dial();
    client.write('x');
    const [echo] = await Promise.race([once(client, 'data'), once(client, 'close')]);
    client.resetAndDestroy();
    return String(echo);
  };
  for (let round = 0; round < 15; round++)
    expect((await Promise.all(Array.from({ length: 100 }, echoAndReset))).join('')).toBe(
      'x'.repeat(100),
    );
  await expect.poll(() => open, { timeout: 20_000 }).toBe(0);
});

test('closes current and future clients when the tunnel breaks', async () => {
  const { dial, back } = await tunnelTo(await listen((socket) => socket.write('x')));
  const client = dial();
  await once(client, 'data');
  back.end();
  await closed(client);
  expect(await buffer(dial())).toHaveLength(0);
});
