/** Reads the open files and the sockets of processes. Only Linux reveals them. */
import { readlinkSync } from 'node:fs';
import { SocketAddress } from 'node:net';
import type { Address } from '../driver.ts';
import { listProc, readProc } from './process-tree.ts';

export interface TcpSocket {
  /** Its name among the open files, such as `socket:[123]`. */
  readonly file: string;
  readonly isListening: boolean;
  readonly localPort: number;
  readonly remote: Address;
}

/** The state is either established (01) or listening (0A). */
const TCP_ROW = /^ *\d+: \w+:(\w{4}) (\w{8}|\w{32}):(\w{4}) (01|0A)(?: +\S+){5} +(\d+)/gm;

export function listOpenFiles(pid: number): string[] {
  return listProc(`${pid}/fd`).flatMap((fd) => {
    try {
      return readlinkSync(`/proc/${pid}/fd/${fd}`);
    } catch {
      return []; // The file has just been closed.
    }
  });
}

export function listTcpSockets(tables: readonly string[] = ['tcp', 'tcp6']): TcpSocket[] {
  return tables.flatMap((table) => parseTcpSockets(readProc(`net/${table}`)));
}

export function parseTcpSockets(table: string): TcpSocket[] {
  return Array.from(table.matchAll(TCP_ROW), ([, local, host = '', port, state, inode]) => ({
    file: `socket:[${inode}]`,
    isListening: state === '0A',
    localPort: Number(`0x${local}`),
    remote: { host: parseHost(host), port: Number(`0x${port}`) },
  }));
}

/** The kernel prints an address as words of 32 bits in the machine's byte order. */
export function parseHost(hex: string): string {
  const words = Uint32Array.from(hex.match(/.{8}/g) ?? [], (word) => Number(`0x${word}`));
  const bytes = Buffer.from(words.buffer);
  if (bytes.length === 4) return bytes.join('.');
  const address = bytes.toString('hex').replaceAll(/.{4}(?!$)/g, '$&:');
  return unmapAddress(new SocketAddress({ address, family: 'ipv6' }).address);
}

/** Returns the IPv4 form of an IPv4-mapped address, and any other address unchanged. */
export function unmapAddress(address: string): string {
  return address.replace(/^::ffff:(?=\d+\.)/, '');
}

/** Returns the accepted connections in the output of `ss -Hxn`. /proc does not show the peer of a Unix socket. */
export function parseUnixSockets(output: string): Record<'path' | 'server' | 'client', string>[] {
  const rows = output.matchAll(/^u_str +ESTAB +\d+ +\d+ +(\/\S+) +(\d+) +\* +(\d+)/gm);
  return Array.from(rows, ([, path = '', server, client]) => ({
    path,
    server: `socket:[${server}]`,
    client: `socket:[${client}]`,
  }));
}
