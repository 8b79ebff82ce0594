import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { testDirectory } from '../../history/directory.case.ts';
import type { Target } from '../target.ts';
import { dial } from '../target/dial.ts';
import { findCompose } from '../compose/compose-command.ts';
import { composeRuntime } from '../compose/compose-runtime.ts';
import { listClusters } from '../supervisor/supervisor-client.ts';
import { usePrivateStateDirectory, findClusterProcesses } from '../lab.case.ts';
import { ensureImage } from './image/program-image.ts';
import { INSIDE } from './inside-paths.ts';
import { freshName, inject, once, openContainers, serves, undo } from './lab.case.ts';
import { findClusters } from './resources.ts';
import {
  secondEngineSkipReason,
  startSecondEngine,
  type SecondEngine,
} from './second-engine.case.ts';

const state = usePrivateStateDirectory();
const dir = testDirectory();
const hasCompose = (await findCompose()) !== undefined;
const problem = secondEngineSkipReason();
const skipNote = problem === undefined ? '' : ` (skipped: ${problem})`;

describe.skipIf(problem !== undefined)(`an engine on another host${skipNote}`, () => {
  let second: SecondEngine;
  beforeAll(async () => {
    second = await startSecondEngine();
  });
  afterAll(async () => {
    await second?.stop();
    state.remove();
  });

  test('runs a cluster that clients reach on loopback and a neighbouring machine cannot reach', async () => {
    const name = freshName();
    const system = await openContainers(name, { dockerHost: second.url });
    try {
      const [n1] = (await listClusters())[0]?.nodes ?? [];
      const { host, port } = n1?.listen ?? { host: '', port: 0 };
      expect(n1?.host).toBe('127.0.0.1');
      // The first two are controls: they show that the replica is listening and that the neighbour can reach the
      // engine's host.
      const reached = await Promise.all([
        second.reaches('engine', host, port),
        second.reaches('neighbour', new URL(second.url).hostname, Number(new URL(second.url).port)),
        second.reaches('neighbour', host, port),
        second.reaches('neighbour', second.host, port),
      ]);
      expect(reached).toEqual([true, true, false, false]);
      expect(await second.engine.call(['port', `hermes-${name}-n1`])).toBe('');
      expect(await once(system, 'n1', 'write', 5)).toMatchObject({ type: 'ok' });
      expect(await once(system, 'n3', 'read', null)).toEqual({ type: 'ok', value: 5 });
      const links = [
        ['n1', 'n2'],
        ['n2', 'n1'],
      ] as const;
      const delay = {
        id: 1,
        kind: 'messages',
        shape: 'delay',
        links,
        params: { delayMs: 5, percent: 100 },
      } as const;
      expect(
        (await inject(system, { ...delay, links: links.map(([a, b]) => [a, b]) })).error,
      ).toBeUndefined();
      await once(system, 'n1', 'write', 6);
      expect((await undo(system, 1)).counters['messagesDelayed']).toBeGreaterThan(0);
      expect((await inject(system, { id: 2, kind: 'kill', nodes: ['n2'] })).bitten).toBe(true);
      expect((await undo(system, 2)).counters['restarted']).toBe(1);
      expect(await serves(system, 'n2')).toBe(true);
    } finally {
      expect(await system.stop()).toEqual({ left: [] });
    }
    expect(await findClusters(second.engine)).toEqual([]);
    expect(findClusterProcesses(state.root).filter((pid) => pid !== process.pid)).toEqual([]);
  });

  test.skipIf(!hasCompose)('runs a Compose project whose service publishes no port', async () => {
    const file = join(dir, 'compose.yaml');
    const server =
      'net.createServer((socket) => socket.end(fs.readFileSync("/data/greeting"))).listen(80)';
    const db = {
      image: await ensureImage(second.engine, () => {}),
      entrypoint: [INSIDE.node, '-e', server],
      volumes: ['.:/data'],
    };
    writeFileSync(file, JSON.stringify({ services: { db } }));
    writeFileSync(join(dir, 'greeting'), 'hello');
    const { runtime } = await composeRuntime({
      compose: [file],
      address: 'db:80',
      dockerHost: second.url,
    });
    const greetings: string[] = [];
    const target: Target = {
      name: 'greeter',
      operations: [],
      ready: async (node, signal) => void greetings.push(await text(await dial(node, signal))),
      connect: () => Promise.reject(new Error('unused')),
    };
    const options = { name: freshName(), nodes: ['db'], links: 'direct' } as const;
    const system = await runtime.open(target, options, () => {}, new AbortController().signal);
    expect(await system.stop()).toEqual({ left: [] });
    expect(greetings).toEqual(['hello']);
    expect(await findClusters(second.engine)).toEqual([]);
  });
});
