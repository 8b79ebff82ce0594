/**
 * Tests each exit code through the launcher, which is copied into a package whose commands each exit in one way.
 * `commands/*.cluster.test.ts` check the same codes with the real commands.
 */
import { execFileSync, spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

const repo = fileURLToPath(new URL('..', import.meta.url));

/** Returns the first `node` on PATH or in a standard location that is too old for hermes. */
function olderNode(): string | undefined {
  const dirs = [...(process.env['PATH'] ?? '').split(delimiter), '/usr/bin', '/usr/local/bin'];
  return dirs
    .map((dir) => join(dir, 'node'))
    .find((path) => {
      if (!existsSync(path)) return false;
      const major = execFileSync(path, ['-p', 'process.versions.node.split(".")[0]']).toString();
      return Number(major) < 26;
    });
}

const older = olderNode();
const node = process.execPath;
if (older === undefined) console.warn('skipped: no Node older than 26 on this machine');

const COMMANDS: Readonly<Record<string, string>> = {
  done: 'async run() { await this.parse(this.ctor); this.log("done"); }',
  valid: 'async run() { this.exitWith(true); return { valid: true }; }',
  invalid: 'async run() { this.log("invalid"); this.exitWith(false); return { valid: false }; }',
  unknown: 'async run() { this.exitWith("unknown"); return { valid: "unknown" }; }',
  usererror: 'async run() { throw new UserError("port 7101 is taken.", "Choose another."); }',
  disk: 'async run() { (await import("node:fs")).writeFileSync("/dev/full", "x"); }',
  fault: 'async run() { return undefined.x; }',
  late: 'async run() { setTimeout(() => { throw new TypeError("too late"); }, 10); }',
  rejection: 'async run() { void Promise.reject(new TypeError("unhandled")); }',
  waits: 'async run() { setInterval(() => {}, 1000); this.log("started"); }',
  checks: `async run() {
    const clock = setInterval(() => {}, 1000);
    process.once("SIGINT", () => { clearInterval(clock); this.log("judged"); this.exitWith(false); });
    this.log("started");
  }`,
  talks: `async run() {
    this.exitWhenOutputCloses();
    for (;;) { this.log("line"); await new Promise((resolve) => setTimeout(resolve, 1)); }
  }`,
  fuzz: `async run() {
    setInterval(() => this.log("line"), 1);
    await new Promise((resolve) => process.stdout.once("error", resolve));
    this.log("invalid".repeat(100_000));
    this.exitWith(false);
  }`,
  resets: `async run() {
    const { connect, createServer } = await import("node:net");
    const { once } = await import("node:events");
    const server = createServer((socket) => socket.on("error", () => {}).unref()).unref();
    await once(server.listen(0, "127.0.0.1"), "listening");
    const socket = connect(server.address().port, "127.0.0.1").on("error", () => {});
    await once(socket, "connect");
    socket.unref().end();
    process.nextTick(() => socket.resetAndDestroy());
    this.exitWith(false);
  }`,
};

let root: string;

beforeAll(() => {
  root = mkdtempSync(join(tmpdir(), 'hermes-run-'));
  mkdirSync(join(root, 'dist/commands'), { recursive: true });
  copyLauncher(root);
  symlinkSync(join(repo, 'dist/src'), join(root, 'dist/src'));
  symlinkSync(join(repo, 'node_modules'), join(root, 'node_modules'));
  const oclif = {
    bin: 'hermes',
    topicSeparator: ' ',
    commands: { strategy: 'pattern', target: './dist/commands' },
  };
  writeFileSync(
    join(root, 'package.json'),
    JSON.stringify({ name: 'ends', version: '1.0.0', type: 'module', oclif }),
  );
  for (const [name, body] of Object.entries(COMMANDS)) {
    const source = `import Targets from ${JSON.stringify(join(repo, 'dist/commands/targets.js'))};
      import { UserError } from '../src/api-check.js';
      const HermesCommand = Object.getPrototypeOf(Targets);
      export default class Ends extends HermesCommand { ${body} }`;
    writeFileSync(join(root, `dist/commands/${name}.js`), source);
  }
});

afterAll(() => rmSync(root, { recursive: true, force: true }));

describe('the launcher', () => {
  const run = (...args: string[]) => {
    const done = spawnSync(node, [join(root, 'bin/run.js'), ...args], {
      encoding: 'utf8',
      timeout: 30_000,
    });
    return { code: done.status, stdout: done.stdout, stderr: done.stderr };
  };

  test.each([
    ['done', ['done'], 0],
    ['help', ['--help'], 0],
    ['help of a command', ['done', '--help'], 0],
    ['version', ['--version'], 0],
    ['a valid verdict', ['valid', '--json'], 0],
    ['an invalid verdict', ['invalid'], 1],
    ['an invalid verdict as JSON', ['invalid', '--json'], 1],
    ['an unknown verdict', ['unknown'], 2],
    ['a verdict after the reset of a closing socket', ['resets'], 1],
    ['a user error', ['usererror'], 254],
    ['a full disk', ['disk'], 254],
    ['an unknown flag', ['done', '--flag'], 254],
    ['an extra argument', ['done', 'argument'], 254],
    ['an unknown command', ['doen'], 254],
    ['an internal error', ['fault'], 255],
    ['an exception after the command returned', ['late'], 255],
    ['an unhandled rejection', ['rejection'], 255],
  ])('%s', (_row, args, code) => {
    const end = run(...args);
    expect(end.code, end.stderr).toBe(code);
    expect(end.stderr).not.toContain('    at ');
  });

  test('prints an error message and a hint on stderr', () => {
    expect(run('usererror').stderr).toBe('Error: port 7101 is taken.\n  Choose another.\n');
    expect(run('doen').stderr).toMatch(/Did you mean .* done\?/);
    expect(run('done', '--jsn').stderr).toContain('Did you mean --json?');
    expect(run('fault').stderr).toContain('a bug in hermes');
  });

  test('prints an error as one JSON document on stdout with --json', () => {
    const { stdout } = run('usererror', '--json');
    expect(JSON.parse(stdout)).toEqual({
      error: { message: 'port 7101 is taken.', hint: 'Choose another.' },
    });
  });

  test.each([
    ['SIGINT', 130],
    ['SIGTERM', 143],
    ['SIGHUP', 129],
  ] as const)('exits with 128 + the signal number on %s before a verdict', async (signal, code) => {
    const child = await startCommand('waits');
    child.kill(signal);
    expect(await waitForExitCode(child)).toBe(code);
  });

  test('exits with the verdict if the command checks its history on Ctrl-C', async () => {
    const child = await startCommand('checks');
    child.kill('SIGINT');
    expect(await waitForExitCode(child)).toBe(1);
  });

  test.each([
    ['talks', 0],
    ['fuzz', 1],
  ])('exits quietly from %s with code %i when stdout is closed', async (command, code) => {
    const child = spawn(node, [join(root, 'bin/run.js'), command], {
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    let stderr = '';
    child.stderr.on('data', (chunk: Buffer) => (stderr += chunk.toString()));
    await once(child.stdout, 'data');
    child.stdout.destroy();
    expect(await waitForExitCode(child)).toBe(code);
    expect(stderr).toBe('');
  });

  test.skipIf(!existsSync('/dev/full'))('reports a full disk on stdout as a user error', () => {
    const end = spawnSync('sh', ['-c', `"${node}" "${root}/bin/run.js" talks > /dev/full`], {
      encoding: 'utf8',
    });
    expect(end.status).toBe(254);
    expect(end.stderr).toContain('ENOSPC');
  });
});

describe('the real commands', () => {
  const WRITTEN = [
    { hermes: 1, workload: 'register', model: 'register', initial: null },
    { index: 0, process: 0, type: 'invoke', f: 'write', key: 1, value: 1, time: 10, node: 'n1' },
    { index: 1, process: 0, type: 'ok', f: 'write', key: 1, value: 1, time: 20, node: 'n1' },
    { index: 2, process: 1, type: 'invoke', f: 'read', key: 1, value: null, time: 30, node: 'n2' },
  ];
  const read = (value: number | null) => ({ ...WRITTEN[3], index: 3, type: 'ok', value, time: 40 });
  const file = (name: string, lines: readonly object[]): string => {
    const path = join(root, `${name}.jsonl`);
    writeFileSync(path, lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
    return path;
  };
  const run = (...args: string[]) =>
    spawnSync(node, [join(repo, 'bin/run.js'), ...args], {
      encoding: 'utf8',
      timeout: 60_000,
      env: { ...process.env, XDG_STATE_HOME: join(root, 'state') },
    });

  test('check exits with 0 if valid, 1 if invalid, 2 if unknown and 254 on bad input, taking the worst of several', () => {
    const valid = file('valid', [...WRITTEN, read(1)]);
    const invalid = file('invalid', [...WRITTEN, read(null)]);
    const empty = file('empty', WRITTEN.slice(0, 1));
    const broken = file('broken', [...WRITTEN, { type: 'nonsense' }, {}]);
    expect(run('check', valid).status).toBe(0);
    expect(run('check', invalid).status).toBe(1);
    expect(run('check', empty).status).toBe(2);
    expect(run('check', broken).status).toBe(254);
    expect(run('check', join(root, 'not-there.jsonl')).status).toBe(254);
    expect(run('check', valid, empty).status).toBe(2);
    expect(run('check', empty, invalid, valid).status).toBe(1);
  });

  test('fuzz exits with 254 on an unknown name and 143 on SIGTERM before a verdict', async () => {
    expect(run('fuzz', '--nemesis', 'bogus').status).toBe(254);
    const args = [
      'fuzz',
      '--nodes',
      '3',
      '--runtime',
      'process',
      '--store',
      join(root, 'histories'),
    ];
    const child = spawn(node, [join(repo, 'bin/run.js'), ...args], {
      stdio: ['ignore', 'ignore', 'pipe'],
      detached: true,
      env: { ...process.env, XDG_STATE_HOME: join(root, 'state') },
    });
    await once(child.stderr, 'data');
    child.kill('SIGTERM');
    expect(await waitForExitCode(child)).toBe(143);
  });

  test('cluster exits with 254 if no cluster exists', () => {
    expect(run('cluster', 'heal').status).toBe(254);
  });
});

test('the launcher explains how to build when the build is missing', () => {
  const dir = join(root, 'unbuilt');
  copyLauncher(dir);
  mkdirSync(join(dir, 'node_modules'));
  const end = spawnSync(node, [join(dir, 'bin/run.js'), 'fuzz'], { encoding: 'utf8' });
  expect(end.status).toBe(254);
  expect(end.stderr).toContain('npm run build');
});

describe.skipIf(older === undefined)('an older Node', () => {
  const MESSAGE = String.raw`Error: hermes needs Node 26 or later, but this is Node [\d.]+; install .*\n`;
  const run = (...args: string[]) => spawnSync(older ?? '', args, { cwd: repo, encoding: 'utf8' });

  test('gets one sentence from the command', () => {
    const end = run('bin/run.js', 'fuzz');
    expect(end.status).toBe(254);
    expect(end.stderr).toMatch(new RegExp(`^${MESSAGE}$`));
  });

  // Node parses and links every static import before it runs the check of the version.
  test.each([
    "import('hermes')",
    "import('hermes/check')",
    "require('hermes')",
    "require('hermes/check')",
  ])('gets the same sentence from %s', (code) => {
    expect(run('-e', code).stderr).toMatch(new RegExp(`^${MESSAGE}`, 'm'));
  });
});

/** Copies the launcher and the files that it loads before hermes starts. */
function copyLauncher(to: string): void {
  for (const part of ['run.js', 'oldest-node.cjs'])
    cpSync(join(repo, 'bin', part), join(to, 'bin', part));
}

/** Starts a command that prints a line and keeps running. */
async function startCommand(command: string): Promise<ChildProcess> {
  const child = spawn(node, [join(root, 'bin/run.js'), command], {
    stdio: ['ignore', 'pipe', 'inherit'],
    detached: true, // Detach from any terminal so that only this test sends signals.
  });
  await once(child.stdout, 'data');
  return child;
}

/** Returns the exit code as a shell would report it. */
async function waitForExitCode(child: ChildProcess): Promise<number> {
  const [code, signal] = (await once(child, 'exit')) as [number | null, NodeJS.Signals | null];
  const numbers = { SIGINT: 130, SIGTERM: 143, SIGHUP: 129 } as Record<string, number>;
  return code ?? numbers[signal ?? ''] ?? -1;
}
