/** Runs replicas over SSH on three machines that are simulated with namespaces. */
import { existsSync, readdirSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import type { FaultReport, Link } from '../../nemesis/fault.ts';
import { conforms, type SystemUnderTest } from '../target.case.ts';
import type { System, SystemEvent } from '../system.ts';
import type { Target } from '../target.ts';
import {
  expectRedisKey,
  expectResumed,
  expectSavedKey,
  interrupt,
  run,
  startWithKey,
} from '../../cli/cluster/saved-data.case.ts';
import { examineHosts } from '../../cli/doctor/hosts.ts';
import {
  eventually,
  usePrivateStateDirectory,
  findProcesses,
  findClusterProcesses,
} from '../lab.case.ts';
import { start } from '../../cli/start.case.ts';
import { driverConforms } from '../driver.case.ts';
import { findTool } from '../netns/tool.ts';
import { resolveRuntime } from '../runtimes.ts';
import { clusterNames } from '../state/state-directory.ts';
import { listClusters } from '../supervisor/supervisor-client.ts';
import { replicaTarget } from '../../kv/target/replica.ts';
import { expectDaemonsReached } from '../local/daemons.case.ts';
import { expectRootDropped } from '../local/drop-root.case.ts';
import { type Machines, machinesSkipReason, startMachines } from './machines.case.ts';

const HOSTS = ['m1', 'm2', 'm3'];
const reason = machinesSkipReason();
const state = usePrivateStateDirectory();
const machines =
  reason === undefined ? await startMachines(HOSTS) : (undefined as unknown as Machines);
if (reason === undefined) process.env['PATH'] = [machines.bin, process.env['PATH']].join(delimiter);
afterAll(async () => {
  if (reason === undefined) await machines.stop();
  state.remove();
});

async function openOn(
  runtimeName: 'process' | 'netns',
  hosts: readonly string[],
  name: string,
): Promise<System> {
  const { runtime } = await resolveRuntime(runtimeName, { hosts });
  const settings = {
    name,
    nodes: ['n1', 'n2', 'n3'],
    links: 'proxy',
    clientTimeoutMs: 1_500,
  } as const;
  const target = replicaTarget({ protocol: 'hermes' });
  return runtime.open(target, settings, () => {}, new AbortController().signal);
}

/**
 * Returns the pids of the processes on the hosts and of the tunnels to them, plus any whose command line contains
 * `text`.
 */
function remotePids(text = ''): number[] {
  const named = findProcesses(text);
  return findProcesses('/tmp/hermes-host-').filter((pid) => named.includes(pid));
}

/** Returns the files and processes left on these hosts, and any remaining tunnels. */
function onHosts(hosts: readonly string[]): string[] {
  const files = hosts.flatMap((host) => readdirSync(join(machines.dir, host, 'tmp')));
  return [...files, ...remotePids().map((pid) => `process ${pid}`)];
}

/** Returns the directory in which the running cluster keeps its data on m1. The machines share this one's /var/tmp. */
async function findDataDirectory(): Promise<string> {
  const directory = dirname((await listClusters())[0]!.nodes[0]!.dataDir);
  expect(existsSync(directory)).toBe(true);
  return directory;
}

/** Injects packet loss on all links for a while and returns the fault's report. */
async function loseFor(system: System, ms: number): Promise<FaultReport> {
  const links = ['n1', 'n2', 'n3'].flatMap((from) =>
    ['n1', 'n2', 'n3'].filter((to) => to !== from).map((to): Link => [from, to]),
  );
  const fault = {
    id: 1,
    kind: 'loss',
    shape: 'steady',
    atNs: 0,
    forNs: 0,
    nodes: [],
    links,
  } as const;
  const first = await new Promise<FaultReport>((done) =>
    system.inject({ ...fault, params: { percent: 50 } }, done),
  );
  expect(first.error).toBeUndefined();
  await new Promise((resolve) => setTimeout(resolve, ms));
  return new Promise((done) => system.undo(1, done));
}

async function subject(): Promise<SystemUnderTest> {
  const system = await openOn('process', ['m1', 'm2'], 'conforms-hosts');
  return {
    system,
    crash: async (node) => {
      const [pid, ...others] = remotePids(`.data/${node}`);
      expect(others).toEqual([]);
      process.kill(pid as number, 'SIGKILL');
    },
    leftovers: async () => [
      ...clusterNames(),
      ...findClusterProcesses(state.root).map((pid) => `process ${pid}`),
      ...onHosts(HOSTS),
    ],
  };
}

// CI runs this suite on local nodes, and the tests below on hosts.
describe('over SSH (nightly)', () => {
  conforms({
    name: 'hosts',
    open: subject,
    skips: [{ test: 'counts lost packets', why: 'plain processes have no packet faults' }],
    unavailable: reason,
  });
});

driverConforms({
  name: 'hosts',
  runtime: async () => (await resolveRuntime('netns', { hosts: ['m1', 'm2'] })).runtime,
  node: process.execPath,
  carriesOnlyTcp: true,
  leftovers: () => onHosts(HOSTS),
  unavailable: reason,
});

test.skipIf(reason !== undefined).each(['process', 'netns'])(
  '%s: faults and the cleanup reach a daemon on a host (nightly)',
  async (name) => {
    await expectDaemonsReached((await resolveRuntime(name, { hosts: ['m1'] })).runtime);
    await expect.poll(() => onHosts(HOSTS), { timeout: 60_000 }).toEqual([]);
  },
);

describe.skipIf(reason !== undefined)(
  `hosts${reason === undefined ? '' : ` (skipped: ${reason})`}`,
  () => {
    test('runs a program with notAsRoot without any root privileges on the host', async () => {
      await expectRootDropped((await resolveRuntime('netns', { hosts: ['m1'] })).runtime);
      expect(onHosts(['m1'])).toEqual([]);
    });

    test('the build installs itself on the hosts and completes a run', async () => {
      const flags = 'fuzz --hosts m1,m2 --runtime netns --nodes 2 --nemesis none --ops 200'.split(
        ' ',
      );
      const store = ['--store', join(machines.dir, 'runs')];
      const { code, stdout, stderr } = await start([...flags, ...store], {}, 'bin/run.js').ended;
      expect(code, stdout + stderr).toBe(0);
    });

    test.each(['process', 'netns'])(
      '%s: a cluster resumes on the hosts, and cluster down fetches its data (nightly)',
      { timeout: 180_000 },
      async (runtime) => {
        const basePort = await startWithKey(`--hosts m1,m2 --protocol raft --runtime ${runtime}`);
        const data = await findDataDirectory();
        for (const how of ['SIGTERM', 'reboot'] as const) {
          await interrupt(how);
          await expectResumed(basePort);
        }
        await interrupt('SIGKILL');
        await expectSavedKey(await run('down'), 2);
        expect(onHosts(['m1', 'm2'])).toEqual([]);
        expect(existsSync(data)).toBe(false);
      },
    );

    test.skipIf(!findTool('redis-server'))(
      'a third-party system resumes on the hosts, whose forwarders reject other users (nightly)',
      async () => {
        const basePort = await startWithKey('--hosts m1,m2 --target redis --nodes 2');
        const data = await findDataDirectory();
        await interrupt('reboot');
        await expectResumed(basePort);
        const get = `redis-cli -p ${basePort + 1} GET k 2>&1 || true`;
        expect(machines.on('m2', get).trim()).toBe('v');
        const setpriv = 'setpriv --reuid 12345 --regid 12345 --clear-groups';
        expect(machines.on('m2', `${setpriv} ${get}`)).toMatch(/closed|reset/);
        expectRedisKey(await run('down'));
        expect(existsSync(data)).toBe(false);
      },
    );

    test('binds plain processes and their forwarded ports only to loopback', async () => {
      const system = await openOn('process', ['m1', 'm2'], 'listeners');
      const listeners = ['m1', 'm2'].flatMap((host) =>
        machines.on(host, 'ss -Hltun').trim().split('\n'),
      );
      await system.stop();
      const addresses = listeners.map((line) => line.split(/\s+/)[4] ?? '');
      const others = addresses.filter((address) => !address.startsWith('127.0.0.1:'));
      expect(others).toEqual(['0.0.0.0:22', '0.0.0.0:22']);
      expect(addresses.length).toBeGreaterThan(others.length);
    });

    test('injects packet loss in namespaces, loses nodes with their host, and cleans up (nightly)', async () => {
      const system = await openOn('netns', HOSTS, 'lost');
      const session = system.session('n1');
      await new Promise<void>((up) => session.onUp(up));
      const { counters } = await loseFor(system, 1_000);
      expect(counters['packets']).toBeGreaterThan(0);

      const events: SystemEvent[] = [];
      system.onEvent((event) => events.push(event));
      machines.kill('m3');
      expect(await eventually(() => events.length > 0, 15_000)).toBe(true);
      expect(events).toEqual([expect.objectContaining({ type: 'exit', node: 'n3', lost: 'm3' })]);
      expect(await new Promise((done) => system.status('n1', done))).toBeDefined();

      // Kill the supervisor, the watchdog and ssh at the same time.
      for (const pid of findClusterProcesses(state.root)) process.kill(pid, 'SIGKILL');
      expect(await eventually(() => onHosts(['m1', 'm2']).length === 0, 15_000)).toBe(true);
      await system.stop();
    });

    test("uses the hosts' build of an external system and reports a host that lacks it", async () => {
      const needing = (program: string): Target => ({
        ...replicaTarget({ protocol: 'hermes' }),
        name: 'theirs',
        needs: [{ program, package: 'some-package' }],
      });
      const { runtime } = await resolveRuntime('process', { hosts: ['m1', 'm2'] });
      const build = await runtime.findBuild(needing('sh'), undefined);
      expect(build).toMatchObject({ path: expect.stringMatching(/bin\/sh$/) });
      const missing = runtime.findBuild(needing('no-such-program'), undefined);
      await expect(missing).rejects.toMatchObject({
        message: expect.stringMatching(/^m\d: theirs needs no-such-program/),
        hint: expect.stringMatching(/^On m\d: apt-get install some-package/),
      });
    });

    test("reports each host's capabilities or problem in doctor", async () => {
      expect(await examineHosts(['m1', 'nobody'])).toEqual([
        expect.objectContaining({ name: 'm1', works: true }),
        expect.objectContaining({
          name: 'nobody',
          works: false,
          description: expect.stringMatching(/unknown host/),
        }),
      ]);
    });

    test('reports an unknown host immediately', async () => {
      await expect(resolveRuntime('process', { hosts: ['nobody'] })).rejects.toThrow(
        /unknown host nobody/,
      );
    });
  },
);
