/**
 * The options of a replica, from flags, a configuration file or defaults, in that order of precedence. They are
 * validated before anything is opened, and each problem is reported as a one-sentence `UserError`.
 */
import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { MAX_NODES, nodeName } from '../../base/node-name.ts';
import type { NodeId } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { BugInfo } from '../protocols/bug-info.ts';
import { getBug } from '../protocols/get-bug.ts';
import { findMode, type Protocol } from '../protocols/protocol.ts';
import { loadProtocol, PROTOCOL_NAMES } from '../protocols/protocols.ts';
import { ClientAccess } from './client-access.ts';
import type { HostOptions } from './host-options.ts';
import { type HostPort, isLoopback } from './listen.ts';
import type { Verbosity } from './log.ts';
import { defaultMaxMemory } from './memory-limit.ts';
import { REPLICA_FLAGS } from './replica-flags.ts';

export interface ReplicaOptions extends Omit<
  HostOptions,
  'self' | 'secret' | 'records' | 'machine' | 'seed' | 'log' | 'onFatal'
> {
  readonly id: NodeId;
  readonly access: ClientAccess;
  readonly bootstrap: boolean;
  readonly dropRoot: boolean;
  /** The lock of the data directory, if it had to be taken before root was dropped. */
  readonly lock?: Disposable;
  readonly seed: number | undefined;
  readonly verbosity: Verbosity;
  /** The cluster secret. It is ignored if `secretFromStdin` is set. */
  readonly secret: string;
  readonly secretFromStdin: boolean;
}

/** The raw values by flag name. */
type Values = ReadonlyMap<string, string>;

/**
 * The default secret for replicas on one host. It keeps out programs that connect by mistake, not attackers, so any
 * address other than loopback requires a real secret.
 */
export const LOOPBACK_SECRET = 'hermes on loopback';

const BASE_CLIENT_PORT = 7400;
const BASE_PEER_PORT = 7500;

/** Parses the arguments of a replica process, excluding `node` and the script. Throws a `UserError`. */
export function parseReplicaArgs(
  argv: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
): ReplicaOptions {
  const flags = readFlags(argv);
  const file = flags.get('config');
  const values: Values = file === undefined ? flags : new Map([...readConfig(file), ...flags]);
  const options = buildOptions(values, env);
  if (options.forcesNewCluster === true) checkForcedRecovery(options);
  return options;
}

function checkForcedRecovery({
  protocol,
  options,
  bootstrap,
  acceptors,
  id,
}: ReplicaOptions): void {
  if (protocol.repairsLogs !== true)
    throw new UserError(
      `--force-new-cluster works only with hermes and craq, not with ${protocol.name}`,
    );
  if (options['durable'] === false)
    throw new UserError(
      '--force-new-cluster needs the log, which durable=false ignores',
      'Omit that option.',
    );
  if (bootstrap)
    throw new UserError(
      '--force-new-cluster and --bootstrap exclude each other',
      'Pass --force-new-cluster to the replica that has the data, and --bootstrap to the others.',
    );
  if (acceptors?.includes(id) === false)
    throw new UserError(`--force-new-cluster needs ${nodeName(id)} in --acceptors`);
}

function readFlags(argv: readonly string[]): Values {
  const options = Object.fromEntries(
    REPLICA_FLAGS.map(({ name, value, char }) => {
      const type = value === undefined ? ('boolean' as const) : ('string' as const);
      return [name, { type, ...(char && { short: char, multiple: true }) }];
    }),
  );
  try {
    const { values } = parseArgs({ args: [...argv], options, strict: true });
    return new Map(
      Object.entries(values).map(([name, value]) => [
        name,
        Array.isArray(value) ? String(value.length) : String(value),
      ]),
    );
  } catch (error) {
    throw new UserError(
      (error as Error).message.split('. ')[0] as string,
      'Run hermes replica --help-all to list the flags.',
    );
  }
}

function readConfig(file: string): Values {
  const configError = (what: string): UserError =>
    new UserError(`${file}: ${what}`, 'Expected a JSON object whose keys are flag names.');
  let document: unknown;
  try {
    document = JSON.parse(readFileSync(file, 'utf8'));
  } catch (error) {
    throw configError((error as Error).message);
  }
  if (typeof document !== 'object' || document === null || Array.isArray(document))
    throw configError('not a JSON object');
  return new Map(
    Object.entries(document).map(([name, value]) => {
      if (!REPLICA_FLAGS.some((flag) => flag.name === name) || name === 'config')
        throw configError(`unknown flag "${name}"`);
      return [name, toFlagValue(value as unknown)];
    }),
  );
}

/** Converts a JSON value to flag syntax: arrays are joined with commas, and objects become `name=value` pairs. */
function toFlagValue(value: unknown): string {
  if (Array.isArray(value)) return value.map(String).join(',');
  if (typeof value === 'object' && value !== null)
    return Object.entries(value)
      .map(([name, item]) => `${name}=${item}`)
      .join(',');
  return String(value);
}

function buildOptions(
  values: Values,
  env: Readonly<Record<string, string | undefined>>,
): ReplicaOptions {
  const id = parseNodeId(required(values, 'id'), '--id');
  const protocol = parseProtocol(values.get('protocol') ?? (PROTOCOL_NAMES[0] as string));
  const bugs = parseBugs(protocol, values.get('bug'));
  const peers = parsePeers(values.get('peers') ?? '', id);
  const defaultPeerListen = parseHostPort(
    values.get('peer-listen') ?? `127.0.0.1:${BASE_PEER_PORT + id + 1}`,
    '--peer-listen',
  );
  const peerListen = peers.size === 0 && !values.has('peer-listen') ? undefined : defaultPeerListen;
  const listen = values.get('listen') ?? `127.0.0.1:${BASE_CLIENT_PORT + id + 1}`;
  const secretFromStdin = isOn(values, 'secret-stdin');
  const secret = secretFromStdin ? undefined : readSecret(values, env, 'secret');
  if (secret === undefined && !secretFromStdin)
    requireLoopback([...peers.values(), ...(peerListen ? [peerListen] : [])]);
  const access = new ClientAccess({
    password: readSecret(values, env, 'password'),
    protectedMode: !isOn(values, 'no-protected-mode'),
    owner: isOn(values, 'owner-only') ? process.getuid?.() : undefined,
  });
  const forcesNewCluster = isOn(values, 'force-new-cluster');
  return {
    id,
    access,
    protocol,
    cluster: parseClusterName(values.get('cluster') ?? 'hermes'),
    listen: listen === 'none' ? undefined : { ...parseHostPort(listen, '--listen'), access },
    socket: values.get('socket'),
    peerListen,
    defaultPeerListen,
    peers,
    acceptors: parseAcceptors(
      values.get('acceptors'),
      isOn(values, 'bootstrap') || forcesNewCluster ? [id, ...peers.keys()] : undefined,
    ),
    forcesNewCluster,
    dataDir: required(values, 'data'),
    bootstrap: isOn(values, 'bootstrap'),
    dropRoot: isOn(values, 'drop-root'),
    faultPoints: isOn(values, 'fault-points'),
    opTimeoutMs: parseNumber(
      values.get('op-timeout-ms') ?? '1000',
      '--op-timeout-ms',
      1,
      3_600_000,
    ),
    maxMemoryBytes: parseMaxMemory(protocol, values.get('max-memory-mb')),
    timeScale: parseNumber(values.get('time-scale') ?? '1', '--time-scale', 0.01, 1000),
    bugs: new Set(bugs.map((bug) => bug.name)),
    options: {
      ...Object.assign({}, ...bugs.map((bug) => bug.options ?? {})),
      ...parseProtocolOptions(protocol, values.get('option')),
    },
    mode: parseMode(protocol, values.get('mode')),
    seed: values.has('seed')
      ? parseNumber(values.get('seed') as string, '--seed', 0, 2 ** 53)
      : undefined,
    verbosity: Math.min(2, parseVerbosity(values.get('verbose'))) as Verbosity,
    tracePath: values.get('trace'),
    secret: secret ?? LOOPBACK_SECRET,
    secretFromStdin,
  };
}

function required(values: Values, name: string): string {
  const value = values.get(name);
  if (value === undefined || value === '')
    throw new UserError(
      `--${name} is required`,
      'For example: hermes replica --id 1 --peers 2=127.0.0.1:7502,3=127.0.0.1:7503 --data ./n1 --bootstrap',
    );
  return value;
}

function isOn(values: Values, name: string): boolean {
  return values.get(name) === 'true';
}

function parseVerbosity(text: string | undefined): number {
  if (text === undefined || text === 'false') return 0;
  return text === 'true' ? 1 : parseNumber(text, '--verbose', 0, 9);
}

function parseNumber(text: string, flag: string, min: number, max: number): number {
  const value = text.trim() === '' ? Number.NaN : Number(text);
  if (!(value >= min && value <= max))
    throw new UserError(`invalid ${flag} "${text}": expected a number from ${min} to ${max}`);
  return value;
}

function parseMaxMemory({ survives }: Protocol, text: string | undefined): number {
  if (text === undefined) return defaultMaxMemory(survives);
  return Math.ceil(parseNumber(text, '--max-memory-mb', 0, 100_000_000) * 1024 * 1024);
}

function parseNodeId(text: string, flag: string): NodeId {
  const number = parseNumber(text, flag, 1, MAX_NODES);
  if (!Number.isInteger(number))
    throw new UserError(`invalid ${flag} "${text}": expected an integer`);
  return number - 1;
}

/** Parses `HOST:PORT`, `[::1]:PORT`, or a bare port on the loopback address. */
function parseHostPort(text: string, flag: string): HostPort {
  const [, bracketed, plain, digits] =
    /^(?:(?:\[([^\]]+)\]|([^:[\]]+)):)?(\d{1,5})$/.exec(text.trim()) ?? [];
  const port = Number(digits ?? Number.NaN);
  if (!(port >= 0 && port <= 65_535))
    throw new UserError(`invalid ${flag} "${text}": expected HOST:PORT`);
  return { host: bracketed ?? plain ?? '127.0.0.1', port };
}

function parsePeers(text: string, self: NodeId): Map<NodeId, HostPort> {
  const peers = new Map<NodeId, HostPort>();
  for (const part of text.split(',').filter((p) => p.trim() !== '')) {
    const equals = part.indexOf('=');
    if (equals < 0)
      throw new UserError(`invalid --peers entry "${part}": expected NUMBER=HOST:PORT`);
    const id = parseNodeId(part.slice(0, equals), '--peers');
    if (id === self) throw new UserError(`--peers lists ${nodeName(id)}, which is this replica`);
    if (peers.has(id)) throw new UserError(`--peers lists ${nodeName(id)} twice`);
    peers.set(id, parseHostPort(part.slice(equals + 1), '--peers'));
  }
  return peers;
}

/** @param known The nodes that have an address, if all need one. After the first start, some may no longer exist. */
function parseAcceptors(
  text: string | undefined,
  known: readonly NodeId[] | undefined,
): NodeId[] | undefined {
  if (text === undefined) return undefined;
  const ids = splitList(text).map((word) => parseNodeId(word, '--acceptors'));
  if (ids.length === 0) throw new UserError('--acceptors requires at least one replica id');
  const unknownId = ids.find((id) => known?.includes(id) === false);
  if (unknownId !== undefined)
    throw new UserError(
      `--acceptors lists ${nodeName(unknownId)}, which is neither this replica nor in --peers`,
      `Add its address with --peers ${unknownId + 1}=HOST:PORT.`,
    );
  return [...new Set(ids)].toSorted((a, b) => a - b);
}

function parseClusterName(name: string): string {
  if (!/^[!-~]{1,128}$/.test(name))
    throw new UserError(
      'invalid --cluster: expected up to 128 printable ASCII characters without spaces',
    );
  return name;
}

function parseProtocol(name: string): Protocol {
  const protocol = loadProtocol(name);
  if (protocol === undefined)
    throw new UserError(
      `unknown protocol "${name}"`,
      `Available protocols: ${PROTOCOL_NAMES.join(', ')}.`,
    );
  return protocol;
}

function parseMode(protocol: Protocol, name: string | undefined): string | undefined {
  if (findMode(protocol, name) !== undefined) return name;
  throw new UserError(
    `${protocol.name} has no mode "${name}"`,
    `Available modes: ${protocol.modes.map((mode) => mode.name).join(', ')}.`,
  );
}

function parseBugs(protocol: Protocol, text: string | undefined): BugInfo[] {
  return splitList(text).map((word) => getBug(protocol, word));
}

function parseProtocolOptions(
  protocol: Protocol,
  text: string | undefined,
): Record<string, boolean | number> {
  return Object.fromEntries(
    splitList(text).map((word) => {
      const [name = '', value = 'on'] = word.split('=');
      const option = protocol.options[name];
      if (option === undefined)
        throw new UserError(
          `${protocol.name} has no option "${name}"`,
          `Available options: ${Object.keys(protocol.options).join(', ')}.`,
        );
      return [name, parseOptionValue(name, value, typeof option.default === 'number')];
    }),
  );
}

function parseOptionValue(name: string, text: string, isNumber: boolean): boolean | number {
  if (isNumber) return parseNumber(text, `--option ${name}`, 0, Number.MAX_SAFE_INTEGER);
  if (/^(on|true|yes|1)$/i.test(text)) return true;
  if (/^(off|false|no|0)$/i.test(text)) return false;
  throw new UserError(`invalid --option ${name}=${text}: expected on or off`);
}

function splitList(text: string | undefined): string[] {
  return (text ?? '')
    .split(',')
    .map((word) => word.trim())
    .filter((word) => word !== '');
}

function readSecret(
  values: Values,
  env: Readonly<Record<string, string | undefined>>,
  kind: 'secret' | 'password',
): string | undefined {
  const file = values.get(`${kind}-file`);
  if (file === undefined)
    return (kind === 'secret' ? env['HERMES_SECRET'] : env['HERMES_PASSWORD']) || undefined;
  try {
    const secret = readFileSync(file, 'utf8').split('\n')[0]?.trim();
    if (secret) return secret;
  } catch (error) {
    throw new UserError(`cannot read the ${kind}: ${(error as Error).message}`);
  }
  throw new UserError(`${file} does not contain a ${kind}`, `Its first line must be the ${kind}.`);
}

function requireLoopback(addresses: readonly HostPort[]): void {
  const remote = addresses.find(({ host }) => !isLoopback(host));
  if (remote !== undefined)
    throw new UserError(
      `${remote.host} is not a loopback address, so the replicas need a secret to authenticate each other`,
      'Give all replicas the same secret with --secret-file or HERMES_SECRET.',
    );
}
