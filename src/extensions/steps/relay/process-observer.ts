/** Samples the connections and the SQLite databases that the processes of an application have open. */
import { closeSync, openSync, readSync, statSync } from 'node:fs';
import type { Socket } from 'node:net';
import type { NodeName } from '../../../base/operation.ts';
import {
  listOpenFiles,
  listTcpSockets,
  parseUnixSockets,
  type TcpSocket,
} from '../../../cluster/local/open-files.ts';
import { hasMarker, listPids, readProc } from '../../../cluster/local/process-tree.ts';
import { runTool } from '../../../cluster/netns/tool.ts';
import { type Endpoint, formatEndpoint } from './addresses.ts';
import { isLocal } from './bypass.ts';

export interface Connection {
  readonly from: NodeName;
  readonly endpoint: Endpoint;
}

interface KnownProcess {
  /** When it was first seen, or -Infinity once its owner is final. */
  sinceMs: number;
  owner?: NodeName | undefined;
}

/** The instance that has each file open. */
type Owners = ReadonlyMap<string, NodeName>;

/** A process has its marker only once it has executed its program, so a new one is examined repeatedly. */
const EXEC_MS = 1000;
const SQLITE_HEADER = 'SQLite format 3\0';
const SYSTEM_SOCKET = /\/(?:systemd|dbus|nscd|sss|user\/\d+\/bus|dev\/log)\b/;

export class ProcessObserver {
  readonly connections = new Map<string, Connection>();
  /** The instance that was first seen with each database. */
  readonly databases = new Map<string, NodeName>();
  readonly #markers: ReadonlyMap<NodeName, string>;
  readonly #processes = new Map<number, KnownProcess>();
  #previous: Owners = new Map();
  /** The kernel takes milliseconds to list the sockets, so connections that arrive together share a list. */
  #tcp: readonly TcpSocket[] = [];
  #unixSample: Promise<void> | undefined;
  #timer: NodeJS.Timeout | undefined;

  /** It must be created before the processes start. */
  constructor(markers: ReadonlyMap<NodeName, string>) {
    this.#markers = markers;
    for (const pid of listPids()) this.#processes.set(pid, { sinceMs: -Infinity });
  }

  sampleEvery(intervalMs: number): void {
    this.stop();
    this.#timer = setInterval(() => void this.#sampleNewFiles(), intervalMs).unref();
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  async sample(): Promise<void> {
    await this.#unixSample;
    this.#previous = new Map();
    await this.#sampleNewFiles();
  }

  /** Returns the instance at the other end of an accepted connection, unless it has already closed it. */
  findClient({ localPort, remotePort, remoteFamily }: Socket): NodeName | undefined {
    const owners = this.#listOwners();
    const find = (): NodeName | undefined => {
      const socket = this.#tcp.find(
        (each) => each.localPort === remotePort && each.remote.port === localPort,
      );
      return socket && owners.get(socket.file);
    };
    // Java connects to IPv4 addresses through IPv6 sockets. A table that changes while it is read may omit a row.
    const tables = remoteFamily === 'IPv6' ? ['tcp6', 'tcp6'] : ['tcp', 'tcp6', 'tcp'];
    for (const table of tables) if (find() === undefined) this.#tcp = listTcpSockets([table]);
    return find();
  }

  hasOtherUser(instance: NodeName): boolean {
    return this.#listProcesses().some(([pid, owner]) => {
      const [, uid] = /^Uid:\s+\d+\s+(\d+)/m.exec(readProc(`${pid}/status`)) ?? [];
      return owner === instance && uid !== undefined && Number(uid) !== process.geteuid?.();
    });
  }

  async #sampleNewFiles(): Promise<void> {
    const owners = this.#listOwners();
    const added = [...owners.keys()].filter((file) => !this.#previous.has(file));
    this.#previous = owners;
    const sockets = added.filter((file) => file.startsWith('socket:'));
    const tcp = sockets.length === 0 ? [] : listTcpSockets();
    for (const connection of listOutbound(tcp, owners)) this.#add(connection);
    if (sockets.some((socket) => !tcp.some(({ file }) => file === socket)))
      this.#unixSample ??= this.#sampleUnixSockets(owners);
    for (const file of added)
      if (file.startsWith('/') && !this.databases.has(file) && isSqlite(file))
        this.databases.set(file, owners.get(file) as NodeName);
    await this.#unixSample;
  }

  async #sampleUnixSockets(earlier: Owners): Promise<void> {
    const output = await runTool(['ss', '-Hxn']).catch(() => '');
    const owners = new Map([...earlier, ...this.#listOwners()]);
    for (const { path, server, client } of parseUnixSockets(output)) {
      const from = owners.get(client);
      if (from !== undefined && from !== owners.get(server) && !SYSTEM_SOCKET.test(path))
        this.#add({ from, endpoint: { path } });
    }
    this.#unixSample = undefined;
  }

  #add(connection: Connection): void {
    this.connections.set(`${connection.from} ${formatEndpoint(connection.endpoint)}`, connection);
  }

  #listOwners(): Owners {
    return new Map(
      this.#listProcesses().flatMap(([pid, owner]) =>
        listOpenFiles(pid).map((file) => [file, owner]),
      ),
    );
  }

  #listProcesses(): [number, NodeName][] {
    const pids = new Set(listPids());
    const nowMs = performance.now();
    for (const pid of this.#processes.keys()) if (!pids.has(pid)) this.#processes.delete(pid);
    return [...pids].flatMap((pid) => {
      const known = this.#processes.getOrInsertComputed(pid, (): KnownProcess => ({
        sinceMs: nowMs,
      }));
      if (known.sinceMs > -Infinity)
        known.owner ??= [...this.#markers].find(([, marker]) => hasMarker(pid, marker))?.[0];
      if (nowMs - known.sinceMs > EXEC_MS) known.sinceMs = -Infinity;
      return known.owner === undefined ? [] : [[pid, known.owner]];
    });
  }
}

/** Omits the connections that an instance has accepted, and those among its own processes. */
export function listOutbound(sockets: readonly TcpSocket[], owners: Owners): Connection[] {
  const listeners = new Map(
    sockets
      .filter((each) => each.isListening)
      .map((each) => [each.localPort, owners.get(each.file)]),
  );
  return sockets.flatMap(({ file, localPort, remote }) => {
    const from = owners.get(file);
    if (from === undefined || listeners.has(localPort)) return [];
    // A server that is shutting down has closed its listener, but still has the connections that it accepted.
    const isDependency =
      !isLocal(remote) || (listeners.has(remote.port) && listeners.get(remote.port) !== from);
    return isDependency ? { from, endpoint: remote } : [];
  });
}

function isSqlite(path: string): boolean {
  try {
    const stats = statSync(path);
    if (!stats.isFile() || stats.size === 0 || stats.size % 512 !== 0) return false;
    // Closing a file would release the POSIX locks that the test's own client holds on it.
    if (listOpenFiles(process.pid).includes(path)) return /\.(?:sqlite|db)3?$/.test(path);
    const header = Buffer.alloc(SQLITE_HEADER.length);
    const file = openSync(path, 'r');
    readSync(file, header);
    closeSync(file);
    return header.toString('latin1') === SQLITE_HEADER;
  } catch {
    return false;
  }
}
