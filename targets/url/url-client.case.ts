/** The conformance suite of the clients that a URL selects. It runs against a real server on loopback. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { type AddressInfo, connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { createServer as createTlsServer } from 'node:tls';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { outcomeFromError, outcomeFromResponse } from '../../src/base/client-outcome.ts';
import type { Op, Outcome } from '../../src/base/operation.ts';
import { type Ended, start } from '../../src/cli/start.case.ts';
import { parseAddresses } from '../../src/cluster/open-unmanaged.ts';
import { freePorts } from '../../src/cluster/ports.ts';
import { untilReady } from '../../src/cluster/until-ready.ts';
import type { NodeInfo } from '../../src/cluster/target/node-info.ts';
import type { Target } from '../../src/cluster/target.ts';
import { LoginError } from '../../src/cluster/target/login-error.ts';
import type { UrlFlags } from '../../src/cluster/target/target-spec.ts';
import { loadUrlTarget } from '../../src/cluster/target/url-target.ts';
import { type Certificates, generateCertificates } from './certificates.case.ts';

export const PASSWORD = 'correct-horse-7';
const WRONG_PASSWORD = 'battery-staple-9';
/** PostgreSQL and MariaDB refuse to run as root, so root runs the servers as `nobody`. */
const SERVER_USER = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined;

export interface ServerContext extends Certificates {
  /** The working directory of the server, which it may write to. */
  readonly dir: string;
  /** Unused ports on 127.0.0.1. */
  readonly ports: readonly [number, number, number, number];
  /** Runs a command to completion and returns its output. */
  run(command: string, ...args: string[]): string;
  /** Starts a process, which is killed after the last test. */
  spawn(command: string, ...args: string[]): void;
}

export interface UrlServer {
  /** The ports that accept TLS and plain connections. They may be the same. */
  readonly ports: { readonly tls: number; readonly plain: number };
  /** Returns the URL for a port of 127.0.0.1. The suite adds `--ca` if `tls` is set. */
  url(options: { readonly port: number; readonly password: string; readonly tls: boolean }): string;
  /** The path of the template for `--client`. */
  readonly client?: string;
  /** Lists the contents of the store, which a run must leave unchanged. */
  contents(): Promise<unknown>;
}

export interface UrlClientCase {
  /** Starts a server that requires `PASSWORD`, and resolves when it accepts writes. */
  start(context: ServerContext): Promise<UrlServer>;
  /** Matches the server's reason for rejecting a password. */
  readonly rejection: RegExp;
  /** Matches the request that makes a write take effect, and no request of a login. */
  readonly commitRequest: RegExp;
  /** Whether the system is a queue, which has `enqueue` and `dequeue` instead of `write` and `read`. */
  readonly isQueue?: boolean;
  /** Further flags of `hermes fuzz`. */
  readonly flags?: readonly string[];
  /** Pass `bin/run.js` to run the build instead of the sources. */
  readonly script?: string;
}

/** Loads the client of a URL without running its hooks. */
export async function loadUrl(
  flags: UrlFlags,
): Promise<{ readonly target: Target; readonly nodes: readonly [NodeInfo, ...NodeInfo[]] }> {
  const target = await loadUrlTarget(flags);
  return { target, nodes: parseAddresses(flags.address, 'test', target) as [NodeInfo] };
}

/** Defines the tests. Call it inside `describe`. */
export function testUrlClient(subject: UrlClientCase): void {
  const processes: ChildProcess[] = [];
  let context: ServerContext;
  let server: UrlServer;

  beforeAll(async () => {
    context = await createContext(processes);
    server = await subject.start(context);
  });

  afterAll(async () => {
    const running = processes.filter((child) => (child.exitCode ?? child.signalCode) === null);
    // Each server leads a process group, which includes the processes that it forked.
    for (const { pid } of running) process.kill(-(pid as number), 'SIGKILL');
    await Promise.all(running.map((child) => once(child, 'exit')));
    rmSync(context.dir, { recursive: true, force: true, maxRetries: 3 });
  });

  const tlsUrl = (password: string): string =>
    server.url({ port: server.ports.tls, password, tls: true });

  /** Returns the result together with everything that the run printed or stored. */
  async function fuzz(password: string): Promise<Ended & { readonly written: string }> {
    const store = mkdtempSync(join(context.dir, 'store-'));
    const argv = [
      ...'fuzz --ops 120 --rate max --concurrency 2 --value-size 70000 --seed 1'.split(' '),
      '--address',
      tlsUrl(password),
      '--ca',
      context.ca,
      '--store',
      store,
      ...(server.client === undefined ? [] : ['--client', server.client]),
      ...(subject.flags ?? []),
    ];
    const ended = await start(argv, { HERMES_STATE: join(store, 'state') }, subject.script).ended;
    const files = readdirSync(store, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'utf8'));
    return { ...ended, written: [ended.stdout, ended.stderr, ...files].join('\n') };
  }

  test('a run with a password and TLS is valid, and leaves neither data nor the password behind', async () => {
    const before = await server.contents();
    const { code, stdout, stderr, written } = await fuzz(PASSWORD);
    expect(code, stdout + stderr).toBe(0);
    expect(written).toContain('"type":"ok"');
    expect(written.includes(PASSWORD)).toBe(false);
    expect(await server.contents()).toEqual(before);
  });

  test("a wrong password ends the run at once with the server's reason", async () => {
    const { code, stderr, written } = await fuzz(WRONG_PASSWORD);
    expect(code, stderr).toBe(254);
    expect(stderr.replaceAll(/\s+/g, ' ')).toMatch(subject.rejection);
    expect(stderr).not.toContain('is not ready');
    expect(written).not.toContain(WRONG_PASSWORD);
  });

  test('a certificate from another authority ends the run at once with the reason', async () => {
    const flags = { address: tlsUrl(PASSWORD), client: server.client, ca: context.otherCa };
    const { target, nodes } = await loadUrl(flags);
    const ready = untilReady(target, nodes[0], AbortSignal.timeout(5_000));
    await expect(ready).rejects.toThrow(LoginError);
    await expect(ready).rejects.toThrow(/certificate/);
  });

  test("checks the certificate against the node's name in a Compose project", async () => {
    const { target, nodes } = await loadUrl({
      address: tlsUrl(PASSWORD),
      client: server.client,
      ca: context.ca,
    });
    const gateway = await startGateway(join(context.dir, 'gateway'), server.ports.tls);
    const ready = (host: string): Promise<void> =>
      untilReady(
        target,
        { ...nodes[0], service: { host, port: 1, gateway } },
        AbortSignal.timeout(5_000),
      );
    await ready('db1');
    await ready('127.0.0.1');
    await expect(ready('db2')).rejects.toThrow(LoginError);
    await expect(ready('127.0.0.2')).rejects.toThrow(LoginError);
  });

  test('a write whose response is lost is sent once and is indeterminate', async () => {
    const proxy = await startProxy(server.ports.plain);
    const address = server.url({ port: proxy.port, password: PASSWORD, tls: false });
    const { target, nodes } = await loadUrl({ address, client: server.client });
    const signal = AbortSignal.timeout(20_000);
    const invoke = async (op: Op): Promise<Outcome> => {
      const client = await target.connect(nodes[0], signal);
      onTestFinished(() => client.close());
      return client.invoke(op, signal).then(
        (response) => outcomeFromResponse(op, response),
        (error: unknown) => outcomeFromError(op, error),
      );
    };
    await target.ready(nodes[0], signal);
    await target.setup?.(nodes, signal);
    proxy.dropResponseTo = subject.commitRequest;
    expect(
      await invoke({ f: subject.isQueue ? 'enqueue' : 'write', key: 1, value: 7 }),
    ).toMatchObject({ type: 'info' });
    await sleep(200); // A driver might resend the request in the background.
    expect(proxy.attempts).toBe(1);
    proxy.dropResponseTo = undefined;
    expect(await invoke({ f: subject.isQueue ? 'dequeue' : 'read', key: 1, value: null })).toEqual(
      subject.isQueue ? { type: 'ok', value: null, result: 7 } : { type: 'ok', value: 7 },
    );
    await target.teardown?.(nodes, signal);
  });
}

async function createContext(processes: ChildProcess[]): Promise<ServerContext> {
  const dir = mkdtempSync(join(tmpdir(), 'hermes-url-'));
  const certificates = generateCertificates(dir);
  if (SERVER_USER !== undefined)
    execFileSync('chown', ['-R', `${SERVER_USER.uid}:${SERVER_USER.gid}`, dir]);
  const options = { cwd: dir, env: { ...process.env, HOME: dir, TMPDIR: dir }, ...SERVER_USER };
  return {
    ...certificates,
    dir,
    ports: (await freePorts('127.0.0.1', 4)) as [number, number, number, number],
    run: (command, ...args) =>
      execFileSync(command, args, { ...options, encoding: 'utf8', stdio: 'pipe' }),
    spawn(command, ...args) {
      processes.push(spawn(command, args, { ...options, stdio: 'ignore', detached: true }));
    },
  };
}

/** Accepts TLS on a port and forwards it to a plain one, for servers that cannot offer both. It ends with the process. */
export async function terminateTls(
  { cert, key }: Certificates,
  port: number,
  plainPort: number,
): Promise<void> {
  const server = createTlsServer({ cert: readFileSync(cert), key: readFileSync(key) }, (client) =>
    pipeline(client, connect(plainPort, '127.0.0.1'), client, () => {}),
  );
  await once(server.listen(port, '127.0.0.1').unref(), 'listening');
}

/** Serves `dial` on a Unix socket, and connects every request to one port whatever address it names. */
async function startGateway(path: string, port: number): Promise<string> {
  const gateway = createHttpServer().on('connect', (_, client) => {
    client.write('HTTP/1.1 200 OK\r\n\r\n');
    pipeline(client, connect(port, '127.0.0.1'), client, () => {});
  });
  await once(gateway.listen(path), 'listening');
  onTestFinished(() => void gateway.close());
  return path;
}

interface Proxy {
  port: number;
  /** The proxy forwards a request that matches, and closes the connection when the response arrives. */
  dropResponseTo: RegExp | undefined;
  /** The number of requests that matched. */
  attempts: number;
}

async function startProxy(serverPort: number): Promise<Proxy> {
  const proxy: Proxy = { port: 0, dropResponseTo: undefined, attempts: 0 };
  const listener = createServer((client) => {
    const upstream = connect(serverPort, '127.0.0.1');
    let dropsResponse = false;
    client.on('data', (request: Buffer) => {
      if (proxy.dropResponseTo?.test(request.toString('latin1')) === true) {
        proxy.attempts += 1;
        dropsResponse = true;
      }
      upstream.write(request);
    });
    upstream.on('data', (response: Buffer) =>
      dropsResponse ? upstream.destroy() : client.write(response),
    );
    client.on('error', () => {}).on('close', () => upstream.destroy());
    upstream.on('error', () => {}).on('close', () => client.end());
  });
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void listener.close());
  proxy.port = (listener.address() as AddressInfo).port;
  return proxy;
}
