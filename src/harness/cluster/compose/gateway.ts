/** Serves `dial`: an HTTP CONNECT proxy through which clients reach any address in a project. */
import { createServer, type Server } from 'node:http';
import type { Socket } from 'node:net';
import type { Tunnel } from '../docker/tunnel.ts';

/** Responds with 200 only once the destination has accepted the connection, and otherwise with the error's code. */
export function createGateway(tunnel: Tunnel): Server {
  return createServer().on('connect', ({ url = '' }, socket: Socket) => {
    const [, host = '', port] = /^([\w.-]+):(\d+)$/.exec(url) ?? [];
    const respond = (error: string | undefined): void =>
      void socket.write(`HTTP/1.1 ${error === undefined ? '200 OK' : `502 ${error}`}\r\n\r\n`);
    if (port !== undefined) return tunnel.forward(socket, { host, port: Number(port) }, respond);
    socket.on('error', () => {});
    respond('EINVAL');
    socket.end();
  });
}
