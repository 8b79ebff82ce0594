/** Records one short run of Redis in a guest, and replays it. All tests use that run, because a boot takes a minute. */
import { cpSync, existsSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeAll, expect, test } from 'vitest';
import { start } from '../src/cli/start.case.ts';
import { findDescendants } from '../src/cluster/local/process-tree.ts';
import { readExactRecord } from '../src/extensions/exact/exact-record.ts';
import { runGuest } from '../src/extensions/exact/run-guest.ts';
import { snapshotName } from '../src/extensions/exact/snapshot-cache.ts';
import type { Results } from '../src/runner/run/results/results.ts';
import { isAlive } from '../src/history/spool.ts';
import { testDirectory } from '../src/history/directory.case.ts';

const dir = testDirectory();
const env = { XDG_CACHE_HOME: join(dir, 'cache') };
const FUZZ =
  `fuzz --exact --target redis --nodes 2 --mode no-failover --workload register --nemesis pause --failover 0.2
  --time-limit 3 --rate 20 --allow-missing-faults --store ${dir}/runs --json`.split(/\s+/);
/** Emulation is bound by the CPU, so a guest takes several times longer on a loaded machine. */
const timeout = 1_200_000;
let results: Results;
let run: string;

beforeAll(async () => {
  // Every start of Redis logs this line, which makes the run invalid.
  const { stdout, stderr } = await start(
    [...FUZZ, '--seed', '1', '--log-pattern', 'Ready to accept'],
    env,
  ).ended;
  expect(stdout, stderr).toContain('"exact"');
  results = JSON.parse(stdout);
  run = results.files['dir']!;
}, timeout);

/** Returns a copy of the run without its snapshot, in which one file is changed. */
function change(file: string, from: RegExp, to: string) {
  const copy = join(dir, `changed-${file}`);
  cpSync(run, copy, { recursive: true, filter: (path) => !basename(path).startsWith('snapshot-') });
  writeFileSync(join(copy, file), readFileSync(join(run, file), 'utf8').replace(from, to));
  return copy;
}

test('replays a failed run once, and stores its snapshot with it', () => {
  expect(results).toMatchObject({ valid: false, exact: { verified: true } });
  expect(results.faults[0]).toMatchObject({ kind: 'pause', bitten: true });
  expect(results.outcomes.ok).toBeGreaterThan(20);
  expect(globSync('snapshot-*/memory', { cwd: run })).toHaveLength(1);
});

test('opens a shell just before an event, without the cache or a kernel', { timeout }, async () => {
  const elsewhere = { XDG_CACHE_HOME: join(dir, 'empty'), HERMES_KERNEL: dir };
  const { child, ended } = start(['replay', run, '--shell-at', '12'], elsewhere);
  child.stdin.end('tail -n 1 history.jsonl\ncd n1\nls\nredis-cli -h 10.219.7.1 -p 7101 role\n');
  const { code, stdout, stderr } = await ended;
  expect(code, stderr).toBe(0);
  expect(stdout).toContain(readFileSync(results.files['history']!, 'utf8').split('\n')[12]);
  expect(stdout).toMatch(/^sentinel\.conf$[^]*^master$/m);
});

test('names the first event that differs', { timeout }, async () => {
  const copy = change('history.jsonl', /("index":5,.*"time":)/, '$11');
  const { code, stdout } = await start(['replay', copy], env).ended;
  expect([code, stdout]).toEqual([2, expect.stringContaining('differed from event 5 on')]);
});

test.each([
  ['another build of QEMU', /"sha256":"./, '"sha256":"x', 'was recorded with QEMU'],
  ['another image', /"image":"./, '"image":"x', 'give another image'],
])('rejects %s before it starts a guest', async (_, from, to, message) => {
  const { code, stderr } = await start(['replay', change('exact.json', from, to)], env).ended;
  expect([code, stderr]).toEqual([254, expect.stringContaining(message)]);
  expect(stderr).not.toMatch(/booting|replaying/);
});

/** Starts another run from the cached snapshot, and returns once its QEMU is running. */
async function startGuest() {
  const started = start([...FUZZ, '--seed', '2'], env);
  const isRunning = (pid: number) => existsSync(`/proc/${pid}/cwd/frames`);
  for (;;) {
    const qemu = findDescendants(started.child.pid!).find(isRunning);
    if (qemu !== undefined) return { ...started, qemu };
    expect(started.child.exitCode).toBeNull();
    await sleep(20);
  }
}

test('gives unknown if the guest dies', async () => {
  const { qemu, ended } = await startGuest();
  process.kill(qemu, 'SIGKILL');
  const { valid, why, files } = JSON.parse((await ended).stdout);
  expect([valid, why]).toEqual(['unknown', expect.stringContaining('QEMU ended (SIGKILL)')]);
  expect(existsSync(join(files.dir, 'console.log'))).toBe(true);
});

test.each(['SIGINT', 'SIGKILL'] as const)('leaves no QEMU after %s', async (signal) => {
  const { qemu, child, ended } = await startGuest();
  child.kill(signal);
  await ended;
  // An orphan stays a zombie if this machine's init does not reap it.
  await expect
    .poll(() => isAlive(qemu) && existsSync(`/proc/${qemu}/cwd`), { timeout: 10_000 })
    .toBe(false);
});

test('gives up on a guest that reports nothing', async () => {
  const { snapshot, message } = (await readExactRecord(run))!;
  const options = {
    ...snapshot,
    message,
    snapshotDir: join(run, snapshotName(snapshot)),
    onHistory() {},
  };
  await expect(
    runGuest({ ...options, stallMs: 0, signal: new AbortController().signal }),
  ).rejects.toThrow('reported nothing');
});
