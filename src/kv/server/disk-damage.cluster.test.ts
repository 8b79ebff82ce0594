/** Rolls back or removes the directories of real replicas of Hermes and CRAQ. */
import { cpSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { selectVariants } from '../../base/cases.case.ts';
import {
  ask,
  Connection,
  eventually,
  runToEnd,
  startAll,
  startReplicas,
  status,
  stopAll,
  type TestReplica,
  waitUntilServing,
} from './replicas.case.ts';

type Three = [TestReplica, TestReplica, TestReplica];

const KEYS = Array.from({ length: 20 }, (_, i) => `k${i}`);

async function writeAll(node: TestReplica, value: string): Promise<void> {
  for (const key of KEYS) await ask(node, [`SET ${key} ${value}`]);
}

async function expectAll(nodes: readonly TestReplica[], value: string): Promise<void> {
  const reads = KEYS.map((key) => `GET ${key}`);
  for (const node of nodes) expect(new Set(await ask(node, reads))).toEqual(new Set([value]));
}

/** Copies the directory, and returns a function that restores the copy. */
function backUp({ data }: TestReplica): () => void {
  cpSync(data, `${data}.backup`, { recursive: true });
  return () => {
    rmSync(data, { recursive: true });
    renameSync(`${data}.backup`, data);
  };
}

const expectLog = (node: TestReplica, text: string): Promise<void> =>
  eventually(async () => node.stderr().includes(text), node.stderr);

/** Starts a new cluster from the directory of `source`. */
async function forceRecovery(source: TestReplica, others: readonly TestReplica[]): Promise<void> {
  await stopAll([source, ...others], 'SIGKILL');
  await source.restart(['--force-new-cluster', '--cluster', 'second']);
  for (const { data } of others) rmSync(data, { recursive: true });
  await Promise.all(others.map((node) => node.restart(['--bootstrap', '--cluster', 'second'])));
}

describe.each(selectVariants(['hermes', 'craq']))('%s', { timeout: 90_000 }, (protocol) => {
  // Longer timers keep a busy machine from changing the view by itself.
  const start = () => startReplicas(3, ['--protocol', protocol, '--time-scale', '2']);

  test('repairs a log that was rolled back during a crash of all replicas', async () => {
    await using cluster = await start();
    const [n1, n2] = cluster.nodes as Three;
    await writeAll(n2, 'old');
    const restore = backUp(n1);
    await writeAll(n2, 'new');
    await stopAll(cluster.nodes, 'SIGKILL');
    restore();
    await startAll(cluster.nodes);
    await expectAll(cluster.nodes, 'new');
    await expectLog(n1, 'the log lacks an acknowledged update');
    await eventually(async () => (await status(n1)).vote === 'yes', n1.stderr);
    expect(n2.stderr()).not.toContain('the log lacks');
  });

  test('names the forced recovery when a majority has lost its disks, which restores all keys', async () => {
    await using cluster = await start();
    const [n1, ...others] = cluster.nodes as Three;
    await writeAll(n1, 'kept');
    await stopAll(cluster.nodes, 'SIGKILL');
    for (const { data } of others) rmSync(data, { recursive: true });
    await startAll(cluster.nodes);
    await expectLog(n1, 'n2, n3 lost their votes');
    expect(n1.stderr()).toMatch(/--force-new-cluster.*last complete in epoch \d/);

    // A replica that has run on an empty directory would start an empty cluster.
    await stopAll(cluster.nodes, 'SIGKILL');
    const empty = await runToEnd([...others[0].args, '--force-new-cluster', '--cluster', 'second']);
    expect(empty.stderr).toContain('has none');
    await forceRecovery(n1, others);
    await expectAll(cluster.nodes, 'kept');

    // The flag must not split the cluster again if it is left in a script.
    await stopAll([n1], 'SIGKILL');
    const again = await runToEnd([...n1.args, '--force-new-cluster', '--cluster', 'second']);
    expect(again.stderr).toContain('omit --force-new-cluster');
    await n1.restart(['--cluster', 'second']);
    await expectAll([n1], 'kept');
  });

  test('says how to continue after a forced recovery has failed (nightly)', async () => {
    await using cluster = await start();
    const [n1, n2, n3] = cluster.nodes as Three;
    const run = async (...flags: string[]) => (await runToEnd([...n1.args, ...flags])).stderr;
    const forced = ['--force-new-cluster', '--cluster', 'second'];
    await writeAll(n1, 'kept');
    await stopAll([n1], 'SIGKILL');
    const restore = backUp(n1);
    const identity = readFileSync(join(n1.data, 'incarnation'), 'utf8');
    writeFileSync(join(n1.data, 'log'), 'damaged', { flag: 'r+' });
    expect(await run(...forced)).toContain('force the recovery from another');
    expect(readFileSync(join(n1.data, 'incarnation'), 'utf8')).toBe(identity);
    restore();

    expect(await run(...forced, '--listen', `127.0.0.1:${n2.port}`)).toContain('already in use');
    expect(await run()).toContain('Repeat that start');
    expect(await run('--force-new-cluster')).toContain('needs a new cluster name');
    await forceRecovery(n1, [n2, n3]);
    await expectAll(cluster.nodes, 'kept');
  });

  test('keeps the log of a member that returns after a recovery without it (nightly)', async () => {
    await using cluster = await start();
    const [n1, n2, n3] = cluster.nodes as Three;
    await writeAll(n2, 'old');
    const restore = backUp(n1);
    await stopAll([n3], 'SIGKILL');
    await writeAll(n2, 'new');
    await stopAll([n1, n2], 'SIGKILL');
    restore();
    await startAll([n1, n3]);
    await waitUntilServing(n1);
    await n2.restart();
    await expectLog(n2, 'may lack acknowledged updates that this log holds');
    await using client = await Connection.open(n2.port);
    expect(await client.command('GET k0')).toMatch(/^-NOT/);
    await forceRecovery(n2, [n1, n3]);
    await expectAll(cluster.nodes, 'new');
  });

  test('hands over at SIGTERM only while a majority remains, and logs what it then waits for', async () => {
    await using cluster = await start();
    const [n1, n2, n3] = cluster.nodes as Three;
    await writeAll(n1, 'kept');
    await stopAll([n3], 'SIGTERM');
    expect(n3.stderr()).toContain('removed from the view');
    await stopAll([n2], 'SIGTERM');
    expect(n2.stderr()).not.toContain('removed from the view');
    await expectLog(n1, 'waiting for n2, n3');
    await startAll([n2, n3]);
    await expectAll(cluster.nodes, 'kept');
  });
});
