/**
 * Replicated writes beside those of Redis: SETs of many keys to one of three Hermes replicas, and to a
 * redis-server with two replicas, where each is followed by `WAIT 2 0`, since only then are both told when all
 * three hold the value. In turns, with the same clients. Wants redis-server.
 *
 *     node bench/resp-wait.ts [rounds] [requests]      default 3 and 100,000
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

const rounds = Number(process.argv[2] ?? 3);
const requests = Number(process.argv[3] ?? 100_000);
const CLIENTS = 50;
const DEPTH = 16;
const KEYS = 100_000;
const VALUE = 'x'.repeat(32);

const dir = mkdtempSync(join(tmpdir(), 'hermes-wait-'));
const children: ChildProcess[] = [];

function start(program: string, args: readonly string[]): void {
  children.push(spawn(program, args, { stdio: 'ignore' }));
}

async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  for (const server of servers) server.close();
  return ports;
}

function startRedis(ports: readonly number[]): void {
  for (const port of ports) {
    const of = port === ports[0] ? [] : ['--replicaof', '127.0.0.1', String(ports[0])];
    mkdirSync(join(dir, `redis-${port}`));
    const files = ['--save', '', '--appendonly', 'no', '--dir', join(dir, `redis-${port}`)];
    start('redis-server', ['--port', String(port), '--bind', '127.0.0.1', ...files, ...of]);
  }
}

function startHermes(ports: readonly number[], peerPorts: readonly number[]): void {
  const main = fileURLToPath(new URL('../src/kv/server/main.ts', import.meta.url));
  for (const [i, port] of ports.entries()) {
    const peers = peerPorts.flatMap((p, j) => (j === i ? [] : [`${j + 1}=127.0.0.1:${p}`]));
    start(process.execPath, [
      ...[main, '--id', String(i + 1), '--data', join(dir, `n${i + 1}`), '--bootstrap'],
      ...['--listen', `127.0.0.1:${port}`, '--peer-listen', `127.0.0.1:${peerPorts[i]}`],
      ...['--peers', peers.join(',')],
      // On a busy machine a replica may not run for longer than a lease lasts.
      ...['--time-scale', '5', '--op-timeout-ms', '60000'],
    ]);
  }
}

const bulk = (word: string): string => `$${word.length}\r\n${word}\r\n`;

function setLines(behind: string): Buffer {
  const key = (): string => `key:${String(Math.floor(Math.random() * KEYS)).padStart(12, '0')}`;
  const one = (): string => `*3\r\n${bulk('SET')}${bulk(key())}${bulk(VALUE)}${behind}`;
  return Buffer.from(Array.from({ length: DEPTH }, one).join(''));
}

/** Sends `count` SETs, each followed by `behind`, and returns how many a second were answered by `reply`. */
async function load(port: number, count: number, behind: string, reply: string): Promise<number> {
  const pieces = Array.from({ length: 500 }, () => setLines(behind));
  const expected = reply.repeat(DEPTH);
  const began = performance.now();
  let sent = 0;
  const client = async (): Promise<void> => {
    const socket = connect({ port, host: '127.0.0.1', noDelay: true });
    await once(socket, 'connect');
    for (; sent < count; sent += DEPTH) {
      socket.write(pieces[(sent / DEPTH) % pieces.length] as Buffer);
      let got = '';
      while (got.length < expected.length) got += String((await once(socket, 'data'))[0]);
      if (got !== expected) throw new Error(`port ${port} answers ${got.slice(0, 80)}`);
    }
    socket.destroy();
  };
  await Promise.all(Array.from({ length: CLIENTS }, client));
  return (sent * 1000) / (performance.now() - began);
}

async function ready(port: number, behind: string, reply: string): Promise<void> {
  for (let tries = 0; tries < 300; tries++) {
    const answered = await load(port, DEPTH, behind, reply).catch(() => undefined);
    if (answered !== undefined) return;
    await pause(100);
  }
  throw new Error(`nobody serves on port ${port}`);
}

const STORES = [
  {
    name: 'redis-server with two replicas, WAIT 2',
    behind: `*3\r\n${bulk('WAIT')}${bulk('2')}${bulk('0')}`,
    reply: '+OK\r\n:2\r\n',
  },
  { name: 'one Hermes replica of three', behind: '', reply: '+OK\r\n' },
] as const;

async function main(): Promise<void> {
  const ports = await freePorts(9);
  startRedis(ports.slice(0, 3));
  startHermes(ports.slice(3, 6), ports.slice(6));
  const rates: number[][] = STORES.map(() => []);
  for (const [i, { behind, reply }] of STORES.entries())
    await ready(ports[3 * i] as number, behind, reply);
  for (let round = 0; round < rounds; round++)
    for (const [i, { behind, reply }] of STORES.entries())
      rates[i]?.push(await load(ports[3 * i] as number, requests, behind, reply));
  for (const [i, { name }] of STORES.entries()) {
    const sorted = (rates[i] as number[]).toSorted((a, b) => a - b).map((rate) => Math.round(rate));
    console.log(
      `${name}: ${sorted[Math.floor(rounds / 2)]} SET/s (${sorted[0]} to ${sorted.at(-1)})`,
    );
  }
}

try {
  await main();
} finally {
  for (const child of children) child.kill('SIGTERM');
  await Promise.all(
    children.map(async (child) => {
      if (child.exitCode === null && child.signalCode === null) await once(child, 'close');
    }),
  );
  rmSync(dir, { recursive: true });
}
