/** Tests what hermes refuses, asks for and cleans up on Kubernetes. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { start } from '../src/cli/start.case.ts';
import { freshName } from '../src/cluster/docker/lab.case.ts';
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
import { usePrivateStateDirectory } from '../src/cluster/lab.case.ts';
import { findTool } from '../src/cluster/netns/tool.ts';
import type { Results } from '../src/runner/run/results/results.ts';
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
const withLevel = (level: string, base = ETCD): string =>
  withObject(
    `kind: Namespace, metadata: { name: ${freshName()}, labels: { ${LEVEL}: ${level} } }`,
    base,
  );
const listEffective = ({ faultKinds }: Results): string[] =>
  faultKinds.flatMap(({ kind, bitten }) => (bitten > 0 ? kind : [])).toSorted();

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
    const flags = '--address redis://db-0 --nemesis none --ops 100';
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
    const flags = '--address redis://db-0 --nemesis none --ops 100';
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
    const flags = '--address redis://db-0 --nemesis none --ops 100 --allow-outbound';
    expect((await fuzz(dir, flags, manifests)).notes.join()).toContain('--allow-outbound is set');
  });
});
