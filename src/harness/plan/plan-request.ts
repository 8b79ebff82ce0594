/**
 * What a person asked for: flags as they were given, undefined where one was left out. Together with a seed it gives
 * the line that repeats a run.
 */
import { redactAddresses, redactArguments } from '../../base/secrets.ts';
import { shellWord } from '../../base/shell-word.ts';
import type { NodeName } from '../../base/operation.ts';

export interface PlanRequest {
  readonly protocol?: string | undefined;
  /** Way of use, by name. */
  readonly mode?: string | undefined;
  readonly bugs?: readonly string[] | undefined;
  /** How many, or which (`n1`, `n2`, …). */
  readonly nodes?: number | readonly NodeName[] | undefined;
  readonly runtime?: string | undefined;
  /** Names of other machines, as ssh knows them, on which the nodes run. */
  readonly hosts?: readonly string[] | undefined;
  /** Containers: URL of the engine, cores and memory of each node. */
  readonly dockerHost?: string | undefined;
  readonly cpus?: string | undefined;
  readonly memory?: string | undefined;
  /** `hermes`, or the path of a user's target. */
  readonly system?: string | undefined;
  /** Path of that system's program, in place of the installed one. */
  readonly bin?: string | undefined;
  /** Container image that has that program. */
  readonly image?: string | undefined;
  /** Further arguments of that program. */
  readonly args?: readonly string[] | undefined;
  /** Path of a program that makes the clients' requests, in place of the target's own client. */
  readonly client?: string | undefined;
  /** What the check demands, in place of what the system promises. */
  readonly expect?: readonly string[] | undefined;
  /** Where clients find nodes that somebody else started: `host:port,host:port`. */
  readonly address?: string | undefined;
  /** Name of a running cluster to work on. */
  readonly cluster?: string | undefined;
  /** A built-in name, or the path of a user's file. */
  readonly workload?: string | undefined;
  /** `read=50,write=30,cas=20`. */
  readonly mix?: string | undefined;
  readonly keys?: number | undefined;
  readonly opsPerKey?: number | undefined;
  /** `uniform` or `zipf:0.99`. */
  readonly keyDistribution?: string | undefined;
  readonly valueBytes?: number | undefined;
  /** The most micro-operations in a transaction. */
  readonly maxTxnLength?: number | undefined;
  /** `5`, or `2n`: twice the number of nodes. */
  readonly concurrency?: string | undefined;
  readonly ops?: number | undefined;
  readonly timeLimitS?: number | undefined;
  /** Operations per second, or `max`. */
  readonly rate?: string | undefined;
  /** In the grammar of `--nemesis`, or paths of users' modules. */
  readonly nemesis?: readonly string[] | undefined;
  readonly nemesisIntervalS?: number | undefined;
  /** Name of an operation: faults strike right after one. */
  readonly nemesisAfter?: string | undefined;
  /** `o3=true,mlt=3`. */
  readonly options?: readonly string[] | undefined;
  readonly timeScale?: number | undefined;
  /** Allows operations that affect data beyond the run's keys on nodes that hermes did not start. */
  readonly allowStoreWide?: boolean | undefined;
  /** Starts the workload without first running each operation alone. */
  readonly skipInitialCheck?: boolean | undefined;
  /** Regular expressions that replace the default patterns for panics in node logs. `none` disables the search. */
  readonly panicPatterns?: readonly string[] | undefined;
}

/** The flag of `hermes fuzz` for each wish, in the order of the line that repeats a run. */
export const FLAGS = {
  cluster: 'cluster',
  system: 'target',
  address: 'address',
  bin: 'bin',
  image: 'image',
  args: 'arg',
  client: 'client',
  protocol: 'protocol',
  mode: 'mode',
  expect: 'expect',
  bugs: 'bug',
  runtime: 'runtime',
  hosts: 'hosts',
  dockerHost: 'docker-host',
  cpus: 'cpus',
  memory: 'memory',
  nodes: 'nodes',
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
  nemesis: 'nemesis',
  nemesisIntervalS: 'nemesis-interval',
  nemesisAfter: 'nemesis-after',
  options: 'option',
  timeScale: 'time-scale',
  allowStoreWide: 'allow-store-wide',
  skipInitialCheck: 'skip-initial-check',
  panicPatterns: 'panic-pattern',
} as const satisfies Readonly<Record<keyof PlanRequest, string>>;

/** Masks the secrets in a request. From then on `redact` also recognizes them in free text. */
export function withoutSecrets(request: PlanRequest): PlanRequest {
  const { address, args, dockerHost } = request;
  return {
    ...request,
    address: address && redactAddresses(address),
    dockerHost: dockerHost && redactAddresses(dockerHost),
    args: args && redactArguments(args),
  };
}

/** What a person asked for beside the plan. */
export interface RunManner {
  readonly allowMissingFaults?: boolean | undefined;
  readonly stopOnViolation?: boolean | undefined;
  /** Regular expressions that no line of the nodes' logs may match. */
  readonly logPatterns?: readonly string[] | undefined;
  readonly check?: {
    readonly timeLimitS: number | undefined;
    readonly memoryMb: number | undefined;
  };
}

/** The line that repeats a run, or a batch (`1..20`). Paths are kept as they were given, and secrets are masked. */
export function againLine(
  asked: PlanRequest,
  seed: number | string,
  { allowMissingFaults, stopOnViolation, logPatterns = [], check }: RunManner = {},
): string {
  const request = withoutSecrets(asked);
  const words: string[] = ['hermes', 'fuzz'];
  const add = (flag: string, value: string | number | undefined): void => {
    if (value !== undefined) words.push(flag, shellWord(String(value)));
  };
  for (const [field, flag] of Object.entries(FLAGS)) {
    const value = request[field as keyof PlanRequest];
    // With "=", since most arguments begin with dashes.
    if (field === 'args')
      for (const arg of request.args ?? []) words.push(shellWord(`--arg=${arg}`));
    else if (field === 'panicPatterns')
      for (const pattern of request.panicPatterns ?? []) add(`--${flag}`, pattern);
    else if (typeof value === 'boolean') words.push(...(value ? [`--${flag}`] : []));
    else add(`--${flag}`, typeof value === 'object' ? value.join(',') : value);
  }
  add('--check-time-limit', check?.timeLimitS);
  add('--check-memory', check?.memoryMb);
  if (allowMissingFaults === true) words.push('--allow-missing-faults');
  for (const pattern of logPatterns) add('--log-pattern', pattern);
  if (stopOnViolation === true) words.push('--stop-on-violation');
  add(typeof seed === 'number' ? '--seed' : '--seeds', seed);
  return words.join(' ');
}
