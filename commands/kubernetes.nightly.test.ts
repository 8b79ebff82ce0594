/** The Kubernetes scenarios that are too slow for CI. */
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { start } from '../src/cli/start.case.ts';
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
import { surveyDeployment } from '../src/cluster/kubernetes/survey.ts';
import { usePrivateStateDirectory } from '../src/cluster/lab.case.ts';
import { findTool, runTool } from '../src/cluster/netns/tool.ts';
import { withSupervisor } from '../src/cluster/supervisor/with-supervisor.ts';
import type { Results } from '../src/runner/run/results.ts';
import { testDirectory } from '../src/history/directory.case.ts';

const state = usePrivateStateDirectory();
const dir = testDirectory();
const problem = kubernetesSkipReason();
const SKIPPED = problem ? ` (skipped: ${problem})` : '';
const POLL = { timeout: 180_000, interval: 1_000 };
const ADDRESS = '--address etcd://etcd-*';
const LEVEL = 'pod-security.kubernetes.io/enforce';
afterAll(() => state.remove());

const withPodField = (field: string): string =>
  ETCD.replace('      containers:', `      ${field}\n$&`);
const withObject = (fields: string, base = ETCD): string =>
  `${base}---\n{ apiVersion: v1, ${fields} }\n`;
const withLevel = (level: string, base = ETCD): string =>
  withObject(
    `kind: Namespace, metadata: { name: ${freshName()}, labels: { ${LEVEL}: ${level} } }`,
    base,
  );
const listEffective = ({ faultKinds }: Results): string[] =>
  faultKinds.flatMap(({ kind, bitten }) => (bitten > 0 ? kind : [])).toSorted();

const REDIS = {
  name: 'redis',
  image: SERVER_IMAGE,
  command: ['redis-server', '--protected-mode', 'no', '--dir', '/data', '--appendonly', 'yes'],
  volumeMounts: [{ name: 'data', mountPath: '/data' }],
};

/** Returns the manifests of a StatefulSet `db` and its headless Service. */
function toStatefulSet(replicas: number, containers: readonly object[]): string {
  const metadata = { name: 'db' };
  const labels = { app: 'db' };
  const volumes = [{ name: 'data', emptyDir: {} }];
  const template = { metadata: { labels }, spec: { containers, volumes } };
  const spec = { serviceName: 'db', replicas, selector: { matchLabels: labels }, template };
  return [
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { clusterIP: 'None', selector: labels } },
    { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata, spec },
  ]
    .map((object) => `---\n${JSON.stringify(object)}\n`)
    .join('');
}

async function expectError(
  flags: string,
  manifests: string | undefined,
  pattern: RegExp,
  env = {},
): Promise<void> {
  const { code, stderr } = await startHermes(dir, `fuzz ${flags}`, manifests, env).ended;
  expect(stderr.replaceAll(/\s+/g, ' ')).toMatch(pattern);
  expect(code).toBe(254);
}

describe.skipIf(problem !== undefined)(`Kubernetes${SKIPPED}`, { timeout: 600_000 }, () => {
  beforeAll(() => startLab(dir, ['etcd', 'redis-server', 'redis-cli']), 480_000);

  test.each([
    ['hostNetwork', '', withPodField('hostNetwork: true'), /uses hostNetwork/],
    [
      'a host directory',
      '',
      withPodField('volumes: [{ name: data, hostPath: { path: /srv } }]'),
      /type hostPath/,
    ],
    [
      'a foreign host',
      '',
      ETCD.replace('etcd-0.etcd', '$&.default'),
      /etcd-0.etcd.default in StatefulSet/,
    ],
    ['kube-system', '--namespace kube-system', ETCD, /belongs to Kubernetes/],
    ['an existing namespace', '--namespace default', ETCD, /default already exists/],
    ['two namespaces', '--namespace one', withLevel('baseline'), /several namespaces/],
    [
      'cluster scope',
      '',
      withObject('kind: PersistentVolume, metadata: { name: v }'),
      /cluster-scoped objects: PersistentVolume\/v/,
    ],
    ['a missing name', '', withObject('kind: Service, metadata: null'), /has no metadata.name/],
    ['an unknown kind', '', withObject('kind: Typo, metadata: { name: t }'), /unknown kinds: Typo/],
    [
      'a malformed Secret',
      '',
      withObject('stringData: { password: hunter22 }'),
      /^(?!.*hunter22).*'Kind' is missing/,
    ],
    [
      'a missing image',
      '',
      ETCD.replace(SERVER_IMAGE, '127.0.0.1:1/absent'),
      /cannot pull 127.*imagePullSecrets/,
    ],
    ['a missing agent', '--agent-image 127.0.0.1:1/absent', ETCD, /cannot pull.*agent-image NAME/],
    ['a wrong agent', `--agent-image ${SERVER_IMAGE}`, ETCD, /did not run the current agent/],
    [
      'a pending pod',
      '',
      withPodField('nodeSelector: { absent: label }'),
      /stays pending.*selector.*add nodes/,
    ],
    [
      'a forbidden agent',
      '--nemesis partition',
      withLevel('baseline'),
      /level baseline forbids the agent; label/,
    ],
    [
      'a forbidden pod',
      '',
      withLevel('restricted', ETCD.replace('drop: [ALL]', '')),
      /StatefulSet\/etcd failed.*PodSecurity/,
    ],
  ])('explains %s', (_, flags, manifests, pattern) =>
    expectError(`${ADDRESS} ${flags}`.trim(), manifests, pattern),
  );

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
    onTestFinished(async () => void (await system.stop()), 120_000);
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

  test('running pods need consent and only the documented Role', async () => {
    const namespace = await install(
      `${ETCD}---\n${readFileSync(join(EXAMPLES, 'rbac.yaml'), 'utf8')}`,
    );
    await kubectl(namespace, ['label', 'namespace', namespace, `${LEVEL}=restricted`]);
    mkdirSync(join(dir, 'bin'));
    writeFileSync(
      join(dir, 'bin/kubectl'),
      `#!/bin/sh\nexec ${findTool('kubectl')} --as=tester "$@"`,
      { mode: 0o755 },
    );
    const env = { PATH: `${dir}/bin:${process.env['PATH']}` };
    const flags = `${ADDRESS} --namespace ${namespace} --selector app=etcd`;
    await expectError(flags, undefined, /cannot list resource "pods".*rbac.yaml/, env);
    await kubectl(namespace, ['create', 'rolebinding', 'hermes', '--role=hermes', '--user=tester']);
    await expectError(ADDRESS, ETCD, /cannot create a namespace.*rbac.yaml/, env);
    await expectError(flags, undefined, /etcd-0, etcd-1, etcd-2.*ephemeral containers.*--yes/, env);
    const listPods = (): Promise<string> => kubectl(namespace, ['get', 'pods', '--output=json']);
    expect(await listPods()).not.toContain('hermes-agent');
    const results = await fuzz(
      dir,
      `${flags} --yes --nemesis all,delete,rollout --seed 1`,
      undefined,
      env,
    );
    expect(results, results.why).toMatchObject({ valid: true, left: [] });
    expect(results.skipped).toContainEqual({
      kind: 'partition',
      reason: expect.stringContaining('level restricted'),
    });
    const signals = JSON.stringify(results.skipped).includes('Yama') ? [] : ['kill', 'pause'];
    expect(listEffective(results)).toEqual(['delete', ...signals, 'rollout']);
    expect(await listPods()).not.toContain('hermes-gateway');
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
    const { child, ended } = startWithManifests(`shrink ${files['dir']} --no-operations --jobs 2`);
    child.stderr.on('data', (text: string) => {
      if (!child.killed && text.includes('recipe 1')) child.kill('SIGINT');
    });
    expect((await ended).stdout).toContain('1 recipe matches 1 of 1 failure');
    const { code, stdout } = await startWithManifests(`replay ${files['dir']}/recipe-1 --json`)
      .ended;
    expect([code, JSON.parse(stdout).reproduced]).toEqual([1, true]);
    expect(await listOwnNamespaces()).toEqual([]);
  });

  test('faults expire without a heartbeat, and the namespace is reported', async () => {
    const namespace = freshName();
    const env = { HERMES_STATE: join(dir, 'stopped') };
    onTestFinished(() => signalHermes(env.HERMES_STATE, 'SIGKILL'));
    const flags = `${ADDRESS} --namespace ${namespace}`;
    const { child } = startHermes(
      dir,
      `fuzz ${flags} --verbose --nemesis ${writeNemesis(dir, ETCD_OUTAGE)}`,
      ETCD,
      env,
    );
    let progress = '';
    child.stderr.on('data', (text: string) => (progress += text));
    await expect.poll(() => progress.match(/start +(partition|pause) /g), POLL).toHaveLength(2);
    await expect.poll(() => getReadiness(namespace, 'app=etcd'), POLL).toBe('false false false');
    const doctor = async (): Promise<string> =>
      (await start(['doctor', '--json', '--context', CONTEXT]).ended).stdout;
    expect(await doctor()).not.toContain(namespace);
    await expectError(`${flags} --selector app=etcd --yes`, undefined, /another run is using/);
    // The connections of stopped processes stay open, as they do when the network fails.
    signalHermes(env.HERMES_STATE, 'SIGSTOP');
    await expect.poll(() => getReadiness(namespace, 'app=etcd'), POLL).toBe('true true true');
    await expect.poll(doctor, POLL).toContain(`delete namespace ${namespace}`);
    await expectError(flags, ETCD, /left a namespace behind/);
    await kubectl(undefined, ['delete', 'namespace', namespace, '--wait=false']);
  });

  test('Ctrl-C during the start leaves no namespace', async () => {
    const namespace = freshName();
    const { child, ended } = startHermes(dir, `fuzz ${ADDRESS} --namespace ${namespace}`, ETCD);
    await expect.poll(listOwnNamespaces, POLL).toContain(`namespace/${namespace}`);
    child.kill('SIGINT');
    await ended;
    await expect.poll(listOwnNamespaces, POLL).toEqual([]);
  });

  test('--print-plan creates nothing', async () => {
    const { code, stdout } = await startHermes(
      dir,
      `fuzz ${ADDRESS} --print-plan --agent-image 127.0.0.1:1/absent`,
      ETCD,
    ).ended;
    expect([code, stdout]).toEqual([0, expect.stringContaining('{etcd-0 etcd-1 etcd-2}')]);
    expect(await listOwnNamespaces()).toEqual([]);
  });

  test('learns the pods that it cannot predict by running them, but not for --print-plan', async () => {
    const manifests = toStatefulSet(1, [REDIS])
      .replace('StatefulSet', 'DaemonSet')
      .replace('"serviceName":"db","replicas":1,', '');
    const flags = '--address redis://db-0 --nemesis none --ops 20';
    await expectError(`${flags} --print-plan`, manifests, /known only once they run/);
    expect(await fuzz(dir, flags, manifests)).toMatchObject({ valid: true, nodes: ['db-0'] });
  });

  test('a copy either cannot reach the original, or does not start', async () => {
    const namespace = await install(toStatefulSet(1, [REDIS]));
    // The host is known only at run time, and the chart's own policy allows all traffic.
    const intrude = 'sleep 3; timeout 3 redis-cli -h db-0.db.$ORIGINAL set joined 1';
    const container = {
      ...REDIS,
      command: ['sh', '-c', `${intrude}; exec ${REDIS.command.join(' ')}`],
      env: [{ name: 'ORIGINAL', value: namespace }],
    };
    const policy = `{ apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: { name: chart },
      spec: { podSelector: {}, policyTypes: [Egress], egress: [{}] } }`;
    const manifests = `${toStatefulSet(1, [container])}---\n${policy}`;
    const flags = '--address redis://db-0 --nemesis none --ops 20';
    const isJoined = async (): Promise<boolean> =>
      (await kubectl(namespace, ['exec', 'db-0', '--', 'redis-cli', 'exists', 'joined'])).trim() ===
      '1';
    const { code, stderr } = await startHermes(dir, `fuzz ${flags}`, manifests).ended;
    expect(await isJoined()).toBe(false);
    const isEnforced = code === 0;
    expect(stderr).toMatch(
      isEnforced ? /serving/ : new RegExp(`not enforce[^]*${namespace}[^]*--yes`),
    );
    const { notes } = await fuzz(dir, `${flags} --yes`, manifests);
    expect(await isJoined()).toBe(!isEnforced);
    expect(notes.join().includes('can reach other namespaces')).toBe(!isEnforced);
  });

  test('--allow-outbound accepts a host in another namespace', async () => {
    const manifests = toStatefulSet(1, [{ ...REDIS, env: [{ name: 'A', value: 'a.absent.svc' }] }]);
    const flags = '--address redis://db-0 --nemesis none --ops 20 --allow-outbound';
    expect((await fuzz(dir, flags, manifests)).notes.join()).toContain('--allow-outbound is set');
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
