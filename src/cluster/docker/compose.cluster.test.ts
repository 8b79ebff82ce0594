import { utf8Text } from '../../base/encodings.ts';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parse } from 'yaml';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { freePorts } from '../ports.ts';
import { dockerSkipReason } from '../lab.case.ts';
import { RespClient } from '../target/resp-client.ts';
import { type Engine, resolveEngine } from './engine.ts';
import { ensureImage } from './image/program-image.ts';
import { freshName } from './lab.case.ts';
import { removeAll } from './resources.ts';
import { findCompose, readProject } from '../compose/compose-command.ts';

const FILE = fileURLToPath(new URL('../../../docker/compose.yaml', import.meta.url));
const problem = await dockerSkipReason();
const skipNote = problem === undefined ? '' : ` (skipped: ${problem})`;

/** The keys of a compose service that this test understands. Any other key is an error. */
interface Service {
  readonly image: string;
  readonly entrypoint: readonly string[];
  readonly command: readonly string[];
  readonly networks: { readonly replicas: { readonly ipv4_address: string } };
  readonly ports: readonly string[];
  readonly volumes: readonly string[];
  readonly secrets: readonly string[];
  readonly cap_drop: readonly string[];
  readonly cap_add: readonly string[];
  readonly security_opt: readonly string[];
  readonly read_only: boolean;
  readonly tmpfs: readonly string[];
  readonly restart: string;
  readonly environment: readonly string[];
}
const { services, networks, volumes, secrets } = parse(readFileSync(FILE, 'utf8')) as {
  readonly services: Readonly<Record<string, Service>>;
  readonly networks: {
    readonly replicas: {
      readonly ipam: { readonly config: readonly { subnet: string; gateway: string }[] };
    };
  };
  readonly volumes: Readonly<Record<string, object>>;
  readonly secrets: Readonly<Record<string, { readonly file: string }>>;
};

test('the compose file uses only keys that this test covers, and no privileged options', () => {
  for (const service of Object.values(services)) {
    const { image, entrypoint, command, networks: nets, ports, ...rest } = service;
    const { volumes: data, secrets, tmpfs, restart, environment, ...rights } = rest;
    expect(environment).toEqual(['HERMES_PASSWORD']);
    expect([image, entrypoint.length, command.length, restart]).toEqual([
      'hermes:latest',
      2,
      9,
      'on-failure',
    ]);
    expect(Object.keys(nets)).toEqual(['replicas']);
    expect([ports.length, data.length, secrets, tmpfs]).toEqual([
      1,
      1,
      ['hermes'],
      ['/run', '/tmp'],
    ]);
    expect(rights).toEqual({
      cap_drop: ['ALL'],
      cap_add: ['NET_ADMIN'],
      security_opt: ['no-new-privileges'],
      read_only: true,
    });
  }
  expect(Object.keys(volumes)).toEqual(Object.keys(services));
  expect(secrets).toEqual({ hermes: { file: './secret' } });
});

describe.skipIf(problem !== undefined)(`the compose file${skipNote}`, () => {
  const name = freshName();
  const label = `hermes.test=${name}`;
  let engine: Engine;
  let directory: string;
  let ports: number[];
  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'hermes-compose-'));
    writeFileSync(join(directory, 'secret'), `${randomBytes(32).toString('hex')}\n`, {
      mode: 0o600,
    });
    engine = await resolveEngine(undefined);
    ports = await freePorts('127.0.0.1', 3);
    const tag = await ensureImage(engine, () => {});
    const [{ subnet, gateway } = { subnet: '', gateway: '' }] = networks.replicas.ipam.config;
    const networkArgs = ['--subnet', subnet, '--gateway', gateway, '--label', label];
    await engine.call(['network', 'create', ...networkArgs, name]);
    await Promise.all(
      Object.entries(services).map(([node, service], i) =>
        engine.call(['run', '--detach', ...serviceFlags(node, service, ports[i] as number, tag)]),
      ),
    );
  });
  afterAll(async () => {
    if (engine !== undefined) await removeAll(engine, label);
    rmSync(directory, { recursive: true, force: true });
  });

  /** Returns the `docker` flags equivalent to a compose service, with a different name and host port. */
  function serviceFlags(node: string, service: Service, port: number, tag: string): string[] {
    const [, inside] = /^127\.0\.0\.1:\d+:(\d+)$/.exec(service.ports[0] ?? '') ?? [];
    const [volume, target] = (service.volumes[0] ?? '').split(':');
    return [
      '--name',
      `${name}-${node}`,
      '--label',
      label,
      '--network',
      name,
      '--ip',
      service.networks.replicas.ipv4_address,
      '--publish',
      `127.0.0.1:${port}:${inside}`,
      ...service.cap_drop.flatMap((cap) => ['--cap-drop', cap]),
      ...service.cap_add.flatMap((cap) => ['--cap-add', cap]),
      ...service.security_opt.flatMap((option) => ['--security-opt', option]),
      ...service.tmpfs.flatMap((path) => ['--tmpfs', path]),
      ...(service.read_only ? ['--read-only'] : []),
      '--restart',
      service.restart,
      '--mount',
      `type=volume,src=${name}-${volume},dst=${target},volume-label=${label}`,
      '--volume',
      `${join(directory, 'secret')}:/run/secrets/hermes:ro`,
      '--entrypoint',
      service.entrypoint[0] ?? '',
      tag,
      ...service.entrypoint.slice(1),
      ...service.command,
    ];
  }

  /** Sends a command to a node and returns the reply as text, or undefined if the node is not up yet. */
  async function send(at: number, ...words: string[]): Promise<string | undefined> {
    const signal = AbortSignal.timeout(1_000);
    try {
      const client = await RespClient.open(
        { host: '127.0.0.1', port: ports[at] as number },
        signal,
      );
      const deadline = setTimeout(() => client.close(), 2_000);
      const reply = await client.request(words);
      clearTimeout(deadline);
      client.close();
      return reply.type === 'bulk'
        ? utf8Text(reply.value)
        : reply.type === 'simple'
          ? reply.text
          : undefined;
    } catch {
      return undefined;
    }
  }

  async function becomes(output: string, at: number, ...words: string[]): Promise<void> {
    let last: string | undefined;
    const end = performance.now() + 60_000;
    while (last !== output && performance.now() < end) {
      last = await send(at, ...words);
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
    expect(last).toBe(output);
  }

  test('starts three replicas that form one cluster', async () => {
    await becomes('OK', 0, 'SET', 'greeting', 'hello');
    await becomes('hello', 2, 'GET', 'greeting');
  });

  test('rejoins a replica that is restarted with the same flags', async () => {
    await engine.call(['kill', `${name}-n2`]);
    await engine.call(['start', `${name}-n2`]);
    await becomes('hello', 1, 'GET', 'greeting');
  });
});

const compose = await findCompose();
test.skipIf(compose === undefined)(
  `Compose accepts the file${compose ? '' : ' (skipped: it is not installed)'}`,
  async () => {
    const { services } = await readProject(compose!, [FILE]);
    expect(services).toHaveProperty('n1');
  },
);
