/** Serves `dial`: an HTTP CONNECT proxy through which clients reach any address in a project. */
import { createServer, type Server } from 'node:http';
import type { Socket } from 'node:net';
import type { Tunnel } from '../docker/tunnel.ts';

/**
 * Responds with 200 only once the destination has accepted the connection, and otherwise with the error's code. `resolve`
 * returns undefined for a host that currently has no address.
 */
export function createGateway(
  tunnel: Tunnel,
  resolve = (host: string): string | undefined => host,
): Server {
  return createServer().on('connect', ({ url = '' }, socket: Socket) => {
    const [, name = '', port] = /^([\w.-]+):(\d+)$/.exec(url) ?? [];
    const respond = (error: string | undefined): void =>
      void socket.write(`HTTP/1.1 ${error === undefined ? '200 OK' : `502 ${error}`}\r\n\r\n`);
    const host = resolve(name);
    if (host !== undefined && port !== undefined)
      return tunnel.forward(socket, { host, port: Number(port) }, respond);
    socket.on('error', () => {});
    respond(host === undefined ? 'EHOSTUNREACH' : 'EINVAL');
    socket.end();
  });
}
