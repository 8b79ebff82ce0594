/**
 * The flags of a run as the user gave them; omitted flags are undefined. Together with a seed, they determine the
 * command that repeats the run.
 */
import { redact, redactAddresses, redactArguments } from '../../base/secrets.ts';
import { shellQuote } from '../../base/shell-quote.ts';
import type { NodeName } from '../../base/operation.ts';

export interface PlanRequest {
  readonly protocol?: string | undefined;
  /** The name of a consistency mode of the system. */
  readonly mode?: string | undefined;
  readonly bugs?: readonly string[] | undefined;
  /** A node count, or node names (`n1`, `n2`, …). */
  readonly nodes?: number | readonly NodeName[] | undefined;
  /** The path of a file with the round-trip times between regions, or `example`. */
  readonly regions?: string | undefined;
  readonly runtime?: string | undefined;
  /** Whether the cluster and its clients run in an emulated guest, which makes the run repeatable. */
  readonly exact?: boolean | undefined;
  /** The files and directories that the guest needs besides those that hermes infers. */
  readonly guestFiles?: readonly string[] | undefined;
  /** The SSH hosts on which the nodes run. */
  readonly hosts?: readonly string[] | undefined;
  /** The URL of the Docker engine. `cpus` and `memory` limit each container. */
  readonly dockerHost?: string | undefined;
  readonly cpus?: string | undefined;
  readonly memory?: string | undefined;
  /** The name of a built-in target, or the path of a user's target. */
  readonly system?: string | undefined;
  /** The server executable to use instead of the installed one. */
  readonly bin?: string | undefined;
  /** The container image that contains the server. */
  readonly image?: string | undefined;
  /** The executable or image that replaces the nodes' own, one at a time. */
  readonly upgradeTo?: string | undefined;
  /** Additional arguments for the server. */
  readonly args?: readonly string[] | undefined;
  /** The path of a program that sends the requests instead of the target's client. */
  readonly client?: string | undefined;
  /** The checkers or consistency models to apply instead of the system's own guarantees. */
  readonly expect?: readonly string[] | undefined;
  /** The addresses of nodes that hermes did not start, as `host:port` pairs or URLs. */
  readonly address?: string | undefined;
  /** The paths of the PEM files for a URL's client: the authority, and the client's certificate and key. */
  readonly ca?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  /** The Compose files of the cluster to start. `address` then names services. */
  readonly compose?: readonly string[] | undefined;
  /** The manifests to apply to a new namespace: files, directories, or `-` for stdin. */
  readonly kubernetes?: readonly string[] | undefined;
  /** The kubectl context, which is required on Kubernetes. */
  readonly context?: string | undefined;
  readonly namespace?: string | undefined;
  /** The label selector of running pods to test. */
  readonly selector?: string | undefined;
  readonly agentImage?: string | undefined;
  /** Confirms that faults may be injected into running pods. */
  readonly yes?: boolean | undefined;
  /** The Compose profiles to activate. */
  readonly profiles?: readonly string[] | undefined;
  /** A shell command that runs once after the services have started. */
  readonly setup?: string | undefined;
  /** Lets the services reach addresses outside their project. */
  readonly allowOutbound?: boolean | undefined;
  /** Patterns of the services that faults are aimed at, and of those that they never affect. */
  readonly aim?: readonly string[] | undefined;
  readonly spare?: readonly string[] | undefined;
  /** The groups of services that replace the inferred ones, each as `NAME=PATTERN,…`. */
  readonly groups?: readonly string[] | undefined;
  /** The time that the system needs to replace a leader, which faults are made to outlast. */
  readonly failoverS?: number | undefined;
  /** The run is invalid if no client was served for this many seconds. */
  readonly maxOutageS?: number | undefined;
  /** The name of a running cluster to test. */
  readonly cluster?: string | undefined;
  /** The name of a built-in workload, or the path of a user's workload. */
  readonly workload?: string | undefined;
  /** The relative weights of the operations, such as `read=50,write=30,cas=20`. */
  readonly mix?: string | undefined;
  readonly keys?: number | undefined;
  readonly opsPerKey?: number | undefined;
  /** Either `uniform` or a Zipf exponent such as `zipf:0.99`. */
  readonly keyDistribution?: string | undefined;
  readonly valueBytes?: number | undefined;
  /** The maximum number of micro-operations in a transaction. */
  readonly maxTxnLength?: number | undefined;
  /** The number of clients, such as `5`, or `2n` for two per node. */
  readonly concurrency?: string | undefined;
  readonly ops?: number | undefined;
  readonly timeLimitS?: number | undefined;
  /** Operations per second, or `max`. */
  readonly rate?: string | undefined;
  /** Whether several clients periodically update one key at the same moment. */
  readonly races?: boolean | undefined;
  /** The faults in the syntax of `--nemesis`, or paths of users' modules. */
  readonly nemesis?: readonly string[] | undefined;
  readonly nemesisIntervalS?: number | undefined;
  /** The name of an operation. Each fault is injected right after such an operation succeeds. */
  readonly nemesisAfter?: string | undefined;
  /** Whether each fault is healed as soon as the system has reacted to it. */
  readonly adaptive?: boolean | undefined;
  /** Protocol options, such as `o3=true,mlt=3`. */
  readonly options?: readonly string[] | undefined;
  readonly timeScale?: number | undefined;
  /** Allows operations that affect data beyond the run's keys on nodes that hermes did not start. */
  readonly allowStoreWide?: boolean | undefined;
  /** Whether to skip the initial check, which tests the client by running each operation alone. */
  readonly skipInitialCheck?: boolean | undefined;
  /** Regular expressions that replace the default patterns for panics in node logs. `none` disables the search. */
  readonly panicPatterns?: readonly string[] | undefined;
}

/** The `hermes fuzz` flag for each field, in the order in which the repeat command lists them. */
export const FLAGS = {
  cluster: 'cluster',
  system: 'target',
  compose: 'compose',
  kubernetes: 'kubernetes',
  context: 'context',
  namespace: 'namespace',
  selector: 'selector',
  agentImage: 'agent-image',
  yes: 'yes',
  profiles: 'profile',
  setup: 'setup',
  allowOutbound: 'allow-outbound',
  address: 'address',
  ca: 'ca',
  cert: 'cert',
  key: 'key',
  bin: 'bin',
  image: 'image',
  upgradeTo: 'upgrade-to',
  args: 'arg',
  client: 'client',
  protocol: 'protocol',
  mode: 'mode',
  expect: 'expect',
  bugs: 'bug',
  runtime: 'runtime',
  exact: 'exact',
  guestFiles: 'guest-file',
  hosts: 'hosts',
  dockerHost: 'docker-host',
  cpus: 'cpus',
  memory: 'memory',
  nodes: 'nodes',
  regions: 'regions',
  workload: 'workload',
  mix: 'mix',
  keys: 'keys',
  opsPerKey: 'ops-per-key',
  keyDistribution: 'key-dist',
  valueBytes: 'value-size',
  maxTxnLength: 'max-txn-length',
  concurrency: 'concurrency',
  ops: 'ops',
  timeLimitS: 'time-limit',
  rate: 'rate',
  races: 'races',
  nemesis: 'nemesis',
  groups: 'group',
  aim: 'aim',
  spare: 'spare',
  failoverS: 'failover',
  maxOutageS: 'max-outage',
  nemesisIntervalS: 'nemesis-interval',
  nemesisAfter: 'nemesis-after',
  adaptive: 'adaptive',
  options: 'option',
  timeScale: 'time-scale',
  allowStoreWide: 'allow-store-wide',
  skipInitialCheck: 'skip-initial-check',
  panicPatterns: 'panic-pattern',
} as const satisfies Readonly<Record<keyof PlanRequest, string>>;

export function isOnKubernetes({ kubernetes, context, namespace, selector }: PlanRequest): boolean {
  return (kubernetes ?? context ?? namespace ?? selector) !== undefined;
}

/** Masks the secrets in a request, and registers them so that `redact` also masks them in free text. */
export function withoutSecrets(request: PlanRequest): PlanRequest {
  const { address, args, dockerHost, setup } = request;
  return {
    ...request,
    address: address && redactAddresses(address),
    dockerHost: dockerHost && redactAddresses(dockerHost),
    args: args && redactArguments(args),
    setup: setup && redact(redactArguments(setup.split(' ')).join(' ')),
  };
}

/** The flags that affect a run but are not part of its plan. */
export interface RunSettings {
  readonly allowMissingFaults?: boolean | undefined;
  readonly stopOnViolation?: boolean | undefined;
  /** Regular expressions that no line of the nodes' logs may match. */
  readonly logPatterns?: readonly string[] | undefined;
  readonly check?: {
    readonly timeLimitS: number | undefined;
    readonly memoryMb: number | undefined;
  };
}

/** Builds the command that repeats a run or a batch (`1..20`). */
export function formatRepeatCommand(
  request: PlanRequest,
  seed: number | string,
  settings: RunSettings = {},
): string {
  const seedFlag = typeof seed === 'number' ? '--seed' : '--seeds';
  return [
    'hermes fuzz',
    ...formatFlags(request, settings),
    seedFlag,
    shellQuote(String(seed)),
  ].join(' ');
}

/** Returns the flags as words for a shell. Paths are kept as given, and secrets are masked. */
export function formatFlags(
  rawRequest: PlanRequest,
  { allowMissingFaults, stopOnViolation, logPatterns = [], check }: RunSettings,
): string[] {
  // Whoever runs the printed command must confirm it again.
  const request = { ...withoutSecrets(rawRequest), yes: undefined };
  const args: string[] = [];
  const add = (flag: string, value: string | number | undefined): void => {
    if (value !== undefined) args.push(flag, shellQuote(String(value)));
  };
  for (const [field, flag] of Object.entries(FLAGS)) {
    const value = request[field as keyof PlanRequest];
    // The "=" form is needed because most server arguments start with a dash.
    if (field === 'args')
      for (const arg of request.args ?? []) args.push(shellQuote(`--arg=${arg}`));
    else if (
      field === 'panicPatterns' ||
      field === 'compose' ||
      field === 'kubernetes' ||
      field === 'profiles' ||
      field === 'guestFiles' ||
      field === 'groups'
    )
      for (const each of request[field] ?? []) add(`--${flag}`, each);
    else if (typeof value === 'boolean') args.push(...(value ? [`--${flag}`] : []));
    else add(`--${flag}`, typeof value === 'object' ? value.join(',') : value);
  }
  add('--check-time-limit', check?.timeLimitS);
  add('--check-memory', check?.memoryMb);
  if (allowMissingFaults === true) args.push('--allow-missing-faults');
  for (const pattern of logPatterns) add('--log-pattern', pattern);
  if (stopOnViolation === true) args.push('--stop-on-violation');
  return args;
}
