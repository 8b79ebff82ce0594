/**
 * Provides the Kubernetes cluster of a test file. It is a new `scripts/local-kubernetes`, unless HERMES_TEST_CONTEXT names a
 * context. HERMES_TEST_LOAD is then the command that loads an image archive into its nodes.
 */
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { onTestFinished } from 'vitest';
import { start } from '../../cli/start.case.ts';
import type { Injection } from '../../nemesis/fault.ts';
import type { Results } from '../../runner/run/results/results.ts';
import { createArchive } from '../docker/image/archive.ts';
import type { TarEntry } from '../docker/image/tar-entry.ts';
import {
  machineRoot,
  skeleton,
  usrMergeLinks,
  withLibraries,
} from '../docker/image/machine-root.ts';
import { resolveParent } from '../docker/image/shared-libraries.ts';
import { programFiles, SOURCE } from '../docker/image/program-files.ts';
import { freshName } from '../docker/lab.case.ts';
import { findClusterProcesses } from '../lab.case.ts';
import { sendSignal } from '../local/node-process.ts';
import { findTool, runTool } from '../netns/tool.ts';
import { observeChild } from '../observe-child.ts';
import { freePorts } from '../ports.ts';
import { DEFAULT_AGENT_IMAGE } from '../docker/image/agent-script.ts';
import { Kubectl, toConnection } from './kubectl.ts';
import { RUN_LABEL } from './agent-specs.ts';

const { HERMES_TEST_CONTEXT, HERMES_TEST_LOAD = 'kind load image-archive' } = process.env;
const PROGRAMS = '/opt/kubernetes/bin';

export const CONTEXT = HERMES_TEST_CONTEXT ?? 'local';
export const EXAMPLES = join(SOURCE, '../examples/kubernetes');
/** The image with a shell and the programs that `startLab` receives. */
export const SERVER_IMAGE = 'localhost/hermes-servers:test';
export const ETCD = readFileSync(join(EXAMPLES, 'etcd.yaml'), 'utf8').replace(
  /image: .*/,
  `image: ${SERVER_IMAGE}`,
);

export function kubernetesSkipReason(): string | undefined {
  if (HERMES_TEST_CONTEXT !== undefined) return undefined;
  if (process.getuid?.() !== 0 || existsSync('/sys/fs/cgroup/cgroup.controllers'))
    return 'a local Kubernetes needs root and cgroup v1; set HERMES_TEST_CONTEXT';
  return existsSync(PROGRAMS) ? undefined : 'run .ci/install-kubernetes';
}

export function kubectl(
  namespace: string | undefined,
  args: readonly string[],
  input?: string,
): Promise<string> {
  return new Kubectl(toConnection(CONTEXT), namespace).run(args.join(' '), args, input);
}

/** Starts a command on the context, with its runs stored in `dir` and the manifests, if any, on stdin. */
export function startHermes(
  dir: string,
  command: string,
  manifests?: string,
  env = {},
): ReturnType<typeof start> {
  const flags = [
    '--context',
    CONTEXT,
    '--store',
    dir,
    ...(manifests === undefined ? [] : ['--kubernetes', '-']),
  ];
  const started = start([...command.split(' '), ...flags], env);
  started.child.stdin.on('error', () => {}).end(manifests);
  return started;
}

/** Returns the results of one `hermes fuzz`. */
export async function fuzz(
  dir: string,
  flags: string,
  manifests?: string,
  env = {},
): Promise<Results> {
  const { code, stdout, stderr } = await startHermes(dir, `fuzz --json ${flags}`, manifests, env)
    .ended;
  if (code === null || code > 2) throw new Error(stdout + stderr);
  return JSON.parse(stdout) as Results;
}

/** Returns the environment of a user whose kuberc makes every deletion ask for confirmation. */
export function useInteractiveDeletions(dir: string): Record<string, string> {
  const defaults = [{ command: 'delete', options: [{ name: 'interactive', default: 'true' }] }];
  const preferences = { apiVersion: 'kubectl.config.k8s.io/v1beta1', kind: 'Preference', defaults };
  mkdirSync(join(dir, '.kube'), { recursive: true });
  writeFileSync(join(dir, '.kube/kuberc'), JSON.stringify(preferences));
  return { HOME: dir, KUBECONFIG: process.env['KUBECONFIG'] ?? join(homedir(), '.kube/config') };
}

/** Applies manifests as the owner of existing pods would have, and waits for their StatefulSets. They last for one test. */
export async function install(manifests: string): Promise<string> {
  const namespace = freshName();
  await kubectl(undefined, ['create', 'namespace', namespace]);
  // While its pods run, a copy that is not isolated needs a confirmation.
  onTestFinished(async () => {
    await kubectl(namespace, ['delete', 'namespace', namespace, '--wait=false']);
    await kubectl(namespace, ['delete', 'pods', '--all', '--now']);
  }, 120_000);
  await kubectl(namespace, ['create', '--filename=-'], manifests);
  const awaitReady = (): Promise<string> =>
    kubectl(namespace, ['rollout', 'status', 'statefulsets']);
  // One call times out after a minute, which a busy machine may exceed.
  await awaitReady().catch(awaitReady).catch(awaitReady);
  return namespace;
}

/** Writes a nemesis with fixed faults, which by default last for five minutes, and returns its path. */
export function writeNemesis(dir: string, faults: readonly Partial<Injection>[]): string {
  const defaults = {
    id: 0,
    shape: 'one',
    atNs: 1e9,
    forNs: 300e9,
    nodes: [],
    links: [],
    params: {},
  };
  const schedule = JSON.stringify(faults.map((fault) => ({ ...defaults, ...fault })));
  const file = join(dir, `${freshName()}.mjs`);
  writeFileSync(file, `export default { name: 'fixed', schedule: () => ${schedule} };`);
  return file;
}

/** Returns the readiness of the pods with a label, such as `true false true`. */
export function getReadiness(namespace: string, selector: string): Promise<string> {
  const output = '--output=jsonpath={.items[*].status.containerStatuses[0].ready}';
  return kubectl(namespace, ['get', 'pods', '--selector', selector, output]);
}

/** Stops every process of a state directory first, so that neither a supervisor nor a watchdog can clean up. */
export function signalHermes(state: string, signal: 'SIGSTOP' | 'SIGKILL'): void {
  for (const each of ['SIGSTOP', signal] as const)
    for (const pid of findClusterProcesses(state)) sendSignal(pid, each);
}

/** These faults leave no member of `ETCD` ready, and each of them alone leaves one unready. */
export const ETCD_OUTAGE: readonly Partial<Injection>[] = [
  { kind: 'partition', links: ['etcd-1', 'etcd-2'].map((peer) => ['etcd-0', peer]) },
  { kind: 'pause', nodes: ['etcd-2'] },
];

export async function listOwnNamespaces(): Promise<string[]> {
  const names = await kubectl(undefined, [
    'get',
    'namespaces',
    `--selector=${RUN_LABEL}`,
    '--output=name',
  ]);
  return names.split('\n').filter(Boolean);
}

/** Points this process's environment at a cluster that has the images, and returns the function that removes it. */
export async function startLab(
  dir: string,
  programs: readonly string[],
  files: readonly TarEntry[] = [],
): Promise<() => Promise<void>> {
  Object.assign(process.env, {
    PATH: `${PROGRAMS}:${process.env['PATH']}`,
    KUBECACHEDIR: join(dir, 'cache'),
  });
  const shell = ['sh', 'cat', 'grep', 'sleep', 'timeout'];
  const images = [
    await writeImage(dir, DEFAULT_AGENT_IMAGE, [
      ...(await machineRoot()),
      ...programFiles().entries(),
    ]),
    await writeImage(dir, SERVER_IMAGE, [...(await listFiles([...shell, ...programs])), ...files]),
  ];
  if (HERMES_TEST_CONTEXT !== undefined) {
    for (const image of images)
      await runTool(['sh', '-c', `${HERMES_TEST_LOAD} "$0"`, image], { timeoutMs: 240_000 });
    return async () => {};
  }
  process.env['KUBECONFIG'] = join(dir, 'cluster/kubeconfig');
  const pause = await writeImage(dir, 'localhost/pause:test', await listFiles(['catatonit']), [
    'catatonit',
    '-P',
  ]);
  const [port] = await freePorts('127.0.0.1', 1);
  const child = spawn(
    join(SOURCE, '../scripts/local-kubernetes'),
    [join(dir, 'cluster'), String(port), pause, ...images],
    { detached: true, env: { ...process.env, HERMES_STATE: undefined } },
  );
  const { ended, output, end } = observeChild(child);
  await Promise.race([
    once(child.stdout, 'data'),
    ended.then(() => Promise.reject(new Error(output()))),
  ]);
  return () => end(120_000);
}

async function listFiles(programs: readonly string[]): Promise<TarEntry[]> {
  const paths = programs.map((name) => resolveParent(findTool(name) ?? name));
  return [...skeleton(), ...usrMergeLinks(), ...(await withLibraries(paths))];
}

/** Writes an image in the format of `docker save`. */
async function writeImage(
  dir: string,
  name: string,
  files: readonly TarEntry[],
  command: readonly string[] = [],
): Promise<string> {
  const layer = await buffer(createArchive(files));
  const digest = createHash('sha256').update(layer).digest('hex');
  const json = (path: string, value: object): TarEntry => ({
    path,
    content: { bytes: Buffer.from(JSON.stringify(value)) },
  });
  const file = join(dir, `${digest}.tar`);
  await writeFile(
    file,
    createArchive([
      { path: 'layer.tar', content: { bytes: layer } },
      json('manifest.json', [{ Config: 'config.json', RepoTags: [name], Layers: ['layer.tar'] }]),
      json('config.json', {
        os: 'linux',
        architecture: process.arch === 'x64' ? 'amd64' : process.arch,
        config: { Env: ['PATH=/usr/local/bin:/usr/sbin:/usr/bin:/bin'], Cmd: command },
        rootfs: { type: 'layers', diff_ids: [`sha256:${digest}`] },
      }),
    ]),
  );
  return file;
}
