/** Finds free ports on this machine, and the owner of a port that is in use. */
import { execFile } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { readdir, readFile, readlink } from 'node:fs/promises';
import { createServer } from 'node:net';
import { promisify } from 'node:util';

/** The range from which ports are chosen. It lies below the ephemeral ports that outgoing connections use. */
const MIN_PORT = 20_000;
const MAX_PORT = 32_000;
const MAX_ATTEMPTS = 200;

/** Returns whether `host:port` can be bound right now. */
export function isFree(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen({ host, port, exclusive: true }, () => server.close(() => resolve(true)));
  });
}

/**
 * Finds `count` distinct free ports. Another process may take one before it is used, in which case the caller must
 * retry.
 */
export async function freePorts(host: string, count: number): Promise<number[]> {
  const ports = new Set<number>();
  for (let i = 0; i < MAX_ATTEMPTS && ports.size < count; i++) {
    const port = randomInt(MIN_PORT, MAX_PORT);
    if (!ports.has(port) && (await isFree(host, port))) ports.add(port);
  }
  if (ports.size < count) throw new Error(`could not find ${count} free ports on ${host}`);
  return [...ports];
}

/** Describes the process that listens on a TCP port, such as `pid 4711, redis-server`, if this user can see it. */
export async function findPortOwner(port: number): Promise<string | undefined> {
  const pid =
    process.platform === 'linux' ? await findPidInProc(port) : await findPidWithLsof(port);
  if (pid === undefined) return undefined;
  const name = await programName(pid);
  return name === undefined ? `pid ${pid}` : `pid ${pid}, ${name}`;
}

async function programName(pid: number): Promise<string | undefined> {
  if (process.platform === 'linux') {
    const comm = await readFile(`/proc/${pid}/comm`, 'utf8').catch(() => undefined);
    return comm?.trim();
  }
  const output = await run('ps', ['-o', 'comm=', '-p', String(pid)]);
  return output?.trim() === '' ? undefined : output?.trim();
}

async function findPidWithLsof(port: number): Promise<number | undefined> {
  const output = await run('lsof', ['-nP', `-iTCP:${port}`, '-sTCP:LISTEN', '-Fp']);
  const pid = /^p(\d+)/m.exec(output ?? '')?.[1];
  return pid === undefined ? undefined : Number(pid);
}

async function run(command: string, args: readonly string[]): Promise<string | undefined> {
  return promisify(execFile)(command, [...args]).then(
    ({ stdout }) => stdout,
    () => undefined,
  );
}

/** Finds the socket's inode in the kernel's table, and then the process that has it open. */
async function findPidInProc(port: number): Promise<number | undefined> {
  const inodes = new Set<string>();
  for (const table of ['/proc/net/tcp', '/proc/net/tcp6']) {
    const text = await readFile(table, 'utf8').catch(() => '');
    for (const line of text.split('\n').slice(1)) {
      const [, local = '', , state, , , , , , inode = ''] = line.trim().split(/\s+/);
      const listens = state === '0A' && Number.parseInt(local.split(':')[1] ?? '', 16) === port;
      if (listens) inodes.add(`socket:[${inode}]`);
    }
  }
  if (inodes.size === 0) return undefined;
  const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name));
  const owners = await Promise.all(pids.map((pid) => hasOpenSocket(pid, inodes)));
  const owner = pids[owners.indexOf(true)];
  return owner === undefined ? undefined : Number(owner);
}

async function hasOpenSocket(pid: string, inodes: ReadonlySet<string>): Promise<boolean> {
  const files = await readdir(`/proc/${pid}/fd`).catch(() => []);
  const links = await Promise.all(
    files.map((file) => readlink(`/proc/${pid}/fd/${file}`).catch(() => '')),
  );
  return links.some((link) => inodes.has(link));
}
