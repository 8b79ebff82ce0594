/**
 * A test process that runs on each node of the lab. It accepts datagrams and connections and reports what it receives.
 */
import { createSocket } from 'node:dgram';
import { connect, createServer, type Socket } from 'node:net';

/** The port that every lab process listens on. */
export const LAB_PORT = 7001;

export type ToAgent =
  | { readonly type: 'send'; readonly to: string; readonly texts: readonly string[] }
  | { readonly type: 'dial'; readonly to: string };
export type FromAgent =
  | { readonly type: 'ready' }
  | { readonly type: 'datagram' | 'connected' | 'closed'; readonly text: string };

function report(message: FromAgent): void {
  process.send?.(message);
}

async function agent(address: string): Promise<void> {
  const watch = (socket: Socket, text: string): void => {
    let code = 'no error';
    socket.on('error', (error: NodeJS.ErrnoException) => (code = String(error.code)));
    socket.on('close', () => report({ type: 'closed', text: `${text}: ${code}` }));
  };
  // The default buffer holds fewer datagrams than a test sends, so a descheduled receiver would lose some.
  const udp = createSocket({ type: 'udp4', recvBufferSize: 1 << 20 });
  udp.on('message', (text) => report({ type: 'datagram', text: text.toString() }));
  await new Promise<void>((resolve) => udp.bind(LAB_PORT, address, resolve));
  const tcp = createServer((socket) =>
    watch(socket, `${socket.remoteAddress?.replace('::ffff:', '')} at ${address}`),
  );
  // A wildcard listener is the hardest case for a reset: its addresses are mapped, and it holds the port of its peers too.
  await new Promise<void>((resolve) => tcp.listen(LAB_PORT, resolve));
  process.on('message', (order: ToAgent) => {
    // Datagrams are sent sequentially, because bursts of loss are detected from their order.
    if (order.type === 'send') for (const text of order.texts) udp.send(text, LAB_PORT, order.to);
    else {
      const text = `${address} to ${order.to}`;
      const socket = connect(LAB_PORT, order.to, () => report({ type: 'connected', text }));
      watch(socket, text);
    }
  });
  report({ type: 'ready' });
}

if (import.meta.main) await agent(process.argv[2] as string);
