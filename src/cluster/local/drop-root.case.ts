/** A target whose program logs its privileges, and the checks that every host runtime must pass with it. */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, vi } from 'vitest';
import type { Program } from '../target/program.ts';
import type { Runtime } from '../runtime.ts';
import type { System } from '../system.ts';
import type { Target } from '../target.ts';
import { inject, undo } from '../docker/lab.case.ts';

/** Returns a script that logs one line for each fact. `canary` is a file that only root may read. */
const report = (canary: string): string => `
grep -E '^(Uid|Gid|Groups|Cap(Prm|Eff|Amb)):' /proc/self/status | tr -d '\t '
echo "canary=$(cat ${canary} 2>/dev/null)"
echo "environment=$HERMES_TEST_CANARY"
echo "directory=$(pwd)"
until [ -s beside ]; do sleep 0.01; done
echo "files=$(cat config initialized beside | tr -d '\n')"
echo start >> starts
echo "starts=$(wc -l < starts)" >> /dev/stderr`;

/** Creates a directory of mode 700 that is removed after the test. */
export function privateDirectory(): string {
  const dir = mkdtempSync(join(tmpdir(), 'hermes-private-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}

/** Starts one node that is considered ready immediately. Its log is `n1.log` in `logDir`. */
export async function openProgram(
  runtime: Runtime,
  logDir: string,
  program: NonNullable<Target['program']>,
): Promise<System> {
  const target: Target = {
    name: 'report',
    operations: [],
    ports: [],
    program,
    ready: async () => {},
    connect: () => Promise.reject(new Error('it has no clients')),
  };
  const options = { name: 'report', nodes: ['n1'], links: 'direct', logDir } as const;
  const system = await runtime.open(target, options, () => {}, new AbortController().signal);
  onTestFinished(async () => {
    await system.stop();
  });
  return system;
}

/** Runs a program with `notAsRoot` through a restart and asserts that it has no root privileges. This requires root. */
export async function expectRootDropped(runtime: Runtime): Promise<void> {
  vi.stubEnv('HERMES_TEST_CANARY', 'secret');
  onTestFinished(() => void vi.unstubAllEnvs());
  // Every host sees /var/tmp, and every user can enter it, so only the file's own mode protects the canary.
  const canary = `/var/tmp/hermes-canary-${process.pid}`;
  writeFileSync(canary, 'secret', { mode: 0o600, flag: 'wx' });
  onTestFinished(() => rmSync(canary));
  const logDir = privateDirectory();
  const log = (): string => readFileSync(join(logDir, 'n1.log'), 'utf8');
  const system = await openProgram(runtime, logDir, ({ dataDir }): Program => ({
    command: 'sh',
    args: ['-c', `${report(canary)}; exec sleep 60`],
    files: { config: 'config,' },
    before: [['sh', '-c', `echo before > ${dataDir}/initialized`]],
    beside: [['sh', '-c', '[ -s beside ] || echo ",$(id -u)" > beside']],
    notAsRoot: true,
  }));
  await expect.poll(log, { timeout: 20_000 }).toContain('starts=1');
  await inject(system, { id: 1, kind: 'kill', nodes: ['n1'] });
  await undo(system, 1);
  await expect.poll(log, { timeout: 20_000 }).toContain('starts=2');

  const directory = /^directory=(.+)$/m.exec(log())?.[1] ?? '';
  const ids = '65534'.repeat(4);
  const none = '0'.repeat(16);
  const facts = [
    `Uid:${ids}`,
    `Gid:${ids}`,
    'Groups:',
    `CapPrm:${none}`,
    `CapEff:${none}`,
    `CapAmb:${none}`,
    'canary=',
    'environment=',
    `directory=${directory}`,
    'files=config,before,65534',
  ];
  expect(log().trim().split('\n')).toEqual([...facts, 'starts=1', ...facts, 'starts=2']);
  expect(await system.stop()).toEqual({ left: [] });
  expect(existsSync(dirname(directory))).toBe(false);
}
