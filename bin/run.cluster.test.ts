/**
 * Tests each exit code through the launcher, under the pinned Node and under an older one if it is installed. The real
 * launcher is copied into a package whose commands each exit in one way. `commands/*.cluster.test.ts` check the same
 * codes with the real commands.
 */
import { execFileSync, spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { selectVariants } from '../src/base/cases.case.ts';

const repo = fileURLToPath(new URL('..', import.meta.url));

/** Returns the first `node` on PATH or in a standard location that is too old for hermes. */
function olderNode(): string | undefined {
  const dirs = [...(process.env['PATH'] ?? '').split(delimiter), '/usr/bin', '/usr/local/bin'];
  return dirs
    .map((dir) => join(dir, 'node'))
    .find((path) => {
      if (!existsSync(path)) return false;
      const major = execFileSync(path, ['-p', 'process.versions.node.split(".")[0]']).toString();
      return Number(major) < 22;
    });
}

const older = olderNode();
const nodes: [string, string][] = [['the pinned Node', process.execPath]];
if (older === undefined) console.warn('skipped: no Node older than 22 on this machine');
else nodes.push(['an older Node', older]);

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
  waits: 'async run() { setInterval(() => {}, 1000); this.log(String(process.pid)); }',
  checks: `async run() {
    const clock = setInterval(() => {}, 1000);
    process.once("SIGINT", () => { clearInterval(clock); this.log("judged"); this.exitWith(false); });
    this.log(String(process.pid));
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
  environment:
    'async run() { this.log(JSON.stringify([process.version, process.env.HERMES_HANDED_OVER ?? null])); }',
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

// An older Node hands over to the pinned one, so its variant covers both.
describe.each(selectVariants(nodes.toReversed()))('the launcher, run by %s', (_, node) => {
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

  test('runs commands on Node 22 or later without leaking the re-exec marker', () => {
    const [version, mark] = JSON.parse(run('environment').stdout) as [string, string | null];
    expect(Number(version.slice(1).split('.')[0])).toBeGreaterThanOrEqual(22);
    expect(mark).toBeNull();
  });

  test.each([
    ['SIGINT', 130],
    ['SIGTERM', 143],
    ['SIGHUP', 129],
  ] as const)('exits with 128 + the signal number on %s before a verdict', async (signal, code) => {
    const [child, pid] = await startCommand(node, 'waits');
    child.kill(signal);
    expect(await waitForExitCode(child)).toBe(code);
    await waitForExit(pid);
  });

  test('exits with the verdict if the command checks its history on Ctrl-C', async () => {
    const [child] = await startCommand(node, 'checks');
    child.kill('SIGINT');
    expect(await waitForExitCode(child)).toBe(1);
  });

  test('kills the child when the launcher receives SIGKILL', async () => {
    const [child, pid] = await startCommand(node, 'waits');
    child.kill('SIGKILL');
    await once(child, 'exit');
    await waitForExit(pid);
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

describe.each(selectVariants(nodes))('the real commands, run by %s', (_, node) => {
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

describe('start-up failures', () => {
  function bare(node: string, parts: readonly string[]): { code: number | null; stderr: string } {
    const dir = mkdtempSync(join(tmpdir(), 'hermes-bare-'));
    try {
      copyLauncher(dir);
      for (const part of parts) symlinkSync(join(repo, part), join(dir, part));
      writeFileSync(join(dir, 'package.json'), '{"type":"module"}');
      const env = { ...process.env, PATH: dir, XDG_CACHE_HOME: dir }; // This PATH has no npm.
      const end = spawnSync(node, [join(dir, 'bin/run.js'), 'fuzz'], { encoding: 'utf8', env });
      return { code: end.status, stderr: end.stderr };
    } finally {
      rmSync(dir, { recursive: true, force: true });
    }
  }

  test.each(nodes)('explains how to build when the build is missing (%s)', (_, node) => {
    const end = bare(node, ['node_modules']);
    expect(end.code).toBe(254);
    expect(end.stderr).toContain('npm run build');
  });

  test.skipIf(older === undefined)(
    'explains what to install when Node is too old and npm is missing',
    () => {
      const end = bare(older ?? '', []);
      expect(end.code).toBe(254);
      expect(end.stderr).toMatch(
        /hermes needs Node 22\.13 or later; this is Node .* npm cannot be started/,
      );
      expect(end.stderr).toContain('Install Node 24');
    },
  );
});

/** Copies the launcher and the files that it loads before hermes starts. */
function copyLauncher(to: string): void {
  for (const part of ['run.js', 'own-node.js', 'oldest-node.cjs', 'node/package.json'])
    cpSync(join(repo, 'bin', part), join(to, 'bin', part));
}

/** Starts a command that prints its pid and keeps running. */
async function startCommand(node: string, command: string): Promise<[ChildProcess, number]> {
  const child = spawn(node, [join(root, 'bin/run.js'), command], {
    stdio: ['ignore', 'pipe', 'inherit'],
    detached: true, // Detach from any terminal so that only this test sends signals.
  });
  const [line] = (await once(child.stdout, 'data')) as [Buffer];
  return [child, Number(line.toString())];
}

/** Returns the exit code as a shell would report it. */
async function waitForExitCode(child: ChildProcess): Promise<number> {
  const [code, signal] = (await once(child, 'exit')) as [number | null, NodeJS.Signals | null];
  const numbers = { SIGINT: 130, SIGTERM: 143, SIGHUP: 129 } as Record<string, number>;
  return code ?? numbers[signal ?? ''] ?? -1;
}

/** Resolves once the process has exited or is a zombie. The test timeout bounds the wait. */
async function waitForExit(pid: number): Promise<void> {
  while (runs(pid)) await new Promise((resolve) => setTimeout(resolve, 20));
}

function runs(pid: number): boolean {
  try {
    process.kill(pid, 0);
    const stat = `/proc/${pid}/stat`;
    return !existsSync(stat) || !readFileSync(stat, 'utf8').includes(') Z ');
  } catch {
    return false;
  }
}
