/** Tests the faults on Kubernetes, and what they find. */
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { interruptAt, start } from '../src/cli/start.case.ts';
import { INSIDE } from '../src/cluster/docker/inside-paths.ts';
import { freshName, inject, undo } from '../src/cluster/docker/lab.case.ts';
import { createTarget, memberScript, request } from '../src/cluster/driver.case.ts';
import { findNode } from '../src/cluster/find-node.ts';
import { DEFAULT_AGENT_IMAGE } from '../src/cluster/docker/image/agent-script.ts';
import { kubernetesRuntime } from '../src/cluster/kubernetes/kubernetes-runtime.ts';
import {
  CONTEXT,
  ETCD,
  ETCD_OUTAGE,
  EXAMPLES,
  fuzz,
  getReadiness,
  install,
  kubectl,
  kubernetesSkipReason,
  listOwnNamespaces,
  SERVER_IMAGE,
  signalHermes,
  startHermes,
  startLab,
  writeNemesis,
} from '../src/cluster/kubernetes/lab.case.ts';
import { REDIS, toStatefulSet, withObject } from '../src/cluster/kubernetes/manifests.case.ts';
import { surveyDeployment } from '../src/cluster/kubernetes/survey.ts';
import { usePrivateStateDirectory } from '../src/cluster/lab.case.ts';
import { runTool } from '../src/cluster/netns/tool.ts';
import { withSupervisor } from '../src/cluster/supervisor/with-supervisor.ts';
import type { Results } from '../src/runner/run/results/results.ts';
import { testDirectory } from '../src/history/directory.case.ts';

const state = usePrivateStateDirectory();
const dir = testDirectory();
const problem = kubernetesSkipReason();
const SKIPPED = problem ? ` (skipped: ${problem})` : '';
const POLL = { timeout: 180_000, interval: 1_000 };
const ADDRESS = '--address etcd://etcd-*';
afterAll(() => state.remove());

describe.skipIf(problem !== undefined)(`Kubernetes${SKIPPED}`, { timeout: 600_000 }, () => {
  beforeAll(() => startLab(dir, ['etcd', 'redis-server', 'redis-cli']), 480_000);

  test('Sentinel loses an acknowledged write, and its password is masked', async () => {
    const chart = await runTool([
      'helm',
      'template',
      'cache',
      join(EXAMPLES, 'sentinel'),
      '-n',
      freshName(),
      '--set',
      `image=${SERVER_IMAGE}`,
    ]);
    const token = 'known-only-from-the-secret';
    const leaking = withObject(
      `kind: Secret, metadata: { name: s }, data: { x: ${btoa(token)} }`,
      chart.replace('exec redis-server', `echo "leak $REDISCLI_AUTH ${token}"; $&`),
    );
    const results = await fuzz(
      dir,
      '--address redis://:example-password@cache-sentinel:26379 --workload set --nemesis partition:leader --failover 8',
      leaking,
    );
    expect(results.anomalies?.map(({ type }) => type)).toContain('lost');
    const stored = globSync(`${results.files['dir']}/**/*.*`)
      .map((file) => readFileSync(file, 'utf8'))
      .join();
    expect(stored).toContain('leak *** ***');
    expect(['example-password', token].filter((secret) => stored.includes(secret))).toEqual([]);
  });

  test('follows the pods of a Deployment through replacements and restarts', async () => {
    const name = freshName();
    const labels = { app: 'web' };
    const command = [INSIDE.node, '-e', memberScript('0.0.0.0', 80)];
    // The probe fails while the server is paused.
    const livenessProbe = {
      periodSeconds: 2,
      timeoutSeconds: 30,
      exec: { command: ['perl', '-e', 'open F, "/proc/1/status"; exit grep /tracing stop/, <F>'] },
    };
    const pod = {
      terminationGracePeriodSeconds: 1,
      containers: [{ name: 'web', image: DEFAULT_AGENT_IMAGE, command, livenessProbe }],
    };
    const spec = {
      replicas: 2,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: pod },
    };
    const file = join(dir, 'web.json');
    writeFileSync(
      file,
      JSON.stringify({
        apiVersion: 'apps/v1',
        kind: 'Deployment',
        metadata: { name: 'web' },
        spec,
      }),
    );
    const settings = { kubernetes: [file], context: CONTEXT, address: 'web-*:80' };
    const [runtime, { aimed: nodes }] = kubernetesRuntime(
      await surveyDeployment(settings),
      settings,
    );
    const system = await runtime.open(
      createTarget(''),
      { name, nodes, links: 'direct' },
      () => {},
      new AbortController().signal,
    );
    onTestFinished(async () => {
      await system.stop();
    }, 120_000);
    let events = '';
    system.onEvent((event) => (events += `${JSON.stringify(event)}\n`));
    const dialPeer = (): Promise<string> =>
      withSupervisor(name, (_, { nodes: infos }) =>
        request(findNode(infos, 'web-0'), `dial ${findNode(infos, 'web-1').listen.host} 80`),
      );
    const ask = (node: string): Promise<string> =>
      request(findNode(system.infos ?? [], node), 'hello');

    await inject(system, { id: 1, kind: 'partition', links: [['web-0', 'web-1']] });
    await inject(system, {
      id: 2,
      kind: 'link',
      shape: 'rate',
      links: [['web-0', 'web-1']],
      params: { kbit: 100 },
    });
    await inject(system, { id: 3, kind: 'rollout', nodes });
    expect(await undo(system, 3)).toMatchObject({ bitten: true, counters: { replaced: 2 } });
    for (const node of nodes) {
      await expect
        .poll(() => events, POLL)
        .toContain(`${node} was briefly outside a network fault`);
      await expect.poll(() => ask(node), POLL).not.toBe('');
    }
    // The rules are rebuilt once more when the old pods are gone, which may miss a packet in the counters.
    const listAddresses = (): Promise<string[]> =>
      withSupervisor(name, async (_, cluster) => cluster.nodes.flatMap((node) => node.addresses));
    await expect.poll(listAddresses, POLL).toHaveLength(2);
    expect([await dialPeer(), await dialPeer()]).toEqual(['', '']);
    const partition = await undo(system, 1);
    expect(partition.bitten, JSON.stringify(partition) + events).toBe(true);
    await expect.poll(dialPeer, POLL).toBe('reached');
    expect((await undo(system, 2)).counters['packetsPassed']).toBeGreaterThan(0);

    await inject(system, { id: 4, kind: 'pause', nodes: ['web-0'] });
    await expect
      .poll(() => events, POLL)
      .toContain('restarted web-0 after its liveness probe failed');
    await undo(system, 4);
    const kills = [];
    for (const id of [5, 6, 7]) {
      await inject(system, { id, kind: 'kill', nodes: ['web-0'] });
      kills.push((await undo(system, id)).bitten);
    }
    expect(kills).toEqual([true, true, false]);
    expect(events).toMatch(/waits \d+s to restart web-0/);
    expect(events).not.toMatch(/"exit"|escaped/);
  });

  test('existing pods recover after kill -9, and their serializable reads are stale', async () => {
    const namespace = await install(ETCD);
    const existing = `${ADDRESS} --namespace ${namespace} --selector app=etcd --yes --time-limit 300`;
    const nemesis = writeNemesis(dir, ETCD_OUTAGE);
    const readiness = (): Promise<string> => getReadiness(namespace, 'app=etcd');
    const env = { HERMES_STATE: join(dir, 'killed') };
    const killAll = (): void => signalHermes(env.HERMES_STATE, 'SIGKILL');
    onTestFinished(killAll);
    const { child } = startHermes(
      dir,
      `fuzz ${existing} --rate 10 --verbose --nemesis ${nemesis}`,
      undefined,
      env,
    );
    let progress = '';
    child.stderr.on('data', (text: string) => (progress += text));
    await expect.poll(() => progress.match(/start +(partition|pause) /g), POLL).toHaveLength(2);
    await expect.poll(readiness, POLL).toBe('false false false');
    killAll();
    await expect.poll(readiness, POLL).toBe('true true true');
    await expect
      .poll(() => kubectl(namespace, ['get', 'pod', 'hermes-gateway']), POLL)
      .toContain('Completed');
    const results = await fuzz(
      dir,
      `${existing} --mode serializable --expect linearizable --nemesis partition:one --stop-on-violation --keys 2 --rate 100 --seed 2`,
    );
    expect(results).toMatchObject({
      valid: false,
      anomalies: expect.arrayContaining([expect.objectContaining({ type: 'nonlinearizable' })]),
    });
  });

  test('a stale read is reduced to a recipe, which repeats it', async () => {
    const { files } = await fuzz(
      dir,
      `${ADDRESS} --mode serializable --expect linearizable --nemesis partition:one --stop-on-violation --keys 2 --rate 50 --seed 2`,
      ETCD,
    );
    const startWithManifests = (command: string): ReturnType<typeof start> => {
      const started = start([...command.split(' '), '--store', dir]);
      started.child.stdin.end(ETCD);
      return started;
    };
    const shrink = startWithManifests(`shrink ${files['dir']} --no-operations --jobs 2`);
    expect((await interruptAt(shrink, /recipe 1/)).stdout).toContain(
      '1 recipe matches 1 of 1 failure',
    );
    const { code, stdout } = await startWithManifests(`replay ${files['dir']}/recipe-1 --json`)
      .ended;
    expect([code, JSON.parse(stdout).reproduced]).toEqual([1, true]);
    expect(await listOwnNamespaces()).toEqual([]);
  });

  test('kills the server instead of the first container', async () => {
    const idle = {
      name: 'first',
      image: DEFAULT_AGENT_IMAGE,
      command: [INSIDE.node, '-e', 'setInterval(() => {}, 1e6)'],
    };
    const manifests = toStatefulSet(1, [idle, { ...REDIS, ports: [{ containerPort: 6379 }] }]);
    const { files, notes } = await fuzz(
      dir,
      '--address redis://db-0 --nemesis kill --seed 1',
      manifests,
    );
    const log = readFileSync(join(files['dir'] ?? '', 'nodes/db-0.log'), 'utf8');
    expect(log.match(/Ready to accept connections/g)?.length).toBeGreaterThan(1);
    expect(notes.join()).toContain('only the container redis of db-0');
  });

  test('an isolated pod loses the API server, but not its clients and its probes', async () => {
    const poll = `setInterval(() => {
      const socket = net.connect(443, process.env.KUBERNETES_SERVICE_HOST, () => socket.destroy()).on('error', () => {});
      socket.setTimeout(2000, () => { console.log('no API server'); socket.destroy(); });
    }, 500);
    net.createServer((socket) => socket.destroy()).listen(81);`;
    const sidecar = {
      name: 'sidecar',
      image: DEFAULT_AGENT_IMAGE,
      command: [INSIDE.node, '-e', poll],
      livenessProbe: { tcpSocket: { port: 81 }, initialDelaySeconds: 5, periodSeconds: 1 },
    };
    const links = [
      ['db-0', 'db-1'],
      ['db-1', 'db-0'],
    ] as const;
    const nemesis = writeNemesis(dir, [{ kind: 'partition', forNs: 10e9, nodes: ['db-0'], links }]);
    const results = await fuzz(
      dir,
      `--address redis://db-0 --nemesis ${nemesis}`,
      toStatefulSet(2, [REDIS, sidecar]),
    );
    const isCutOff = (pod: string): boolean =>
      readFileSync(join(results.files['dir'] ?? '', `nodes/${pod}.log`), 'utf8').includes(
        'no API server',
      );
    expect(['db-0', 'db-1'].map(isCutOff)).toEqual([true, false]);
    expect(results, results.why).toMatchObject({ valid: true });
    expect(results.reactions).toBeUndefined();
    expect(readFileSync(results.files['history'] ?? '', 'utf8')).not.toMatch(
      /"type":"info","f":"(?!start|stop)/,
    );
  });

  test('disconnect resets an idle connection through a Service at both ends', async () => {
    const script = `const watch = (socket) => socket.on('error', ({ code }) => console.log('peer:', code));
    const dial = () => watch(net.connect(81, process.env.FIRST_SERVICE_HOST)).on('close', () => setTimeout(dial, 500));
    if (os.hostname() === 'db-0') net.createServer(watch).listen(81); else dial();`;
    const sidecar = {
      name: 'sidecar',
      image: DEFAULT_AGENT_IMAGE,
      command: [INSIDE.node, '-e', script],
    };
    const service = `kind: Service, metadata: { name: first }, spec: { selector: { statefulset.kubernetes.io/pod-name: db-0 }, ports: [{ port: 81 }] }`;
    const links = [['db-0', 'db-1']] as const;
    const nemesis = writeNemesis(dir, [{ kind: 'disconnect', atNs: 5e9, forNs: 3e9, links }]);
    const { faults, files } = await fuzz(
      dir,
      `--address redis://db-0 --nemesis ${nemesis}`,
      withObject(service, '') + toStatefulSet(2, [REDIS, sidecar]),
    );
    expect(faults.map(({ counters }) => counters)).toEqual([{ connectionsReset: 1 }]);
    for (const pod of ['db-0', 'db-1'])
      expect(readFileSync(join(files['dir'] ?? '', `nodes/${pod}.log`), 'utf8')).toContain(
        'peer: ECONNRESET',
      );
  });

  test('faults on running pods stop when one stays unready', async () => {
    const container = {
      ...REDIS,
      command: [
        'sh',
        '-c',
        `[ -e /data/started ] && >/data/sealed; >/data/started; exec ${REDIS.command.join(' ')}`,
      ],
      readinessProbe: {
        exec: { command: ['sh', '-c', '[ ! -e /data/sealed ]'] },
        periodSeconds: 1,
      },
    };
    const namespace = await install(toStatefulSet(3, [container]));
    const kills = [1, 2].map((id) => ({
      kind: 'kill' as const,
      atNs: id * 3e9,
      forNs: 1e9,
      nodes: [`db-${id}`],
    }));
    const flags = `--namespace ${namespace} --selector app=db --address redis://db-0 --yes`;
    const { notes, valid } = await fuzz(dir, `${flags} --nemesis ${writeNemesis(dir, kills)}`);
    expect(valid).toBe('unknown');
    expect(notes.join()).toMatch(/no further fault was injected.*db-1 as ready/);
    expect(await getReadiness(namespace, 'app=db')).toBe('true false true');
  });

  test('a test file aims its faults at the application, and can run commands in pods', async () => {
    const server = `const sums = {};
      require('http').createServer(({ method, url }, response) =>
        response.end(String((sums[url] = (sums[url] ?? 0) + (method === 'POST'))))).listen(80);`;
    const labels = { app: 'api' };
    const metadata = { name: 'api' };
    const containers = [
      { name: 'api', image: DEFAULT_AGENT_IMAGE, command: [INSIDE.node, '-e', server] },
    ];
    const template = { metadata: { labels }, spec: { containers } };
    const manifests = [
      {
        apiVersion: 'v1',
        kind: 'Service',
        metadata,
        spec: { selector: labels, ports: [{ port: 80 }] },
      },
      {
        apiVersion: 'apps/v1',
        kind: 'Deployment',
        metadata,
        spec: { selector: { matchLabels: labels }, template },
      },
    ].map((object) => `---\n${JSON.stringify(object)}\n`);
    const run = (faults: string): Promise<Results> => {
      const file = join(dir, 'sums.hermes.ts');
      writeFileSync(
        file,
        `export default { address: 'http://api:80', ${faults}
          actions: { add: ({ http, key }) => http.post(key) },
          observe: ({ http, key }) => http.get(key),
          always: { 'no addition is lost': ({ ok, state }) => state >= ok.length } };`,
      );
      return fuzz(dir, file, manifests.join(''));
    };
    // The default faults include a kill, which loses the sums.
    const lost = await run('');
    expect(lost, lost.why).toMatchObject({
      valid: false,
      anomalies: [{ form: 'no addition is lost' }],
    });
    const start = `({ exec }) => exec('api*', ['${INSIDE.node}', '-p', 'os.hostname()'])`;
    const inspected = await run(`timeLimit: 5, faults: [{ name: 'inspect', start: ${start} }],`);
    expect(inspected, inspected.why).toMatchObject({ valid: true });
    expect(inspected.faults[0]?.details?.[0]).toMatch(/^"api-/);
  });
});
