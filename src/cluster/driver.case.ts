/** The conformance suite that every kind of cluster must pass. It reaches the `Driver` through a real supervisor. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { rememberSecrets } from '../base/secrets.ts';
import type { NodeName } from '../base/operation.ts';
import type { Endpoint } from './target/node-info.ts';
import type { Runtime } from './runtime.ts';
import type { System, SystemEvent } from './system.ts';
import type { Target } from './target.ts';
import { dial } from './target/dial.ts';
import { freshName, inject, undo } from './docker/lab.case.ts';
import { findClusterProcesses } from './lab.case.ts';
import { clusterNames } from './state/state-directory.ts';
import type { ClusterDescription, MemberDescription } from './supervisor/supervisor-config.ts';
import { withSupervisor } from './supervisor/with-supervisor.ts';

export interface ClusterKind {
  readonly name: string;
  /** Returns a runtime with the members n1 and n2. If it defines their programs, they must run `memberScript`. */
  runtime(): Runtime | Promise<Runtime>;
  /** The path of Node where the members run. */
  readonly node: string;
  /** Returns an image of the members' build that sets `BUILD=new`, if they run in containers. */
  newImage?(): Promise<string>;
  /** Whether the cluster restarts its members by itself. None can then stay down, which an upgrade requires. */
  readonly restartsMembers?: boolean;
  /** Whether the members are connected by tunnels, which deliver no datagrams even without a fault. */
  readonly carriesOnlyTcp?: boolean;
  /** The roles that the kind must report, if it knows any. */
  readonly layout?: Partial<NonNullable<ClusterDescription['layout']>>;
  /** Lists the kind's own resources that remain, such as containers. */
  leftovers?(): readonly string[] | Promise<readonly string[]>;
  /** The reason why this machine cannot run the suite, if any. */
  readonly unavailable?: string | undefined;
}

const OPAQUE_VALUE = 'x7Kq2Lm9Zt4Rb8Nc3Vw6';
const POLL = { timeout: 60_000, interval: 50 };

/** A server that logs each request and datagram, and responds with a value that identifies its incarnation. */
export function memberScript(host: string, port: number): string {
  return `
    const incarnation = Math.random() + (process.env.BUILD ?? '');
    process.on('SIGTERM', () => console.log('shutting down') ?? process.exit());
    const udp = dgram.createSocket('udp4').on('message', (text) => console.log('datagram ' + text)).bind(${port}, '${host}');
    net.createServer((s) => readline.createInterface(s).on('error', () => {}).on('line', (line) => {
      console.log('received', line);
      const [op, host, port, text] = line.split(' ');
      if (op === 'exit') process.exit(3);
      if (op === 'print') return process.stdout.write(host, () => setTimeout(() => console.log(port) ?? s.end(), 100));
      if (op === 'cwd') return s.end(process.cwd());
      if (op === 'send') return udp.send(text, +port, host, (error) => s.end(error?.code ?? 'sent'));
      if (op === 'unpack') {
        const path = '/tmp/hermes-unpacked-' + incarnation;
        fs.writeFileSync(path, '', { mode: 0o700 });
        return fs.access(path, fs.constants.X_OK, (error) => fs.rm(path, () => s.end(error?.code ?? 'executable')));
      }
      if (op !== 'dial') return s.end(incarnation);
      const peer = net.connect({ host, port, timeout: 1000 }).on('error', () => {});
      peer.on('connect', () => s.end('reached')).on('timeout', () => peer.destroy()).on('close', () => s.end());
    })).listen(${port}, '${host}')`;
}

export async function request(member: Endpoint, line: string, timeoutMs = 10_000): Promise<string> {
  const socket = await dial(member, AbortSignal.timeout(timeoutMs));
  socket.setTimeout(timeoutMs, () => socket.destroy(new Error('timeout'))).write(`${line}\n`);
  return text(socket);
}

export function createTarget(command: string, env = {}): Target {
  return {
    name: 'member',
    operations: [],
    ports: [],
    program: ({ listen }) => ({
      command,
      env,
      args: ['-e', memberScript(listen.host, listen.port)],
    }),
    ready: async (node) => expect(await request(node, 'ready')).not.toBe(''),
    connect: () => Promise.reject(new Error('unused')),
  };
}

/** Registers the suite, whose tests share one cluster. The state directory must be private. */
export function driverConforms(kind: ClusterKind): void {
  const skipNote = kind.unavailable === undefined ? '' : ` (skipped: ${kind.unavailable})`;
  describe.skipIf(kind.unavailable !== undefined)(`the driver of ${kind.name}${skipNote}`, () => {
    const name = freshName();
    const events: SystemEvent[] = [];
    let system: System;
    const reactions: SystemEvent[] = [];
    const { restartsMembers = false } = kind;
    const describeCluster = (): Promise<ClusterDescription> =>
      withSupervisor(name, async (_, description) => description);
    const member = async (node: NodeName): Promise<MemberDescription> =>
      (await describeCluster()).nodes.find((each) => each.name === node) as MemberDescription;
    const ask = async (node: NodeName, line = 'hello', timeoutMs?: number): Promise<string> =>
      request(await member(node), line, timeoutMs).catch(() => '');
    const readLog = async (node: NodeName): Promise<string> =>
      readFileSync(join((await describeCluster()).logDir, `${node}.log`), 'utf8');
    const exec = (node: NodeName, ...argv: string[]): Promise<string> =>
      withSupervisor(name, (supervisor) => supervisor.call('exec', { node, argv }));

    beforeAll(async () => {
      rememberSecrets({ MADE_UP: OPAQUE_VALUE });
      const image = await kind.newImage?.();
      const upgrade =
        image === undefined ? { target: createTarget(kind.node, { BUILD: 'new' }) } : { image };
      const options = { name, nodes: ['n1', 'n2'], links: 'direct', upgrade } as const;
      const { signal } = new AbortController();
      system = await (
        await kind.runtime()
      ).open(createTarget(kind.node), options, () => {}, signal);
      system.onEvent((event) => (event.type === 'reaction' ? reactions : events).push(event));
    }, 180_000);
    afterAll(() => system?.stop());

    test('lists the members and their roles', async () => {
      const { nodes, layout } = await describeCluster();
      expect(nodes).toMatchObject(
        ['n1', 'n2'].map((node) => ({ name: node, state: 'running', starts: 1 })),
      );
      if (kind.layout === undefined) expect(layout).toBeUndefined();
      else expect(layout).toMatchObject(kind.layout);
    });

    test("connects a client to each member's own port", async () => {
      const incarnations = await Promise.all([ask('n1'), ask('n2'), ask('n1')]);
      expect(incarnations).not.toContain('');
      expect(new Set(incarnations).size).toBe(2);
    });

    test('masks a secret as it stores the log, even if it is written in two parts', async () => {
      await ask('n1', `print <${OPAQUE_VALUE.slice(0, 9)} ${OPAQUE_VALUE.slice(9)}>`);
      await expect.poll(() => readLog('n1'), POLL).toMatch(/^<\*{3}>$/m);
    });

    test.skipIf(kind.layout !== undefined)(
      "starts a target's program in its data directory",
      async () => {
        expect(await ask('n1', 'cwd')).toBe((await member('n1')).dataDir);
      },
    );

    // A kind with a layout runs the user's own containers, whose mounts hermes does not choose.
    test.skipIf(kind.layout !== undefined)(
      "lets a target's program unpack code in /tmp",
      async () => {
        expect(await ask('n1', 'unpack')).toBe('executable');
      },
    );

    test('drops datagrams without an error at their sender', async () => {
      const { listen, service, addresses } = await member('n2');
      const send = (text: string): Promise<string> =>
        ask('n1', `send ${listen.host} ${(service ?? listen).port} ${text}`);
      const links = [
        ['n1', 'n2'],
        ['n2', 'n1'],
      ] as const;
      const kinds = addresses.length === 0 ? [] : (['partition', 'loss'] as const);
      for (const [i, fault] of kinds.entries()) {
        await inject(system, {
          id: 10 + i,
          kind: fault,
          // This shape also isolates a pod from everything else.
          ...(fault === 'partition' && { shape: 'one' }),
          nodes: ['n1'],
          links,
          params: { percent: 100 },
        });
        expect(await send('lost')).toBe('sent');
        expect(await undo(system, 10 + i)).toMatchObject({ bitten: true });
      }
      if (kind.carriesOnlyTcp === true) return;
      await send('healed');
      await expect.poll(() => readLog('n2'), POLL).toMatch('datagram healed');
      expect(await readLog('n2')).not.toMatch('datagram lost');
    });

    test('pauses and resumes a member', async () => {
      const before = await ask('n1');
      expect(await inject(system, { id: 1, kind: 'pause', nodes: ['n1'] })).toMatchObject({
        nodes: ['n1'],
      });
      expect([(await member('n1')).state, await ask('n1', 'hello', 300)]).toEqual(['paused', '']);
      await undo(system, 1);
      expect(await ask('n1')).toBe(before);
    });

    test("runs a command in a member's network, or says that it has none", async () => {
      const { addresses, listen, service } = await member('n2');
      if (addresses.length === 0) {
        expect(system.capabilities.loss).not.toBe(true);
        return expect(exec('n2', 'ss', '-Hltn')).rejects.toThrow('no network namespace');
      }
      expect(await exec('n2', 'ip', '-4', 'addr')).toContain(`inet ${listen.host}/`);
      expect(await exec('n1', 'ss', '-Hltn')).toContain(
        `:${(service ?? (await member('n1')).listen).port} `,
      );
      await expect(exec('n2', 'ip', 'link', 'show', 'dev', 'absent')).rejects.toThrow('absent');
    });

    test('kills and restarts a member, which keeps its address and its packet faults', async () => {
      const { listen, service, addresses } = await member('n2');
      const dialPeer = (): Promise<string> =>
        ask('n1', `dial ${listen.host} ${(service ?? listen).port}`);
      const { host, port } = await member('n1');
      const askDirectly = (): Promise<string> => request({ name: 'n1', host, port }, 'hello');
      const before = await (restartsMembers ? ask('n1') : askDirectly());
      await inject(system, { id: 2, kind: 'kill', nodes: ['n1'] });
      expect((await member('n1')).state).toBe('down');
      expect(await ask('n1')).toSatisfy((now) => (restartsMembers ? now !== before : now === ''));
      if (!restartsMembers) await expect(askDirectly()).rejects.toThrow('ECONNREFUSED');
      if (addresses.length > 0)
        await inject(system, { id: 3, kind: 'partition', links: [['n1', 'n2']] });
      expect(await undo(system, 2)).toMatchObject({ counters: { killed: 1, restarted: 1 } });
      expect([before, '']).not.toContain(await ask('n1'));
      if (!restartsMembers) expect(await askDirectly()).toBe(await ask('n1'));
      expect(await member('n1')).toMatchObject({ state: 'running', starts: 2 });
      if (addresses.length > 0) {
        expect(await dialPeer()).toBe('');
        expect(await undo(system, 3)).toMatchObject({ bitten: true });
      }
      await expect.poll(dialPeer, POLL).toBe('reached');
      expect(events).toEqual([]);
    });

    test.skipIf(restartsMembers)(
      'shuts a member down gracefully and starts it with a new build',
      async () => {
        await inject(system, { id: 5, kind: 'upgrade', nodes: ['n2'] });
        expect(await undo(system, 5)).toEqual(
          expect.objectContaining({ bitten: true, counters: { upgraded: 1 } }),
        );
        expect([await ask('n1'), await ask('n2')].map((each) => each.endsWith('new'))).toEqual([
          false,
          true,
        ]);
        // The log of a remote member arrives after its response.
        await expect.poll(() => readLog('n2'), POLL).toMatch(/shutting down.*received ready/s);
        expect(events).toEqual([]);
      },
    );

    test('keeps the log of every incarnation, and reports an unexpected exit with its end', async () => {
      await ask('n1', 'exit');
      const exit = {
        type: 'exit',
        node: 'n1',
        code: 3,
        log: expect.arrayContaining(['received exit']),
      };
      if (restartsMembers) {
        const restart = {
          kind: 'restart',
          text: expect.stringContaining('n1 after it exited with code 3'),
        };
        await expect.poll(() => reactions.at(-1), POLL).toMatchObject(restart);
        expect(events).toMatchObject([{ ...exit, type: 'excused-exit', effect: 'note' }]);
      } else {
        await expect.poll(() => events, POLL).toMatchObject([exit]);
        expect((await member('n1')).state).toBe('down');
      }
      expect(await readLog('n1')).toMatch(
        /received ready.*received hello.*received ready.*received exit/s,
      );
    });

    test.skipIf(restartsMembers)('fails an upgrade whose member exits', async () => {
      await inject(system, {
        id: 6,
        kind: 'upgrade',
        nodes: ['n1'],
        params: { watchMs: 60_000 },
      });
      const healed = undo(system, 6);
      await expect.poll(() => ask('n1'), POLL).toMatch(/new$/);
      await ask('n1', 'exit');
      expect(await healed).toMatchObject({
        bitten: false,
        error: expect.stringContaining('n1 exited'),
      });
    });

    test('removes everything, even a paused member', async () => {
      await inject(system, { id: 4, kind: 'pause', nodes: ['n2'] });
      expect(await system.stop()).toEqual({ left: [] });
      expect([...clusterNames(), ...((await kind.leftovers?.()) ?? [])]).toEqual([]);
      await expect
        .poll(() => findClusterProcesses(process.env['HERMES_STATE'] as string), POLL)
        .toEqual([]);
    });
  });
}
