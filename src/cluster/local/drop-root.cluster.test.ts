import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, test } from 'vitest';
import { findSupervisor, listClusters } from '../supervisor/supervisor-client.ts';
import { netnsSkipReason, usePrivateStateDirectory } from '../lab.case.ts';
import { netnsRuntime, processRuntime } from './local-runtime.ts';
import { expectRootDropped, openProgram, privateDirectory } from './drop-root.case.ts';

// The state directory has mode 700, like root's home.
const state = usePrivateStateDirectory();
afterAll(() => state.remove());
const isRoot = process.platform === 'linux' && process.getuid?.() === 0;
const hasNetns = (await netnsSkipReason()) === undefined;

describe.runIf(isRoot)('when hermes runs as root', () => {
  test('process: runs a program with notAsRoot without root privileges', () =>
    expectRootDropped(processRuntime));

  test.runIf(hasNetns)('netns: runs a program with notAsRoot without root privileges', () =>
    expectRootDropped(netnsRuntime),
  );

  test('runs a program without notAsRoot as root, with its data in the state directory', async () => {
    const logDir = privateDirectory();
    await openProgram(processRuntime, logDir, ({ dataDir }) => ({
      command: 'sh',
      args: ['-c', `echo "$(id -u) ${dataDir}"; exec sleep 60`],
    }));
    await expect
      .poll(() => readFileSync(join(logDir, 'n1.log'), 'utf8'), { timeout: 20_000 })
      .toBe(`0 ${state.root}/report/data/n1\n`);
  });

  test('rejects an executable in a private directory with the cause and a fix', async () => {
    const dir = privateDirectory();
    const command = join(dir, 'server');
    writeFileSync(command, '#!/bin/sh\n', { mode: 0o755 });
    const opened = openProgram(processRuntime, dir, () => ({ command, args: [], notAsRoot: true }));
    await expect(opened).rejects.toMatchObject({
      message: expect.stringContaining(`cannot execute ${command}: ${dir} has mode 700`),
      hint: expect.stringContaining('/opt'),
    });
  });

  test('removes the data of a cluster whose supervisor was killed, along with its directory', async () => {
    const program = { command: 'sleep', args: ['60'], notAsRoot: true };
    await openProgram(processRuntime, privateDirectory(), () => program);
    const data = readlinkSync(join(state.root, 'report/data'));
    const [cluster] = await listClusters();
    process.kill(cluster?.pid as number, 'SIGKILL');
    await expect
      .poll(async () => (await findSupervisor('report'))?.close() ?? existsSync(data), {
        timeout: 20_000,
      })
      .toBe(false);
  });
});

describe.runIf(isRoot && hasNetns)('in a user namespace', () => {
  /** Runs `id -u` and a write to the data directory as a program with `notAsRoot`. */
  function runInside(prefix: readonly string[]): string {
    const dataDir = privateDirectory();
    chmodSync(dataDir, 0o777);
    const module = fileURLToPath(new URL('./drop-root.ts', import.meta.url));
    const argv = ['sh', '-c', 'touch own && id -u && grep CapEff /proc/self/status'];
    const command = { command: 'sh', args: argv.slice(1), unprivileged: { dataDir, argv } };
    const code = `
      const { argv: [command, ...args], options } = require(${JSON.stringify(module)})
        .prepareSpawn(${JSON.stringify(argv)}, ${JSON.stringify(command)});
      child_process.execFileSync(command, args, { ...options, stdio: 'inherit' });`;
    const [first, ...rest] = [...prefix, 'unshare', '-Ur', process.execPath, '-e', code];
    return execFileSync(first, rest, { encoding: 'utf8', stdio: 'pipe' });
  }

  test("drops uid 0 and all capabilities for an ordinary user's program, which keeps its files", () => {
    const user = ['setpriv', '--reuid=12345', '--regid=12345', '--clear-groups', '--'];
    expect(runInside(user)).toBe(`65534\nCapEff:\t${'0'.repeat(16)}\n`);
  });

  test("rejects root's program, because it would keep access to root's files", () => {
    expect(() => runInside([])).toThrow(/cannot switch to the user nobody/);
  });
});
