/** Tests disk and clock faults on one server that runs as `nobody`, in the Docker runtime and in a Compose project. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { stopAllClusters } from '../../cli/cluster/down.ts';
import { testDirectory } from '../../history/directory.case.ts';
import type { NodeInfo } from '../target/node-info.ts';
import type { Runtime } from '../runtime.ts';
import type { System, SystemEvent } from '../system.ts';
import { findCompose } from '../compose/compose-command.ts';
import { composeRuntime } from '../compose/compose-runtime.ts';
import {
  dockerSkipReason,
  findClusterProcesses,
  listEngineResources,
  usePrivateStateDirectory,
} from '../lab.case.ts';
import { dockerRuntime } from './docker-runtime.ts';
import { listClusters } from '../supervisor/supervisor-client.ts';
import { type Engine, resolveEngine } from './engine.ts';
import target, { evaluate, serverScript } from './evaluator.case.ts';
import { ensureImage } from './image/program-image.ts';
import { INSIDE } from './inside-paths.ts';
import { freshName, inject, undo } from './lab.case.ts';
import { findMachineSupport } from './machine-support.ts';

const state = usePrivateStateDirectory();
const dir = testDirectory();
const hasCompose = (await findCompose()) !== undefined;
const problem = (await dockerSkipReason()) ?? (await findLimit());
const POLL = { timeout: 60_000, interval: 200 };
const HOUR_MS = 3_600_000;
afterAll(() => state.remove());

async function findLimit(): Promise<string | undefined> {
  const support = findMachineSupport(await (await resolveEngine(undefined)).info());
  return Object.values(support).find((each) => each !== true);
}

/** The server of the current test. */
let node: NodeInfo;
const run = (expression: string): Promise<string> => evaluate(node, expression);

async function open(runtime: Runtime, name: string): Promise<System> {
  const options = { name, nodes: ['n1'], links: 'direct', disks: 'mounted' } as const;
  const system = await runtime.open(target, options, () => {}, new AbortController().signal);
  node = (await listClusters())[0]?.nodes[0] as NodeInfo;
  expect(await run('process.getuid()')).toBe('65534');
  return system;
}

/** Writes a synced and an unsynced file to each directory, and returns their contents after a power loss. */
async function writeAndCutPower(system: System, directories: string[]): Promise<string[][]> {
  const each = (body: string): string =>
    `JSON.stringify(${JSON.stringify(directories)}.map((d) => ${body}))`;
  await run(each(`fs.writeFileSync(d + '/synced', 'a', { flush: true })`));
  await run(each(`fs.writeFileSync(d + '/unsynced', 'b')`));
  const { error } = await inject(system, { id: 1, kind: 'power', nodes: ['n1'] });
  expect(error).toBeUndefined();
  expect(await undo(system, 1)).toMatchObject({ bitten: true });
  await expect.poll(() => run('1'), POLL).toBe('1');
  const read = `['/synced', '/unsynced'].map((name) => fs.readFileSync(d + name, 'utf8'))`;
  return JSON.parse(await run(each(read)));
}

async function readOffsetHours(): Promise<number> {
  return Math.abs(Math.round((Number(await run('Date.now()')) - Date.now()) / HOUR_MS));
}

describe.skipIf(problem !== undefined)(
  `disks and clocks in containers${problem ? ` (skipped: ${problem})` : ''}`,
  { timeout: 180_000 },
  () => {
    let engine: Engine;
    let image: string;
    beforeAll(async () => {
      engine = await resolveEngine(undefined);
      image = await ensureImage(engine, () => {});
    });
    afterEach(async () => {
      await stopAllClusters();
    });

    /** Returns the names of the volumes of a cluster's containers, including anonymous ones, which have no labels. */
    async function listVolumes(name: string): Promise<string[]> {
      const filter = `--filter=label=hermes.cluster=${name}`;
      const ids = (await engine.call(['ps', '--all', '--quiet', filter])).trim().split('\n');
      const format = '{{range .Mounts}}{{.Name}} {{end}}';
      return (await engine.call(['inspect', '--format', format, ...ids])).trim().split(/\s+/);
    }

    async function listLeftovers(volumes: readonly string[]): Promise<unknown[]> {
      const existing = await engine.call(['volume', 'ls', '--quiet']);
      const mounts = process.platform === 'linux' ? readFileSync('/proc/mounts', 'utf8') : '';
      return [
        ...volumes.filter((volume) => `${existing}${mounts}`.includes(volume)),
        ...(await listEngineResources(state.root)),
        ...findClusterProcesses(state.root),
      ];
    }

    test('a skew outlasts a power loss, and killing the disk container stops the cluster (nightly)', async () => {
      const name = freshName();
      const system = await open(dockerRuntime({ image }), name);
      const events: SystemEvent[] = [];
      system.onEvent((event) => events.push(event));
      const params = { offsetMs: HOUR_MS };
      await inject(system, { id: 2, kind: 'clock', shape: 'skew', nodes: ['n1'], params });
      expect(await readOffsetHours()).toBe(1);
      expect(await writeAndCutPower(system, [INSIDE.data])).toEqual([['a', '']]);
      await expect.poll(readOffsetHours, POLL).toBe(1);
      expect(await undo(system, 2)).toMatchObject({ bitten: true });
      expect(await readOffsetHours()).toBe(0);

      const volumes = await listVolumes(name);
      await engine.call(['kill', `hermes-${name}-n1-disk`]);
      await expect.poll(() => events.map(({ type }) => type), POLL).toContain('gone');
      expect(events).toContainEqual({ type: 'note', text: expect.stringContaining('n1-disk') });
      await system.stop();
      await expect.poll(() => listLeftovers(volumes), POLL).toEqual([]);
    });

    test.skipIf(!hasCompose)('the clock of a busy init process can be set (nightly)', async () => {
      // The Docker runtime passes --init, so only the server of a Compose service has process ID 1.
      const entrypoint = [INSIDE.node, '-e', `process.setuid(65534); ${serverScript(80)}`];
      const compose = [join(dir, 'init.yaml')];
      const services = { n1: { image, entrypoint, volumes: ['/anonymous'] } };
      writeFileSync(join(dir, 'init.yaml'), JSON.stringify({ services }));
      const { runtime } = await composeRuntime({ compose, address: 'n1:80' });
      const system = await open(runtime, freshName());
      const spin = `for (const start = Date.now(); Date.now() - start < ${HOUR_MS / 2}; ); process.pid`;
      const spinning = run(spin);
      const params = { offsetMs: HOUR_MS };
      const skew = await inject(system, {
        id: 1,
        kind: 'clock',
        shape: 'skew',
        nodes: ['n1'],
        params,
      });
      expect(skew.error).toBeUndefined();
      expect(await spinning).toBe('1');
      await undo(system, 1);
      await system.stop();
    });

    test('a stalled fsync loses its data (nightly)', async () => {
      const system = await open(dockerRuntime({ image }), freshName());
      // The file is synced after every write, so only a write whose fsync is interrupted can be lost.
      const append = `fs.appendFileSync('${INSIDE.data}/log', 'x', { flush: true })`;
      await run(`void setImmediate(() => { for (;;) ${append}; })`);
      await inject(system, { id: 2, kind: 'disk', shape: 'lose-unsynced', nodes: ['n1'] });
      expect(await undo(system, 2)).toMatchObject({ bitten: true, counters: { bytesDropped: 1 } });
      await system.stop();
    });

    test.skipIf(!hasCompose)(
      'a power loss affects only the volumes of one service, and killing the supervisor removes them',
      async () => {
        for (const each of ['own', 'shared']) mkdirSync(join(dir, each));
        // The server's directories start out as root's.
        const directories = ['/own', '/anonymous', '/shared'];
        const prepare = `for (const d of ${JSON.stringify(directories)}) fs.chownSync(d, 65534, 0); process.setuid(65534)`;
        const services = {
          n1: {
            image,
            entrypoint: [INSIDE.node, '-e', `${prepare}; ${serverScript(80)}`],
            volumes: ['./own:/own', '/anonymous', './shared:/shared', './compose.yaml:/file'],
          },
          other: {
            image,
            stdin_open: true,
            network_mode: 'service:n1',
            volumes: ['./shared:/shared'],
          },
        };
        const compose = [join(dir, 'compose.yaml')];
        writeFileSync(join(dir, 'compose.yaml'), JSON.stringify({ services }));
        const { runtime } = await composeRuntime({ compose, address: 'n1:80' });
        const name = freshName();
        const system = await open(runtime, name);
        expect(await writeAndCutPower(system, directories)).toEqual([
          ['a', ''],
          ['a', ''],
          ['a', 'b'],
        ]);
        const params = { offsetMs: HOUR_MS };
        await inject(system, { id: 2, kind: 'clock', shape: 'skew', nodes: ['n1'], params });
        expect(await readOffsetHours()).toBe(1);

        await inject(system, { id: 3, kind: 'pause', nodes: ['n1'] });
        const volumes = await listVolumes(name);
        const [cluster] = await listClusters();
        process.kill(cluster?.pid as number, 'SIGKILL');
        await system.stop();
        await expect.poll(() => listLeftovers(volumes), POLL).toEqual([]);
        expect(readdirSync(join(dir, 'own'))).toEqual([]);
      },
    );
  },
);
