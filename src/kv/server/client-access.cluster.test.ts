/** Which clients a replica serves: passwords, protected mode and other local users. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect as connectSocket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, describe, expect, onTestFinished, test } from 'vitest';
import { Definite } from '../../base/operation.ts';
import { freePorts } from '../../cluster/ports.ts';
import { encodeRequest } from '../../cluster/wire/resp.ts';
import { connect } from '../replicated/connect.ts';
import { serve } from '../replicated/serve.ts';
import { Connection, ENTRY, eventually, show } from './replicas.case.ts';

const PASSWORD = 'pässwörd-7Qx2';
const NOAUTH = '-NOAUTH Authentication required.';
const isRoot = process.platform === 'linux' && process.getuid?.() === 0;
const dir = mkdtempSync(join(tmpdir(), 'hermes-access-'));
const passwordFile = join(dir, 'password');
writeFileSync(passwordFile, `${PASSWORD}\n`);
afterAll(() => rmSync(dir, { recursive: true }));

interface StartOptions {
  readonly env?: NodeJS.ProcessEnv;
  readonly host?: string;
  readonly wrapper?: readonly string[];
}

async function startReplica(
  flags: readonly string[],
  { env = {}, host = '127.0.0.1', wrapper = [] }: StartOptions = {},
): Promise<{ port: number; socket: string; pid: number; log: () => string }> {
  const data = mkdtempSync(join(dir, 'n'));
  const [port = 0] = await freePorts('127.0.0.1', 1);
  const socket = `${data}.sock`;
  const own = ['--id=1', '--bootstrap', `--data=${data}`, `--listen=${host}:${port}`];
  const [command = '', ...args] = [...wrapper, process.execPath, ENTRY, ...own, ...flags];
  const child = spawn(command, [...args, `--socket=${socket}`], {
    env: { ...process.env, ...env },
  });
  const exited = once(child, 'exit');
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await exited;
  });
  let log = '';
  child.stderr.on('data', (text: Buffer) => (log += text.toString()));
  await eventually(
    async () => log.includes('"started"'),
    () => log,
  );
  return { port, socket, pid: child.pid!, log: () => log };
}

async function run([command = '', ...args]: readonly string[], env = {}): Promise<string> {
  const result = await promisify(execFile)(command, args, { env: { ...process.env, ...env } });
  return (result.stdout + result.stderr).trim();
}

describe('a replica with a password', () => {
  test.each([
    ['a file', [`--password-file=${passwordFile}`], {}],
    ['the environment', ['--drop-root'], { HERMES_PASSWORD: PASSWORD }],
  ])('from %s executes nothing before a login', async (_, flags, env) => {
    const { port, socket, log } = await startReplica(flags, { env });
    for (const address of [port, socket]) {
      await using client = await Connection.open(address);
      for (const line of ['SET k v', 'GET k', 'INCR k', 'PING', 'HERMES STATUS', 'MULTI', 'INFO'])
        expect(await client.command(line)).toBe(NOAUTH);
      expect(await client.command('HELLO 3')).toMatch(/^-NOAUTH HELLO must be called/);
      for (const line of ['AUTH no', `AUTH bob ${PASSWORD}`, 'HELLO 3 AUTH default no'])
        expect(await client.command(line)).toMatch(/^-WRONGPASS/);
      expect(await client.command('GET k')).toBe(NOAUTH);
      expect(await client.command(`AUTH ${PASSWORD}`)).toBe('OK');
      await eventually(async () => (await client.command('GET k')) === 'nil');
      expect(await client.command('RESET')).toBe('RESET');
      expect(await client.command('GET k')).toBe(NOAUTH);
      const login = client.command(`HELLO 3 AUTH default ${PASSWORD}`);
      expect(show(await client.call('EXISTS', 'k'.repeat(20_000)))).toBe(':0');
      expect(await login).toContain('proto=:3');
    }
    expect(log()).not.toContain('7Qx2');
  });

  test('buffers only small requests before a login', async () => {
    const { port } = await startReplica([`--password-file=${passwordFile}`]);
    for (const header of ['*11\r\n', '*2\r\n$4\r\nAUTH\r\n$20000\r\n']) {
      await using client = await Connection.open(port);
      expect(show(await client.raw(header))).toMatch(/^-ERR Protocol error: unauthenticated/);
      await client.closed;
    }
  });

  test('can be exported', async () => {
    const { port } = await startReplica([`--password-file=${passwordFile}`]);
    const env = { REDISCLI_AUTH: PASSWORD };
    const write = ['redis-cli', '-p', `${port}`, 'SET', 'k', 'v'];
    await eventually(async () => (await run(write, env)) === 'OK');
    const file = join(dir, 'keys.resp');
    const command = [process.execPath, 'examples/export/export.ts', `127.0.0.1:${port}`, file];
    await expect(run(command)).rejects.toThrow('NOAUTH');
    await run(command, env);
    expect(readFileSync(file, 'utf8')).toContain('SET');
  });

  test('of a state machine serves only the clients that have it', async () => {
    const [peer, listen] = (await freePorts('127.0.0.1', 2)).map((port) => `127.0.0.1:${port}`);
    const machine = { apply: () => 7, query: () => 7, snapshot: () => 0, restore: () => {} };
    const options = { id: 1, replicas: { 1: peer! }, listen: listen!, machine, begin: true };
    const served = await serve({ ...options, data: join(dir, 'machine'), password: PASSWORD });
    onTestFinished(() => served.stop());
    for (const exactlyOnce of [false, true])
      for (const password of [undefined, 'wrong', PASSWORD]) {
        const client = connect([listen!], { password, exactlyOnce });
        const result = await client.do('x').catch((error: unknown) => error);
        client.close();
        if (password === PASSWORD) expect(result).toBe(7);
        else expect(result instanceof Definite && result.message).toMatch(/password is missing/);
      }
  });
});

describe.skipIf(!isRoot)('in a network namespace', () => {
  const ADDRESS = '192.0.2.1';
  const setUp = `ip link set lo up && ip addr add ${ADDRESS}/32 dev lo && exec "$@"`;
  const inNamespace = { host: '0.0.0.0', wrapper: ['unshare', '--net', 'sh', '-c', setUp, 'sh'] };
  const enter = (pid: number): string[] => ['nsenter', '--net', '--target', String(pid)];

  test.each([
    [[], /DENIED .*--password-file.*--no-protected-mode/, /^hello$/],
    [['--no-protected-mode'], /^hello$/, /^hello$/],
    [[`--password-file=${passwordFile}`], /NOAUTH/, /NOAUTH/],
  ])('protected mode with the flags of case %#', async (flags, remote, local) => {
    const { port, pid } = await startReplica(flags, inNamespace);
    const echo = (host: string): Promise<string> =>
      run([...enter(pid), 'redis-cli', '-h', host, '-p', String(port), 'ECHO', 'hello']);
    expect(await echo(ADDRESS)).toMatch(remote);
    expect(await echo('127.0.0.1')).toMatch(local);
  });

  test('--owner-only names the cause if the kernel does not list its sockets', async () => {
    const hide = [
      'unshare',
      '--mount',
      'sh',
      '-c',
      'mount -t tmpfs none /proc/$$/net && exec "$@"',
    ];
    const wrapper = [...inNamespace.wrapper, ...hide, 'sh'];
    const { port, pid } = await startReplica(['--owner-only'], { wrapper });
    const ping = [...enter(pid), 'redis-cli', '-p', String(port), 'PING'];
    expect(await run(ping)).toMatch(/^DENIED .*\/proc\/net\/tcp/);
  });

  test('--owner-only rejects another user, however its socket is bound or closed', async () => {
    const flags = ['--owner-only', '--no-protected-mode', '--drop-root'];
    const { port, pid, socket } = await startReplica(flags, { ...inNamespace, host: '127.0.0.1' });
    await using owner = await Connection.open(socket);
    await eventually(async () => (await owner.command('SET k v')) === 'OK');
    const send = (uid: number, options: object, ending: string): Promise<string> => {
      const script = `process.setuid(${uid});
        const s = net.connect({ host: '127.0.0.1', port: ${port}, ...${JSON.stringify(options)} });
        s.pipe(process.stdout);
        s.write('DEL k\\r\\n', () => s.${ending}());`;
      return run([...enter(pid), process.execPath, '-e', script]);
    };
    expect(await send(12_345, {}, 'end')).toMatch(/^-DENIED only the user who started/);
    expect(await send(12_345, { localAddress: ADDRESS }, 'end')).toMatch(/^-DENIED/);
    // A paused replica sees these connections only after their sockets are gone.
    process.kill(pid, 'SIGSTOP');
    for (const ending of ['destroy', 'resetAndDestroy']) await send(12_345, {}, ending);
    process.kill(pid, 'SIGCONT');
    expect(await send(65_534, {}, 'end')).toMatch(/^-DENIED/);
    expect(await owner.command('GET k')).toBe('v');
    expect(await send(0, { host: '::ffff:127.0.0.1' }, 'end')).toBe(':1');
  });
});

test('--owner-only serves every connection of a burst', async () => {
  const { port } = await startReplica(['--owner-only']);
  const echo = async (i: number): Promise<string> => {
    const socket = connectSocket(port, '127.0.0.1').end(encodeRequest(['ECHO', String(i)]));
    return (await socket.toArray()).join('').split('\r\n')[1]!;
  };
  const numbers = Array.from({ length: 500 }, (_, i) => i);
  expect(await Promise.all(numbers.map(echo))).toEqual(numbers.map(String));
});
