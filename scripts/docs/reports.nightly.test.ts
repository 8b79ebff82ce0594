/** Runs the reproduction scripts against the installed servers. `NEEDS_IDLE_MACHINE` makes this file run alone. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { freePorts } from '../../src/cluster/ports.ts';
import { findProgram } from '../../src/cluster/target/find-program.ts';
import postgres from '../../targets/postgres.ts';
import { docPath, readDoc } from './paths.ts';

const [needed] = postgres.needs ?? [];
const server = needed && findProgram(needed);
const minio = findProgram({
  program: 'minio',
  package: 'minio-server',
  folders: ['/opt/minio-server/bin'],
});
const nats = findProgram({ program: 'nats-server', package: 'nats-server' });
const redis = findProgram({ program: 'redis-server', package: 'redis-server' });
const celery = findProgram({ program: 'celery', package: 'celery', folders: ['/opt/celery/bin'] });
const NOBODY = { uid: 65_534, gid: 65_534 };
/** On a slow machine, a member may restart more slowly than etcd's write times out. The script then ends before its power loss. */
const RETRY_TIMEOUTS = { retry: { count: 2, condition: /deadline exceeded|request timed out/ } };

/** These scripts need root to attach `strace` to a server, and some also to mount a loop device. */
function canTrace(...programs: string[]): boolean {
  return (
    process.getuid?.() === 0 &&
    [...programs, 'strace'].every((program) => findProgram({ program, package: program }))
  );
}

async function runScript(script: string, program = server, shell = 'sh'): Promise<string[]> {
  const source = readDoc(`reports/${script}`); // The user nobody cannot read the file.
  // The scripts' ports are in the ephemeral range, where a connection of another process may hold them.
  const ports = await freePorts('127.0.0.1', 3);
  const text = source.replaceAll(/\b5410([1-3])\b/g, (_, n: string) => `${ports[Number(n) - 1]}`);
  const env = { ...process.env, PATH: `${dirname(program as string)}:${process.env['PATH']}` };
  const user = process.getuid?.() === 0 ? NOBODY : {};
  const { stdout } = await promisify(execFile)(shell, ['-c', text], { cwd: '/', env, ...user });
  return stdout.trim().split('\n').slice(1);
}

// Both outcomes depend on timing and on the version of PostgreSQL, so only the control cases are fixed.

test.skipIf(server === undefined)(
  'a crashed standby may serve an older state until replay catches up',
  async () => {
    const lines = await runScript('postgres-standby-crash.sh');
    const [forgot, ...rest] = lines.slice(3);
    expect(lines.slice(0, 3)).toEqual([
      'n = 1 is committed; the standby shows n = 1',
      '  after a stop in mode fast it shows n = 1',
      'n = 2 is committed; the standby shows n = 2',
    ]);
    expect(forgot).toMatch(/^ {2}after a stop in mode immediate it shows n = [12]$/);
    expect(rest.at(-1) ?? forgot).toBe('  after a stop in mode immediate it shows n = 2');
  },
);

test.skipIf(server === undefined)(
  'SERIALIZABLE may miss a cycle during a concurrent commit',
  async () => {
    const [after, meanwhile] = await runScript('postgres-serializable.sh');
    expect(after).toMatch(/^The pivot commits after the writer has: refused: /);
    expect(meanwhile).toMatch(/: (refused: |all commit; .* the reader read a = 1 and b = 0$)/);
  },
);

test.skipIf(minio === undefined)('a versioned bucket of MinIO hides a write', async () => {
  expect(await runScript('minio-versioned-write.sh', minio)).toEqual([
    'unversioned: conditional PUT 200, plain PUT 200, GET returns plain',
    'versioned: conditional PUT 200, plain PUT 200, GET returns conditional',
  ]);
});

// The deposed leader may step down before it reads the write, so the script gets several attempts.
test.skipIf(nats === undefined)(
  'a deposed NATS leader rejects a committed write',
  { timeout: 600_000 },
  async () => {
    let control = '';
    let deposed = '';
    for (let attempt = 0; attempt < 8 && !deposed.includes('wrong last sequence'); attempt++) {
      const output = await runScript('nats-rejected-write.sh', nats, 'bash');
      [control = '', deposed = ''] = output.join('\n').split('\ndeposed');
      expect(control).toMatch(/^control.*\n.*"seq":[1-9].*\n {2}the value is 'after'$/);
    }
    expect(deposed).toMatch(
      /^.*\n.*wrong last sequence.*\n.*"seq":[1-9].*\n {2}the value is 'after'$/,
    );
  },
);

// A resumed follower may apply the writes before it serves the read, so the script gets several attempts.
test.skipIf(nats === undefined)('a direct get of NATS returns an older revision', async () => {
  let revisions: number[] = [];
  for (let attempt = 0; attempt < 4 && !(Number(revisions[3]) < 2001); attempt++) {
    const lines = await runScript('nats-direct-get.sh', nats, 'bash');
    revisions = lines.map((line) => Number(line.split(' ').at(-1)));
    expect(revisions.slice(0, 3)).toEqual([1001, 1001, 2001]);
  }
  expect(revisions[3]).toBeLessThan(2001);
});

test.skipIf(nats === undefined)('NATS 2.9 deletes the latest value', async () => {
  const { stdout } = await promisify(execFile)('bash', [docPath('reports/nats-block-order.sh')]);
  const [version = '', control, trial] = stdout.split('\n');
  expect(control).toBe('blocks 8 and 9: new; after restart 1: new; after restart 2: new');
  expect(trial).toContain(`after restart 2: ${version.includes('v2.9.') ? 'old' : 'new'}`);
});

test.skipIf(!canTrace('nats-server'))('NATS does not load a partly updated stream', async () => {
  const { stdout } = await promisify(execFile)('bash', [docPath('reports/nats-stream-update.sh')]);
  expect(stdout.trim().split('\n').slice(1)).toEqual([
    'killed before it writes meta.inf: "messages":3',
    'killed before it writes meta.sum: stream not found',
    '  after the stream is created again: "messages":3',
  ]);
});

test.skipIf(!canTrace('etcd', 'etcdctl')).each([
  [[], ['a', 'a', 'a b']],
  [['control'], ['a b', 'a b', 'a b']],
  [['panic'], [expect.stringContaining('panic: tocommit')]],
  [['panic', 'control'], ['a b']],
])('etcd-unsynced-log.sh %j', RETRY_TIMEOUTS, async (args, expected) => {
  const script = docPath('reports/etcd-unsynced-log.sh');
  const { stdout } = await promisify(execFile)('sh', [script, ...args]);
  const states = stdout.matchAll(/^member \d has (?:the keys )?(.*)$/gm);
  expect(Array.from(states, ([, state]) => state)).toEqual(expected);
});

test.skipIf(!canTrace('java') || !existsSync('/usr/share/java/zookeeper.jar')).each([
  [[], '[a, c, zookeeper]'],
  [['new-log'], 'exited'],
  [['new-log', 'control'], '[a, b, c, zookeeper]'],
])('zookeeper-unsynced-log.sh %j', async (args, expected) => {
  const script = docPath('reports/zookeeper-unsynced-log.sh');
  const { stdout } = await promisify(execFile)('sh', [script, ...args]);
  expect(stdout).toContain(`server 1 has ${expected}\n`);
  expect(stdout).toContain('server 2 has [a, b, c, zookeeper]\n');
});

test.skipIf(!canTrace('mariadbd', 'mariadb')).each([
  [[], '1'],
  [['control'], '1,2'],
  [['direct'], '1,2'],
  [['direct', 'compressed'], '1'],
])('mariadb-unsynced-pages.sh %j', async (args, expected) => {
  const script = docPath('reports/mariadb-unsynced-pages.sh');
  const { stdout } = await promisify(execFile)('sh', [script, ...args]);
  const states = stdout.matchAll(/^the table has (.*)$/gm);
  expect(Array.from(states, ([, rows]) => rows)).toEqual(['1,2', expected]);
});

test.skipIf(server === undefined)('an expired pg-boss handler writes twice', async () => {
  expect(await runScript('pg-boss-late-write.sh')).toEqual([
    'the handler expires between two statements: one job has inserted 1',
    'the handler expires during a statement: one job has inserted 2',
  ]);
});

test.skipIf(celery === undefined)('a Celery worker loses the task that it fetches', async () => {
  expect(await runScript('celery-lost-task.sh', celery)).toEqual([
    'killed while it runs the task: completed 1, queued 0, unacknowledged 0',
    'killed while it fetches the task: completed 0, queued 0, unacknowledged 0',
  ]);
});

test.skipIf(redis === undefined)('Bee-Queue saves no job after Redis has restarted', async () => {
  expect(await runScript('bee-queue-restart.sh', redis)).toEqual([
    'after a lost connection: saved',
    'after a restart of Redis: NOSCRIPT No matching script. Please use EVAL.',
  ]);
});
