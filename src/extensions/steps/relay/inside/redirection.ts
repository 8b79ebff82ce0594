/**
 * Redirects a service's connections to local listeners with iptables.
 *
 * A listener accepts at once, which would mislead a script that waits for a dependency's port to open. The first SYN to an
 * unknown port is therefore dropped, and by its retransmission the port has a rule: a redirection if it is open, and
 * otherwise a rejection.
 */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { AGENT_GROUP } from '../agent-protocol.ts';

export interface Destination {
  readonly host: string;
  readonly port: number;
}

interface Port {
  readonly destination: Destination;
  state: 'unknown' | 'open' | 'closed';
  isProbing?: boolean;
  listener?: Promise<number>;
}

const CHAIN = 'relay';
const TABLES = ['nat', 'filter'];
const JUMP = `OUTPUT -p tcp --syn -m owner ! --gid-owner ${AGENT_GROUP} -j ${CHAIN}`;
const POLL_MS = 200;
/** Listing the sockets takes about 10 ms of CPU time, so it happens only this often unless a connection has been opened. */
const SCAN_MS = 2000;
const SYN_SENT = '02';

export class Redirection {
  readonly #hosts: readonly string[];
  readonly #listen: (destination: Destination) => Promise<number>;
  readonly #ports = new Map<string, Port>();
  #lastScan = { opens: 0, timeMs: 0 };

  constructor(hosts: readonly string[], listen: (destination: Destination) => Promise<number>) {
    this.#hosts = hosts;
    this.#listen = listen;
  }

  /** Throws if the kernel lacks one of the features. */
  install(): void {
    for (const table of TABLES) iptables(`-t ${table} -N ${CHAIN}`);
    // These rules match nothing, but fail now if the later ones would.
    iptables(`-t nat -A ${CHAIN} -p tcp --dport 0 -j REDIRECT`);
    iptables(`-A ${CHAIN} -p tcp --dport 0 -j REJECT --reject-with tcp-reset`);
    if (this.#hosts.length > 0) iptables(`-A ${CHAIN} -d ${this.#hosts.join()} -j DROP`);
    for (const table of TABLES) iptables(`-t ${table} -A ${JUMP}`);
    setInterval(() => this.#poll(), POLL_MS);
  }

  remove(): void {
    for (const table of TABLES) spawnSync('iptables', `-w -t ${table} -D ${JUMP}`.split(' '));
  }

  markClosed({ host, port }: Destination): void {
    void this.#update(this.#ports.get(`${host}:${port}`) as Port, 'closed');
  }

  #poll(): void {
    const scan = { opens: countOpens(), timeMs: performance.now() };
    if (scan.opens !== this.#lastScan.opens || scan.timeMs > this.#lastScan.timeMs + SCAN_MS) {
      this.#lastScan = scan;
      this.#addNewPorts();
    }
    for (const port of this.#ports.values())
      if (port.state !== 'open' && port.isProbing !== true) this.#probe(port);
  }

  #addNewPorts(): void {
    for (const destination of listAttempts().filter(({ host }) => this.#hosts.includes(host))) {
      const name = `${destination.host}:${destination.port}`;
      if (!this.#ports.has(name)) this.#ports.set(name, { destination, state: 'unknown' });
    }
  }

  #probe(port: Port): void {
    port.isProbing = true;
    const socket = connect({ ...port.destination, timeout: 5 * POLL_MS });
    socket.once('connect', () => void this.#update(port, 'open').then(() => socket.destroy()));
    socket.once('timeout', () => socket.destroy()).once('close', () => (port.isProbing = false));
    socket.on('error', ({ code }: NodeJS.ErrnoException) => {
      if (code === 'ECONNREFUSED') void this.#update(port, 'closed');
    });
  }

  /** A redirection changes the destination before the filter sees it, so a rejection can stay in place. */
  async #update(port: Port, state: 'open' | 'closed'): Promise<void> {
    const listener = await (port.listener ??= this.#listen(port.destination));
    const { destination, state: previous } = port;
    if (state === previous) return;
    port.state = state;
    const match = `${CHAIN} -p tcp -d ${destination.host} --dport ${destination.port}`;
    const redirection = `${match} -j REDIRECT --to-ports ${listener}`;
    if (state === 'open') iptables(`-t nat -A ${redirection}`);
    if (previous === 'unknown') iptables(`-I ${match} -j REJECT --reject-with tcp-reset`);
    if (previous === 'open') iptables(`-t nat -D ${redirection}`);
  }
}

function iptables(line: string): void {
  const { status, stderr } = spawnSync('iptables', ['-w', ...line.split(' ')], {
    encoding: 'utf8',
  });
  if (status !== 0) throw new Error(`iptables failed: ${stderr.trim().split('\n')[0]}`);
}

/** Returns the number of outgoing connections that have not been refused, or NaN if the kernel does not count them. */
function countOpens(): number {
  const [names = [], values = []] = readTable('snmp')
    .filter((row) => row.startsWith('Tcp:'))
    .map((row) => row.split(' '));
  const read = (name: string): number => Number(values[names.indexOf(name)]);
  return read('ActiveOpens') - read('AttemptFails');
}

/** Returns the IPv4 destinations of the connections that wait for the answer to their SYN. */
function listAttempts(): Destination[] {
  return ['tcp', 'tcp6'].flatMap(readTable).flatMap((row) => {
    const [, , remote = '', state] = row.trim().split(/\s+/);
    const [, address, port = ''] = /(\w{8}):(\w{4})$/.exec(remote) ?? [];
    if (state !== SYN_SENT || address === undefined) return [];
    return {
      host: Buffer.from(address, 'hex').reverse().join('.'),
      port: Number.parseInt(port, 16),
    };
  });
}

function readTable(name: string): string[] {
  try {
    return readFileSync(`/proc/net/${name}`, 'latin1').split('\n');
  } catch {
    return []; // The kernel has no IPv6.
  }
}
