/** Tests Kubernetes on one real cluster. `kubernetes-*.nightly.test.ts` have the slower scenarios. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { INSIDE } from '../src/cluster/docker/inside-paths.ts';
import { freshName } from '../src/cluster/docker/lab.case.ts';
import { driverConforms, memberScript } from '../src/cluster/driver.case.ts';
import { DEFAULT_AGENT_IMAGE } from '../src/cluster/docker/image/agent-script.ts';
import { kubernetesRuntime } from '../src/cluster/kubernetes/kubernetes-runtime.ts';
import {
  CONTEXT,
  ETCD,
  fuzz,
  kubectl,
  kubernetesSkipReason,
  listOwnNamespaces,
  startHermes,
  startLab,
  useInteractiveDeletions,
} from '../src/cluster/kubernetes/lab.case.ts';
import { surveyDeployment } from '../src/cluster/kubernetes/survey.ts';
import { usePrivateStateDirectory } from '../src/cluster/lab.case.ts';
import { killGroups } from '../src/cluster/watchdog.ts';
import { testDirectory } from '../src/history/directory.case.ts';

const state = usePrivateStateDirectory();
const dir = testDirectory();
const problem = kubernetesSkipReason();
const POLL = { timeout: 180_000, interval: 1_000 };
const ADDRESS = '--address etcd://etcd-*';
afterAll(() => state.remove());

describe.skipIf(problem !== undefined)(
  `Kubernetes${problem ? ` (skipped: ${problem})` : ''}`,
  { timeout: 480_000 },
  () => {
    beforeAll(() => startLab(dir, ['etcd']), 480_000);

    // This run starts now, because it mostly waits, as does the conformance suite.
    let faulted: ReturnType<typeof fuzz>;
    beforeAll(() => {
      const flags = `${ADDRESS} --nemesis partition:one,pause:one,kill:one,delete:one --seed 1`;
      faulted = fuzz(dir, flags, ETCD, {
        HERMES_STATE: join(dir, 'faulted'),
        ...useInteractiveDeletions(dir),
      });
      const settled = Promise.allSettled([faulted]);
      return () => settled;
    }, 480_000);

    const conformance = freshName();
    driverConforms({
      name: 'kubernetes',
      node: INSIDE.node,
      restartsMembers: true,
      layout: { groups: [['n1', 'n2']], spared: [] },
      leftovers: async () =>
        (await listOwnNamespaces()).filter((name) => name.endsWith(conformance)),
      async runtime() {
        const containers = [
          {
            name: 'member',
            image: DEFAULT_AGENT_IMAGE,
            command: [INSIDE.node, '-e', memberScript('0.0.0.0', 80)],
          },
        ];
        const items = ['n1', 'n2'].map((name) => ({
          apiVersion: 'v1',
          kind: 'Pod',
          metadata: { name },
          spec: { containers },
        }));
        const file = join(dir, 'members.json');
        writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
        const settings = {
          kubernetes: [file],
          context: CONTEXT,
          namespace: conformance,
          address: 'n1:80,n2:80',
        };
        const survey = await surveyDeployment(settings);
        // The survey's watchdog would otherwise last as long as this process, and count as a leftover.
        await killGroups();
        return kubernetesRuntime(survey, settings)[0];
      },
    });

    test('a custom resource needs confirmation, and that of a cloud controller is rejected', async () => {
      const schema = { openAPIV3Schema: { type: 'object' } };
      const definition = {
        apiVersion: 'apiextensions.k8s.io/v1',
        kind: 'CustomResourceDefinition',
        metadata: { name: 'backups.example.com' },
        spec: {
          group: 'example.com',
          scope: 'Namespaced',
          names: { kind: 'Backup', plural: 'backups' },
          versions: [{ name: 'v1', served: true, storage: true, schema }],
        },
      };
      const name = `crd/${definition.metadata.name}`;
      await kubectl(undefined, ['create', '--filename=-'], JSON.stringify(definition));
      onTestFinished(async () => {
        await kubectl(undefined, ['delete', name]);
      });
      await kubectl(undefined, ['wait', '--for=condition=Established', name]);
      const fuzzWith = async (group: string, flags = ''): Promise<string> => {
        const manifests = `${ETCD}\n---\n{ apiVersion: ${group}/v1, kind: Backup, metadata: { name: daily } }`;
        const { code, stderr } = await startHermes(dir, `fuzz ${ADDRESS}${flags}`, manifests).ended;
        return `${code} ${stderr.replaceAll(/\s+/g, ' ')}`;
      };
      expect(await fuzzWith('example.com')).toMatch(
        /^254 .*Backup\/daily \(example.com\).*Pass --yes/,
      );
      expect(await fuzzWith('rds.services.k8s.aws', ' --yes')).toMatch(/^254 .*a cloud controller/);
    });

    test('etcd is valid under partitions, pauses, kills and deletions', async () => {
      const results = await faulted;
      expect(results, results.why).toMatchObject({ valid: true });
      const effective = results.faultKinds
        .filter(({ bitten }) => bitten > 0)
        .map(({ kind }) => kind);
      expect(effective.toSorted()).toEqual(['delete', 'kill', 'partition', 'pause']);
      for (const file of ['history', 'report'])
        for (const text of ['after the injected kill', 'StatefulSet/etcd replaced the pod'])
          expect(readFileSync(results.files[file] as string, 'utf8')).toContain(text);
      await expect.poll(listOwnNamespaces, POLL).toEqual([]);
    });
  },
);
