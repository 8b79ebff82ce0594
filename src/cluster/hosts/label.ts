/** The first line of a tunnelled connection is a JSON label that names its destination. */
import type { Socket } from 'node:net';

/** The label of a connection to a host, which names the address to connect to there. */
export interface InboundLabel {
  readonly host: string;
  readonly port: number;
  /** The source address to bind to, if any. */
  readonly localAddress?: string;
}

/** The label of a connection from a host. `way` names its route, and is omitted for the agent's RPC connection. */
export interface OutboundLabel {
  readonly way?: string;
  /** The address of the process that opened the connection. */
  readonly by?: string;
}

const NEWLINE = 10;

export function writeLabel(socket: Socket, label: object): void {
  socket.write(`${JSON.stringify(label)}\n`);
}

/**
 * Reads the label and leaves the rest of the data in the socket. Resolves with undefined if the connection closes
 * first.
 */
export function readLabel(socket: Socket): Promise<unknown> {
  return new Promise((resolve) => {
    const parts: Buffer[] = [];
    const end = (label: unknown): void => {
      socket.off('readable', onReadable);
      socket.off('close', onClose);
      resolve(label);
    };
    const onClose = (): void => end(undefined);
    const onReadable = (): void => {
      for (let chunk = read(socket); chunk !== null; chunk = read(socket)) {
        const at = chunk.indexOf(NEWLINE);
        parts.push(at < 0 ? chunk : chunk.subarray(0, at));
        if (at < 0) continue;
        if (at + 1 < chunk.length) socket.unshift(chunk.subarray(at + 1));
        end(JSON.parse(Buffer.concat(parts).toString('utf8')));
        return;
      }
    };
    socket.on('error', () => {});
    socket.on('readable', onReadable);
    socket.once('close', onClose);
  });
}

function read(socket: Socket): Buffer | null {
  return socket.read() as Buffer | null;
}
