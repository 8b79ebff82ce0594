/** Test helpers that run replicas as real processes and talk to them over a plain RESP connection. */
import { freePorts } from '../../cluster/ports.ts';
import { utf8Text } from '../../base/encodings.ts';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { encodeRequest, type Reply, ReplyParser } from '../../cluster/wire/resp.ts';

export const ENTRY = fileURLToPath(new URL('main.ts', import.meta.url));

export interface TestReplica {
  readonly name: string;
  readonly port: number;
  readonly peerPort: number;
  readonly socket: string;
  readonly data: string;
  readonly pid: number;
  /** The flags of every start. A later flag of the same name overrides one. */
  readonly args: readonly string[];
  /** Returns the log lines so far. */
  log(): { event?: string; level?: string; [field: string]: unknown }[];
  stderr(): string;
  kill(signal: NodeJS.Signals): void;
  exited(): Promise<number | NodeJS.Signals>;
  /** Restarts the replica after it has exited. */
  restart(flags?: readonly string[]): Promise<void>;
}

export interface TestCluster extends AsyncDisposable {
  /** The initial members. */
  readonly nodes: readonly TestReplica[];
  /** Starts a new node and resolves when it responds. */
  add(): Promise<TestReplica>;
}

/**
 * Runs `main.ts` with these arguments until it exits. If it is still running after `enough`, it is stopped by closing
 * its stdin if there is `input`, and otherwise by SIGTERM.
 */
export async function runToEnd(
  args: readonly string[],
  input?: string,
  enough: () => Promise<void> = () => pause(input === undefined ? 20_000 : 2_000),
): Promise<{ code: number | null; stderr: string }> {
  const child = spawn(process.execPath, [ENTRY, ...args]);
  let stderr = '';
  child.stderr.on('data', (text: Buffer) => (stderr += text.toString()));
  const closed = once(child, 'close') as Promise<[number | null]>;
  if (input === undefined) child.stdin.end();
  else child.stdin.write(input);
  try {
    await Promise.race([closed, enough()]);
  } finally {
    if (input === undefined) child.kill('SIGTERM');
    else child.stdin.end();
  }
  const [code] = await closed;
  return { code, stderr };
}

/**
 * Starts fully connected replicas and waits until they are linked and serving.
 * @param via The port through which `from` reaches `to`. The default is the peer port of `to`.
 */
export async function startReplicas(
  count: number,
  flags: readonly string[] = [],
  via: (from: number, to: number, port: number) => number = (_from, _to, port) => port,
): Promise<TestCluster> {
  const dir = mkdtempSync(join(tmpdir(), 'hermes-node-'));
  const ports = await freePorts('127.0.0.1', 2 * count);
  const nodes = Array.from({ length: count }, (_, i) => {
    const peers = Array.from({ length: count }, (_x, j) => j).filter((j) => j !== i);
    const args = [
      '--id',
      String(i + 1),
      '--data',
      join(dir, `n${i + 1}`),
      '--listen',
      `127.0.0.1:${ports[i]}`,
      '--socket',
      join(dir, `n${i + 1}.sock`),
      '--peer-listen',
      `127.0.0.1:${ports[count + i]}`,
      '--peers',
      peers.map((j) => `${j + 1}=127.0.0.1:${via(i, j, ports[count + j] as number)}`).join(','),
      // A busy machine responds slowly, which must not fail these tests.
      '--op-timeout-ms',
      '10000',
      ...flags,
    ];
    return replica(i, dir, ports[i] as number, ports[count + i] as number, args);
  });
  const all = [...nodes];
  const stop = async (): Promise<void> => {
    for (const node of all) node.kill('SIGKILL');
    await Promise.all(all.map((node) => node.exited()));
    rmSync(dir, { recursive: true });
  };
  const add = async (): Promise<TestReplica> => {
    const [port = 0, peerPort = 0] = await freePorts('127.0.0.1', 2);
    const id = all.length + 1;
    const peers = all.map((node, i) => `${i + 1}=127.0.0.1:${node.peerPort}`).join(',');
    const node = replica(id - 1, dir, port, peerPort, [
      '--id',
      String(id),
      '--data',
      join(dir, `n${id}`),
      '--peers',
      peers,
      '--listen',
      `127.0.0.1:${port}`,
      '--peer-listen',
      `127.0.0.1:${peerPort}`,
      '--acceptors',
      nodes.map((_, i) => i + 1).join(','),
      ...flags,
    ]);
    all.push(node);
    await node.restart();
    return node;
  };
  try {
    await Promise.all(nodes.map((node) => node.restart(['--bootstrap'])));
    await Promise.all(nodes.map((node) => waitForLinks(node, count - 1)));
    await Promise.all(nodes.map(waitUntilServing));
  } catch (error) {
    await stop();
    throw error;
  }
  return { nodes, add, [Symbol.asyncDispose]: stop };
}

function replica(
  i: number,
  dir: string,
  port: number,
  peerPort: number,
  args: readonly string[],
): TestReplica {
  let child: ReturnType<typeof spawn> | undefined;
  let ended: Promise<number | NodeJS.Signals> = Promise.resolve(0);
  let stderr = '';
  const self: TestReplica = {
    name: `n${i + 1}`,
    port,
    peerPort,
    socket: join(dir, `n${i + 1}.sock`),
    data: join(dir, `n${i + 1}`),
    args,
    get pid() {
      return child?.pid ?? 0;
    },
    stderr: () => stderr,
    log: () =>
      stderr
        .split('\n')
        .filter((line) => line.startsWith('{'))
        .map((line) => JSON.parse(line) as { event?: string }),
    kill: (signal) => void child?.kill(signal),
    exited: () => ended,
    async restart(extra = []) {
      const started = spawn(process.execPath, [ENTRY, ...args, ...extra], {
        stdio: ['ignore', 'ignore', 'pipe'],
      });
      child = started;
      started.stderr.on('data', (text: Buffer) => (stderr += text.toString()));
      ended = once(started, 'close').then(
        ([code, signal]) => (code ?? signal) as number | NodeJS.Signals,
      );
      await eventually(
        async () => (await status(self)).state !== undefined,
        () => stderr,
      );
    },
  };
  return self;
}

export async function stopAll(
  nodes: readonly TestReplica[],
  signal: NodeJS.Signals,
): Promise<void> {
  for (const node of nodes) node.kill(signal);
  await Promise.all(nodes.map((node) => node.exited()));
}

export async function startAll(nodes: readonly TestReplica[]): Promise<void> {
  await Promise.all(nodes.map((node) => node.restart()));
}

/** Retries after errors, because a replica on a busy machine may lose its lease briefly. */
export async function ask({ port }: TestReplica, lines: readonly string[]): Promise<string[]> {
  let responses: string[] = [];
  await eventually(
    async () => {
      await using client = await Connection.open(port);
      responses = await Promise.all(lines.map((line) => client.command(line)));
      return !responses.some((response) => response.startsWith('-'));
    },
    () => responses.join(' '),
  );
  return responses;
}

/** Waits until a replica has links to this many peers. */
export async function waitForLinks(node: TestReplica, peers: number): Promise<void> {
  await eventually(async () => (await status(node)).links.length === peers, node.stderr);
}

/** Waits until a replica is serving. */
export async function waitUntilServing(node: TestReplica): Promise<void> {
  await eventually(async () => (await status(node)).state === 'serving', node.stderr);
}

export async function status(node: TestReplica): Promise<{
  state: string;
  incarnation: number;
  epoch: number;
  members: { id: number; inc: number }[];
  vote?: string;
  links: { peer: string; incarnation: number }[];
  counters: Record<string, number>;
}> {
  await using client = await Connection.open(node.port);
  const reply = await client.call('HERMES', 'STATUS');
  if (reply.type !== 'bulk') throw new Error(`no status: ${show(reply)}`);
  return JSON.parse(utf8Text(reply.value)) as Awaited<ReturnType<typeof status>>;
}

/** Retries for up to 20 s until the condition holds, and otherwise reports the last error. */
export async function eventually(
  what: () => Promise<boolean>,
  more: () => string = () => '',
): Promise<void> {
  let last = 'false';
  for (let tries = 0; tries < 400; tries++) {
    try {
      if (await what()) return;
    } catch (error) {
      last = String(error);
    }
    await pause(50);
  }
  throw new Error(`the condition never held: ${last}\n${more()}`);
}

export function pause(ms: number): Promise<void> {
  return new Promise((done) => {
    setTimeout(done, ms);
  });
}

/** Formats a reply compactly: `OK`, `:1`, `nil`, `-ERR …`, `[a b]`. */
export function show(reply: Reply): string {
  switch (reply.type) {
    case 'simple':
      return reply.text;
    case 'error':
      return `-${reply.code} ${reply.message}`;
    case 'integer':
      return `:${reply.value}`;
    case 'bulk':
      return utf8Text(reply.value);
    case 'null':
      return 'nil';
    case 'boolean':
    case 'double':
      return String(reply.value);
    case 'map':
      return `{${reply.entries.map(([k, v]) => `${show(k)}=${show(v)}`).join(' ')}}`;
    case 'array':
    case 'set':
    case 'push':
      return `[${reply.items.map(show).join(' ')}]`;
  }
}

/** A RESP connection that supports pipelining and returns replies in order. */
export class Connection implements AsyncDisposable {
  readonly socket: Socket;
  readonly #waiting: { done: (reply: Reply) => void; failed: (error: Error) => void }[] = [];
  readonly closed: Promise<void>;

  private constructor(socket: Socket) {
    this.socket = socket;
    const parser = new ReplyParser();
    socket.on('data', (piece: Buffer) => {
      parser.push(piece);
      for (let reply = parser.next(); reply !== undefined; reply = parser.next())
        this.#waiting.shift()?.done(reply);
    });
    socket.on('error', () => {});
    this.closed = new Promise((done) => {
      socket.on('close', () => {
        for (const { failed } of this.#waiting.splice(0)) failed(new Error('connection closed'));
        done();
      });
    });
  }

  static async open(at: number | string): Promise<Connection> {
    const socket = typeof at === 'number' ? connect(at, '127.0.0.1') : connect(at);
    await once(socket, 'connect');
    return new Connection(socket);
  }

  call(...args: string[]): Promise<Reply> {
    return this.raw(encodeRequest(args));
  }

  /** Sends a command line and returns the formatted reply. */
  async command(line: string): Promise<string> {
    return show(await this.call(...line.split(' ')));
  }

  /** Writes bytes and waits for one reply. */
  raw(bytes: Uint8Array | string): Promise<Reply> {
    const { promise, resolve, reject } = Promise.withResolvers<Reply>();
    this.#waiting.push({ done: resolve, failed: reject });
    this.socket.write(bytes);
    return promise;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.socket.destroy();
    await this.closed;
  }
}
