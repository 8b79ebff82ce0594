/**
 * Builds the `docker create` flags for a cluster's containers: minimal capabilities, a read-only root file system,
 * resource limits and labels.
 *
 * A sandbox and the hub run as root, because packet faults need `NET_ADMIN` and engines grant it only to root.
 */
import { isSecretName } from '../../base/secret-rules.ts';
import type { Command } from '../driver.ts';
import { INSIDE } from './inside-paths.ts';
import { labelFlags, volumeLabels } from './labels.ts';

export interface ContainerSpec {
  readonly name: string;
  readonly network: string;
  readonly address: string;
  readonly image: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly role: keyof typeof ROLES;
  /** The data volume, which outlives the container. */
  readonly volume?: { readonly name: string; readonly labels: ContainerSpec['labels'] };
}

const LOG_FLAGS = ['--log-driver', 'local', '--log-opt', 'max-size=4m', '--log-opt', 'max-file=2'];
const ROLES = {
  network: ['--user', '0:0', ...LOG_FLAGS],
  /** The tunnel's output is client traffic, so it is not logged. */
  tunnel: ['--user', '65534:65534', '--log-driver', 'none'],
} as const;

/** Returns the flags that leave a container a read-only root file system and only these capabilities, and label it. */
export function confine(
  capabilities: readonly string[],
  labels: ContainerSpec['labels'],
): string[] {
  return [
    '--cap-drop',
    'ALL',
    ...capabilities.flatMap((each) => ['--cap-add', each]),
    '--security-opt',
    'no-new-privileges',
    '--read-only',
    ...labelFlags(labels),
  ];
}

/** Builds the flags of a container of the hermes image that has its own address. */
export function createFlags(spec: ContainerSpec): string[] {
  const { name, network, address, image, labels, role, volume } = spec;
  return [
    'create',
    '--interactive',
    '--name',
    name,
    '--hostname',
    name,
    '--network',
    network,
    '--ip',
    address,
    ...confine(role === 'network' ? ['NET_ADMIN'] : [], labels),
    ...ROLES[role],
    '--tmpfs',
    '/run',
    '--tmpfs',
    '/tmp',
    '--pids-limit',
    '256',
    ...(volume === undefined ? [] : ['--mount', volumeMount(volume.name, volume.labels)]),
    image,
  ];
}

export interface ProgramSpec extends Pick<ContainerSpec, 'name' | 'image' | 'labels'> {
  /** The container whose network and volumes the program shares. */
  readonly sandbox: string;
  readonly cpus?: number | undefined;
  readonly memory?: string | undefined;
}

/** Builds the flags of the container that runs a node's program, as `nobody` and without capabilities. */
export function programFlags(spec: ProgramSpec, { command, args, env = {} }: Command): string[] {
  const { name, image, labels, sandbox, cpus, memory } = spec;
  return [
    'create',
    '--interactive',
    // As PID 1, the program would ignore its own SIGABRT, and `abort()` would end it with SIGSEGV.
    '--init',
    '--name',
    name,
    ...LOG_FLAGS,
    '--network',
    `container:${sandbox}`,
    '--volumes-from',
    sandbox,
    '--workdir',
    INSIDE.data,
    ...confine([], labels),
    '--user',
    '65534:65534',
    '--tmpfs',
    '/run:mode=1777',
    // Docker's default is noexec, but servers such as those on the JVM unpack native code here.
    '--tmpfs',
    '/tmp:exec',
    // The process limit allows a server's threads, but stops a fork bomb.
    '--pids-limit',
    '1024',
    // Every user can read a command line, so the `docker` client takes the secrets from its own environment.
    ...Object.entries(env).flatMap(([key, value]) => [
      '--env',
      isSecretName(key) ? key : `${key}=${value}`,
    ]),
    ...(cpus === undefined ? [] : ['--cpus', String(cpus)]),
    ...(memory === undefined ? [] : ['--memory', memory, '--memory-swap', memory]),
    '--entrypoint',
    command,
    image,
    ...args,
  ];
}

function volumeMount(volume: string, labels: Readonly<Record<string, string>>): string {
  return ['type=volume', `src=${volume}`, `dst=${INSIDE.data}`, ...volumeLabels(labels)].join(',');
}
