/**
 * Tells which local user has opened a TCP connection, because all users share the loopback interface. Only Linux
 * reveals that.
 */
import { readFile } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { parseHost, unmapAddress } from './open-files.ts';

/** The RESP error for a rejected user. */
export const OTHER_USER_ERROR =
  'DENIED only the user who started this server and root may connect to it, and /proc/net/tcp does not show this connection as theirs';

/** A closed socket has the inode 0, and may appear as root's whoever opened it, so its row does not match. */
const OPEN_SOCKET_ROW = /^ *\d+: (\w+):(\w{4}) (\w+):(\w{4})(?: +\S+){4} +(\d+) +\d+ +[1-9]/gm;
/** The kernel may skip a row if the table changes during a read. */
const TABLES = ['tcp', 'tcp6', 'tcp', 'tcp6', 'tcp', 'tcp6'];

type Row = readonly string[];

const nextReads = new Map<string, Promise<Map<number, Row[]>>>();
let lastRead = Promise.resolve(new Map<number, Row[]>());

/**
 * Returns the user who owns the other end of an accepted connection. Returns undefined if that end is on another machine
 * or in another network namespace, or has been closed.
 */
async function findPeerUser(socket: Socket): Promise<number | undefined> {
  const { remoteAddress = '', remotePort = 0, localAddress = '', localPort } = socket;
  const isPeer = ([, from = '', , to = '', toPort]: Row): boolean =>
    Number(`0x${toPort}`) === localPort &&
    parseHost(from) === unmapAddress(remoteAddress) &&
    parseHost(to) === unmapAddress(localAddress);
  for (const table of TABLES) {
    const row = (await readTable(table)).get(remotePort)?.find(isPeer);
    if (row !== undefined) return Number(row[5]);
  }
  return undefined;
}

/** Reports whether root or one of these users has opened a local connection. Other systems than Linux accept all users. */
export async function isOpenedBy(socket: Socket, users: readonly number[]): Promise<boolean> {
  return process.platform !== 'linux' || [0, ...users].includes((await findPeerUser(socket)) ?? -1);
}

/** Closes a connection with a RESP error. Its input is discarded, because unread data would reset it first. */
export function rejectConnection(socket: Socket, error: string): void {
  socket.resume().end(`-${error}\r\n`);
  setTimeout(() => socket.destroy(), 1_000).unref();
}

/** Returns the rows by local port. A read takes milliseconds, so the connections that arrive meanwhile share the next one. */
function readTable(table: string): Promise<Map<number, Row[]>> {
  const read = async (): Promise<Map<number, Row[]>> => {
    nextReads.delete(table);
    const text = await readFile(`/proc/net/${table}`, 'latin1').catch(() => '');
    return Map.groupBy(text.matchAll(OPEN_SOCKET_ROW), ([, , port]) => Number(`0x${port}`));
  };
  return nextReads.getOrInsertComputed(table, () => (lastRead = lastRead.then(read)));
}
