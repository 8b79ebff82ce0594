import { readFileSync } from 'node:fs';
import { afterAll, describe, expect, test } from 'vitest';
import type { Injection, FaultReport, Link } from '../nemesis/fault.ts';
import type { System } from './system.ts';
import { conforms, type SystemUnderTest } from './target.case.ts';
import { clusterNames } from './state/state-directory.ts';
import { resolveEngine } from './docker/engine.ts';
import {
  dockerSkipReason,
  netnsSkipReason,
  listEngineResources,
  usePrivateStateDirectory,
  findProcesses,
  findClusterProcesses,
} from './lab.case.ts';
import { runTool } from './netns/tool.ts';
import { RUNTIMES, type RuntimeName } from './runtimes.ts';
import { replicaTarget } from '../kv/target/replica.ts';

const state = usePrivateStateDirectory();
const problem = await netnsSkipReason();
const noEngine = await dockerSkipReason();
afterAll(() => state.remove());

function openSystem(kind: RuntimeName, name: string, links: 'proxy' | 'direct'): Promise<System> {
  return RUNTIMES[kind].open(
    replicaTarget({ protocol: 'hermes' }),
    {
      name,
      nodes: ['n1', 'n2', 'n3'],
      links,
      clientTimeoutMs: 1_500,
    },
    () => {},
    new AbortController().signal,
  );
}

async function open(kind: RuntimeName): Promise<SystemUnderTest> {
  const name = `conforms-${kind}`;
  const system = await openSystem(kind, name, 'proxy');
  return {
    system,
    crash: async (node) => {
      if (kind === 'docker') {
        const engine = await resolveEngine(undefined);
        await engine.call(['kill', `hermes-${name}-${node}`]);
        return;
      }
      const [pid, ...others] = findProcesses(`${name}/${node}.sock`);
      expect(others).toEqual([]);
      process.kill(pid as number, 'SIGKILL');
    },
    leftovers: async () => [
      ...clusterNames(),
      ...findClusterProcesses(state.root).map((pid) => `process ${pid}`),
      ...(kind === 'docker' ? await listEngineResources(state.root) : []),
    ],
  };
}

conforms({
  name: 'process',
  open: () => open('process'),
  skips: [{ test: 'counts lost packets', why: 'packets cannot be dropped on loopback' }],
});
conforms({
  name: 'netns',
  open: () => open('netns'),
  skips: [],
  unavailable: problem,
});

// Containers are slow to start, and docker.cluster.test.ts covers them in CI.
describe('in containers (nightly)', () => {
  conforms({
    name: 'docker',
    open: () => open('docker'),
    skips: [],
    unavailable: noEngine,
  });
});

/** Returns helpers that inject faults into a system with direct links. */
function getFaults(system: System) {
  const links: Link[] = [
    ['n1', 'n2'],
    ['n2', 'n1'],
  ];
  const inject = (kind: Injection['kind'], shape: string): Promise<FaultReport> =>
    new Promise((done) => {
      const fault = { id: 1, kind, shape, atNs: 0, forNs: 0, nodes: [], links, params: {} };
      system.inject(fault, done);
    });
  const undo = (): Promise<FaultReport> => new Promise((done) => system.undo(1, done));
  return { inject, undo };
}

/** Asserts that the cluster listens only on loopback and that no local replica runs as root. */
async function expectIsolated(): Promise<void> {
  if (process.platform !== 'linux') return;
  const pids = findClusterProcesses(state.root);
  const listeners = (await runTool(['ss', '-Hltunp'])).split('\n');
  const ours = listeners.filter((line) => pids.some((pid) => line.includes(`pid=${pid},`)));
  const hosts = ours.map((line) => line.split(/\s+/)[4]?.replace(/:\d+$/, ''));
  expect([...new Set(hosts)]).toEqual(['127.0.0.1']);
  for (const pid of findProcesses(`--socket\0${state.root}`))
    expect(readFileSync(`/proc/${pid}/status`, 'utf8')).toMatch(/^Uid:(\t[1-9]\d*){4}$/m);
}

describe('direct links', () => {
  test('process: reports faults that need the link proxy as unsupported', async () => {
    const system = await openSystem('process', 'direct', 'direct');
    await expectIsolated();
    const { inject } = getFaults(system);
    const shapes = { partition: 'links', disconnect: 'links', link: 'delay', messages: 'lose' };
    for (const [kind, shape] of Object.entries(shapes) as [keyof typeof shapes, string][]) {
      expect(system.capabilities[kind]).toMatch(/link proxy/);
      const report = await inject(kind, shape);
      expect(report).toMatchObject({ bitten: false, error: expect.stringMatching(/proxy/) });
    }
    expect(system.capabilities.pause).toBe(true);
    await system.stop();
  });

  const places = [
    ['netns', problem],
    ['docker', noEngine],
  ] as const;
  for (const [kind, missing] of places) {
    test.skipIf(missing !== undefined)(
      `${kind}: drops packets and resets connections`,
      async () => {
        const system = await openSystem(kind, 'direct', 'direct');
        await expectIsolated();
        const { inject, undo } = getFaults(system);
        expect(system.capabilities.messages).toMatch(/link proxy/);
        expect(system.capabilities.partition).toBe(true);
        expect((await inject('partition', 'links')).error).toBeUndefined();
        await new Promise((resolve) => setTimeout(resolve, 500));
        const report = await undo();
        expect(report.bitten).toBe(true);
        expect(report.counters['packets']).toBeGreaterThan(0);
        // The link reconnects within its retry interval and is then reset again.
        const killed = async (): Promise<boolean> => {
          const { bitten } = await inject('disconnect', 'links');
          await undo();
          return bitten;
        };
        let tries = 0;
        while (!(await killed()) && tries++ < 50)
          await new Promise((done) => setTimeout(done, 100));
        expect(tries).toBeLessThan(50);
        await system.stop();
      },
    );
  }
});
