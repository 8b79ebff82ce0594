/** Tests `--compose` on a project that uses most of what could break its isolation. The services run on the hermes image. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import {
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { stopAllClusters } from '../src/cli/cluster/down.ts';
import { interrupt } from '../src/cli/cluster/saved-data.case.ts';
import { start } from '../src/cli/start.case.ts';
import { findCompose } from '../src/cluster/compose/compose-command.ts';
import { fetchPlatform, resolveEngine } from '../src/cluster/docker/engine.ts';
import { ensureImage } from '../src/cluster/docker/image/program-image.ts';
import { INSIDE } from '../src/cluster/docker/inside-paths.ts';
import {
  dockerSkipReason,
  findClusterProcesses,
  listEngineResources,
  usePrivateStateDirectory,
} from '../src/cluster/lab.case.ts';
import { listClusters } from '../src/cluster/supervisor/supervisor-client.ts';
import { dial } from '../src/cluster/target/dial.ts';
import { testDirectory } from '../src/history/directory.case.ts';

const state = usePrivateStateDirectory();
const dir = testDirectory();
const compose = await findCompose();
const problem = (await dockerSkipReason()) ?? (compose ? undefined : 'needs Docker Compose');
const PASSWORD = 'pa$$word-of-the-store';

/** Every replica keeps its keys in the same directory. With STALE, each has its own, so that no write is replicated. */
const SERVER = `
const fs = require('node:fs');
const data = process.env.STALE ? '/tmp/' : '/data/';
console.log('started with ' + process.env.STORE_PASSWORD);
require('node:http').createServer(({ method, url }, response) => {
  const [, key, value] = url.split('/');
  if (key === 'exit') process.exit(3);
  if (method === 'PUT') {
    fs.writeFileSync(data + 'tmp-' + value, value);
    fs.renameSync(data + 'tmp-' + value, data + key);
  }
  if (!fs.existsSync(data + key)) return response.writeHead(404).end();
  response.end(fs.readFileSync(data + key, 'utf8'));
}).listen(80);
const dial = () => require('node:net').connect(80, process.env.PEER).on('error', () => setTimeout(dial, 20));
if (process.env.PEER) dial();
`;

/** The failover that this target detects is far longer than the one that it declares. */
const DETECTING_TARGET = `
const send = ({ host, port }, path, options) => fetch('http://' + host + ':' + port + path, options);
export default {
  name: 'kv',
  operations: ['read', 'write'],
  isolatesRuns: true,
  failoverMs: 100,
  detectFailoverMs: async () => 2000,
  ready: async (node, signal) => void (await send(node, '/ready', { signal })),
  connect: async (node) => ({
    async invoke({ f, key, value }, signal) {
      const path = '/' + node.run + '-' + key;
      if (f === 'write') return void (await send(node, path + '/' + value, { method: 'PUT', signal }));
      const response = await send(node, path, { signal });
      return response.ok ? response.json() : null;
    },
    async close() {},
  }),
};
`;

const project = (image: string): string => `
name: compose-test-${process.pid}
x-node: &node
  image: ${image}
  entrypoint: [${INSIDE.node}]
services:
  init:
    <<: *node
    command: [-e, 'fs.appendFileSync("/files/data/jobs", "run ")']
    volumes: [./files:/files]
  kv:
    <<: *node
    command: [/server.cjs]
    deploy: { replicas: 2 }
    restart: always
    stop_grace_period: 1s
    environment: { STORE_PASSWORD: '${PASSWORD.replaceAll('$', '$$$$')}', STALE: '\${STALE:-}' }
    volumes: [./server.cjs:/server.cjs:ro, ./files/data:/data]
    depends_on: { init: { condition: service_completed_successfully } }
  monitor:
    build: .
    entrypoint: [${INSIDE.node}, -e, 'setInterval(() => {}, 1e6)']
    profiles: [extra]
    container_name: monitor-${process.pid}
    hostname: watcher
    stop_grace_period: 1s
    links: [kv:store]
    ports: ['127.0.0.1::80']
    volumes: [named:/named, ./missing:/missing]
volumes:
  named: { name: named-${process.pid} }
`;

const run = async (...argv: string[]): Promise<string> =>
  (await promisify(execFile)(argv[0] as string, argv.slice(1))).stdout.trim();
const hermes = (words: string[], env = {}) => start(words, { NO_COLOR: '1', ...env }, 'bin/run.js');
const FLAGS = [
  '--compose',
  join(dir, 'compose.yaml'),
  '--address',
  'http://kv*',
  '--client',
  join(dir, 'kv.json'),
];
const STORE = ['--store', join(dir, 'runs')];

async function succeed(...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await hermes(words).ended;
  expect(code, stdout + stderr).toBe(0);
  return stdout;
}

/** Evaluates an expression in a service of the cluster `box`. */
async function evaluate(service: string, expression: string): Promise<string> {
  const labels = [`hermes.dir=${state.root}/box`, `com.docker.compose.service=${service}`];
  const id = await run(
    'docker',
    'ps',
    '--quiet',
    ...labels.map((label) => `--filter=label=${label}`),
  );
  const script = `Promise.resolve(${expression}).then(console.log, (e) => console.log(e.cause?.code ?? e.name)).then(() => process.exit())`;
  return run('docker', 'exec', id, INSIDE.node, '-e', script);
}
/** A request that is expected to time out gets a short timeout, and any other a generous one. */
const get = (url: string, timeoutMs = 60_000): string =>
  `fetch('${url}', { signal: AbortSignal.timeout(${timeoutMs}) }).then((r) => r.status)`;
/** The services may not be listening yet when `--setup` starts. */
const CURL = `curl -fsS --noproxy '' --retry 60 --retry-delay 1 --retry-all-errors`;
const SHORT_MS = 500;
const POLL = { timeout: 60_000, interval: 200 };

async function listLeftovers(): Promise<unknown[]> {
  const images = await run(
    'docker',
    'images',
    '--quiet',
    `--filter=label=hermes.dir=${state.root}/box`,
  );
  return [
    ...(await listEngineResources(state.root)),
    ...images.split('\n').filter(Boolean),
    ...findClusterProcesses(state.root),
  ];
}

afterAll(async () => {
  await stopAllClusters();
  state.remove();
});

describe.skipIf(problem !== undefined)(
  `a Compose project${problem ? ` (skipped: ${problem})` : ''}`,
  { timeout: 300_000 },
  () => {
    beforeAll(async () => {
      const image = await ensureImage(await resolveEngine(undefined), () => {});
      mkdirSync(join(dir, 'files/data'), { recursive: true });
      const template = { read: { get: '/{key}', absent: 404 }, write: { put: '/{key}/{value}' } };
      const files = {
        'compose.yaml': project(image),
        Dockerfile: `FROM ${image}`,
        'server.cjs': SERVER,
        'kv.json': JSON.stringify(template),
        'files/data/jobs': 'original ',
      };
      for (const [name, text] of Object.entries(files)) writeFileSync(join(dir, name), text);
    });

    test('runs isolated, keeps addresses and faults across a kill, and resumes after its supervisor is killed (nightly)', async () => {
      const setup = [
        `${compose?.join(' ')} exec -T kv-1 ${INSIDE.node} -e 'fs.appendFileSync("/data/jobs", "setup")'`,
        `${CURL} -x "$HERMES_PROXY" -X PUT http://kv-1/route/proxied`,
        `${CURL} -x "$HERMES_PROXY" --proxytunnel http://kv-2/route | grep -qx proxied`,
        `${CURL} -x '' "http://127.0.0.1:$HERMES_PORT_KV_2_80/route" | grep -qx proxied`,
        `! curl -s --noproxy '' -x "$HERMES_PROXY" http://kv-1:81/`,
      ].join(' && ');
      await succeed(
        'cluster',
        'up',
        '--name',
        'box',
        ...FLAGS,
        '--profile',
        'extra',
        '--setup',
        setup,
      );
      const cluster = (...words: string[]) => succeed('cluster', ...words, '--name', 'box');
      const [{ nodes, pid } = { nodes: [], pid: 0 }] = await listClusters();
      const second = nodes.find(({ name }) => name === 'kv-2')!;
      expect(nodes.map(({ name }) => name)).toEqual(['kv-1', 'kv-2', 'monitor']);
      expect(
        await evaluate('monitor', `${get('http://store/jobs')}.then((s) => s + os.hostname())`),
      ).toBe('200watcher');
      expect(
        await run('docker', 'volume', 'ls', '--quiet', `--filter=name=named-${process.pid}`),
      ).toBe('');

      // The first address of the subnet is where the host would be. Docker 28 gives it to a container instead.
      const listener = createServer((socket) => socket.end('HTTP/1.1 200 OK\r\n\r\n')).listen(0);
      await once(listener, 'listening');
      const hostUrl = `http://${second.listen.host.replace(/\d+$/, '1')}:${(listener.address() as { port: number }).port}/`;
      expect(
        await evaluate('kv-2', get(hostUrl, SHORT_MS)).finally(() => listener.close()),
      ).toMatch(/Timeout|UNREACH|REFUSED/);

      await cluster('partition', 'kv-1', '/', 'kv-2');
      await cluster('kill', 'kv-2');
      await expect(dial(second, AbortSignal.timeout(POLL.timeout))).rejects.toMatchObject({
        code: 'ECONNREFUSED',
      });
      expect(await evaluate('monitor', get('http://kv-2/'))).toBe('ECONNREFUSED');
      await cluster('restart', 'kv-2');
      await expect
        .poll(() => evaluate('monitor', get(`http://${second.listen.host}/jobs`)), POLL)
        .toBe('200');
      // Unlike fetch, which first loads its client, this sends a packet before its timer starts.
      const connect = `events.once(net.connect(80, '${nodes[0]?.listen.host}'), 'connect', { signal: AbortSignal.timeout(${SHORT_MS}) }).catch((e) => e.name)`;
      expect(await evaluate('kv-2', connect)).toBe('AbortError');
      expect(await cluster('heal')).toMatch(/[1-9]\d* packets/);
      expect(await evaluate('kv-2', `fetch('http://kv-1/jobs').then((r) => r.text())`)).toBe(
        'original run setup',
      );

      // The restart policy brings back a service that exits by itself.
      await evaluate('monitor', get('http://kv-2/exit'));
      await expect
        .poll(() => cluster('logs', 'kv-2'), POLL)
        .toMatch(/^(?:.*started with \*\*\*\n){3}$/);
      const fuzz = ['fuzz', '--cluster', 'box', '--nemesis', 'none', '--ops', '100', ...STORE];
      expect(await succeed(...fuzz)).toContain('✔ valid');

      await evaluate('monitor', "['/named/k', '/k'].map((file) => fs.writeFileSync(file, 'v'))");
      process.kill(pid, 'SIGKILL');
      const running = ['docker', 'ps', '--quiet', `--filter=label=hermes.dir=${state.root}/box`];
      await expect.poll(() => run(...running), POLL).toBe('');
      // The command that loses must not stop the containers of the other.
      const ups = await Promise.allSettled([cluster('up'), cluster('up')]);
      expect(ups.filter(({ status }) => status === 'fulfilled')).toHaveLength(1);
      expect(await evaluate('kv-1', "fs.readFileSync('/data/jobs') + ''")).toBe(
        'original run setup',
      );
      expect(await evaluate('monitor', "fs.readFileSync('/k') + ''")).toBe('v');
      await expect
        .poll(() => cluster('logs', 'kv-2'), POLL)
        .toMatch(/^(?:.*started with \*\*\*\n){4}$/);
      expect(await succeed(...fuzz)).toContain('✔ valid');

      await interrupt('reboot');
      const output = await cluster('down');
      const [, saved = output] = /to delete it: rm -r (\S+)/.exec(output) ?? [];
      expect(readFileSync(join(saved, 'monitor/_named/k'), 'utf8')).toBe('v');
      expect(readFileSync(join(saved, 'monitor/container/k'), 'utf8')).toBe('v');
      await expect.poll(listLeftovers, POLL).toEqual([]);
      expect(readFileSync(join(dir, 'files/data/jobs'), 'utf8')).toBe('original ');
      expect(readdirSync(dir)).not.toContain('missing');
    });

    test('fuzz injects a fault, finds stale reads and stores no password, and replay repeats it', async () => {
      // The final reads show the anomaly, and a kill takes effect, however the run is timed.
      const faults = '--nemesis kill:one --failover 0.5 --time-limit 3 --ops 120 --seed 1'.split(
        ' ',
      );
      // This service has another command, so only its connection shows that it is a peer of the others.
      const peer =
        'extends: { file: compose.yaml, service: kv }, deploy: { replicas: 1 }, environment: { PEER: kv-1 }';
      const script = 'command: [peer], working_dir: /, volumes: [./server.cjs:/peer:ro]';
      writeFileSync(join(dir, 'peer.yaml'), `services: { kvcopy: { ${peer}, ${script} } }`);
      faults.push('--compose', join(dir, 'peer.yaml'));
      const { code, stdout } = await hermes(['fuzz', ...FLAGS, ...faults, ...STORE, '--json'], {
        STALE: '1',
      }).ended;
      const result = JSON.parse(stdout);
      expect([code, result.anomalies?.[0]?.type], stdout).toEqual([1, 'nonlinearizable']);
      expect(result.faults[0]).toMatchObject({ kind: 'kill', bitten: true });
      const runDir = join(result.files.history, '..');
      const { services } = JSON.parse(readFileSync(join(runDir, 'plan.json'), 'utf8'));
      expect(services.groups).toEqual([['kv-1', 'kv-2', 'kvcopy']]);
      expect(result.notes.join()).toContain('the connections between the services');
      await expect(run('grep', '-rF', PASSWORD, runDir)).rejects.toMatchObject({ code: 1 });

      const replayed = await hermes(['replay', runDir, ...STORE], { STALE: '1' }).ended;
      expect(replayed.stdout, replayed.stderr).toContain('invalid');
      await expect.poll(listLeftovers, POLL).toEqual([]);
    });

    test.each(['fuzz', 'hunt --for 25s --no-shrink'])(
      'the faults of %s outlast the failover that the target detects (nightly)',
      async (command) => {
        const target = join(dir, 'detecting.mjs');
        writeFileSync(target, DETECTING_TARGET);
        const store = mkdtempSync(join(dir, 'store-'));
        const system = [...FLAGS.slice(0, 2), '--address', 'kv*:80', '--target', target];
        const words =
          `${command} --workload register --nemesis classic,pause:one --time-limit 8 --seed 1`.split(
            ' ',
          );
        const { code, stdout, stderr } = await hermes([...words, ...system, '--store', store], {
          STALE: '1',
        }).ended;
        expect(code, stdout + stderr).toBe(1);
        const lengthsMs = globSync(join(store, '**/results.json'))
          .flatMap((file) => JSON.parse(readFileSync(file, 'utf8')).faults)
          .map(({ startMs, stopMs }) => stopMs - startMs);
        expect(Math.max(...lengthsMs)).toBeGreaterThan(2000);
      },
    );

    test("gives only the services the client's proxy and default platform, and masks the proxy (nightly)", async () => {
      const config = join(dir, 'docker-config');
      const proxy = 'http://me:password-of-the-proxy@127.0.0.1:9';
      mkdirSync(config);
      const proxies = { default: { httpProxy: proxy } };
      writeFileSync(join(config, 'config.json'), JSON.stringify({ proxies }));
      const platform = await fetchPlatform(await resolveEngine(undefined));
      const command = [
        '-e',
        "console.log('proxy', process.env.HTTP_PROXY); require('/server.cjs')",
      ];
      const services = { init: { platform }, kv: { platform, command } };
      const override = join(dir, 'proxy.yaml');
      writeFileSync(override, JSON.stringify({ services }));
      const env = { DOCKER_CONFIG: config, DOCKER_DEFAULT_PLATFORM: 'linux/s390x' };
      const up = ['cluster', 'up', '--name', 'box', ...FLAGS, '--compose', override];
      const { code, stderr } = await hermes(up, env).ended;
      expect(code, stderr).toBe(0);
      expect(await evaluate('kv-1', 'process.env.HTTP_PROXY')).toBe(proxy);
      expect(await evaluate('hermes-net-kv-1', 'process.env.HTTP_PROXY')).toBe('');
      expect(await succeed('cluster', 'logs', 'kv-1', '--name', 'box')).toContain('proxy ***\n');
      await expect(run('grep', '-rF', 'of-the-proxy', state.root)).rejects.toMatchObject({
        code: 1,
      });
      await evaluate('kv-1', "fs.writeFileSync('/data/mine', 'kept')");
      const output = await succeed('cluster', 'down', '--name', 'box');
      const [, saved = output] = /to delete it: rm -r (\S+)/.exec(output) ?? [];
      expect(readFileSync(join(saved, 'kv-1/_data/mine'), 'utf8')).toBe('kept');
    });

    test('leaves no container after a failed build (nightly)', async () => {
      const image = await ensureImage(await resolveEngine(undefined), () => {});
      const marker = `failed-build-${process.pid}`;
      const step = [INSIDE.node, '-e', 'process.exit(3)', marker];
      writeFileSync(join(dir, 'Failing'), `FROM ${image}\nRUN ${JSON.stringify(step)}`);
      const override = join(dir, 'failing.yaml');
      writeFileSync(override, 'services: { failing: { build: { dockerfile: Failing } } }');
      expect(await hermes(['fuzz', ...FLAGS, '--compose', override, ...STORE]).ended).toMatchObject(
        {
          code: 254,
          stderr: expect.stringContaining('could not build the images'),
        },
      );
      expect(await run('docker', 'ps', '--all', '--no-trunc')).not.toContain(marker);
    });

    test('takes its flags from x-hermes, unless they would run code or lift a guard', async () => {
      const plan = (block: object, ...flags: string[]) => {
        const file = join(dir, 'flags.yaml');
        writeFileSync(
          file,
          JSON.stringify({ 'x-hermes': { address: 'http://kv*', client: 'kv.json', ...block } }),
        );
        return hermes(['fuzz', ...FLAGS.slice(0, 2), '--compose', file, '--print-plan', ...flags])
          .ended;
      };
      const block = {
        workload: 'register',
        faults: ['pause:all'],
        ops: 5,
        groups: { one: 'kv-1' },
      };
      const { stdout, stderr } = await plan(block, '--ops', '70', '--json');
      expect(JSON.parse(stdout), stderr).toMatchObject({
        ops: 70,
        nemesis: ['pause:all'],
        services: { groups: [['kv-1'], ['kv-2']] },
      });
      const unsafe = [
        { setup: 'true' },
        { allowOutbound: true },
        { client: './run.sh' },
        { faults: 'kill,./x.ts' },
      ];
      for (const each of unsafe)
        expect(await plan(each)).toMatchObject({
          code: 254,
          stderr: expect.stringContaining('x-hermes cannot'),
        });
    });

    test('reports a failed job with its log, and refuses the Docker socket before anything starts', async () => {
      const attempt = async (override: string) => {
        writeFileSync(join(dir, 'override.yaml'), `services: { init: ${override} }`);
        return hermes(['fuzz', ...FLAGS, '--compose', join(dir, 'override.yaml'), ...STORE]).ended;
      };
      expect(await attempt("{ volumes: ['/var/run/docker.sock:/s:ro'] }")).toMatchObject({
        code: 254,
        stderr: expect.stringMatching(/^Error: .* init mounts the Docker socket/),
      });
      expect(
        await attempt(`{ command: [-e, 'console.error("no schema"); process.exit(2)'] }`),
      ).toMatchObject({
        code: 254,
        stderr: expect.stringMatching(/init exited before it was ready \(code 2\):\s+no schema/),
      });
      await expect.poll(listLeftovers, POLL).toEqual([]);
    });
  },
);
