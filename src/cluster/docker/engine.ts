/**
 * Drives a Docker engine through the `docker` client, so every transport of the client works: Unix sockets, TCP, SSH
 * and contexts with certificates.
 */
import type { ChildProcess, StdioOptions } from 'node:child_process';
import { UserError } from '../../base/user-error.ts';
import { findTool, runTool, toolEnv } from '../netns/tool.ts';
import { EMPTY_PROXY_ENV, readClientConfig } from './client-config.ts';
import { toEngineError } from './engine-errors.ts';
import { type RunOptions, runProgram } from '../run-program.ts';
import { KeyedMutex } from '../keyed-mutex.ts';
import { spawnGroup } from '../watchdog.ts';

/** The JSON-serializable address of a Docker engine. */
export interface EngineAddress {
  /** The `docker` flags that select the engine. */
  readonly flags: readonly string[];
  /** The engine's URL, for use in messages. */
  readonly url: string;
}

/** Returns whether the engine's URL refers to this machine. */
export function isLocalEngine({ url }: EngineAddress): boolean {
  const host = /^(?:tcp|ssh|https?):\/\/(?:[^@/]*@)?(\[[^\]]+\]|[^:/]+)/.exec(url)?.[1];
  return host === undefined || /^(localhost$|127\.|\[::1\]$)/.test(host);
}

/** Thrown when a `docker` command fails. */
export class EngineError extends Error {
  readonly stderr: string;
  constructor(args: readonly string[], fallback: string, stderr: string) {
    const output = stderr.trim().split('\n').slice(-3).join('; ');
    super(`docker ${args.slice(0, 2).join(' ')}: ${output === '' ? fallback : output}`);
    this.name = 'EngineError';
    this.stderr = stderr;
  }
}

/** Returns the stderr of a failed `docker` command, or an empty string for any other error. */
export function getStderr(error: unknown): string {
  return error instanceof EngineError ? error.stderr : '';
}

/** The facts about an engine that decide which faults it supports. */
export interface EngineInfo {
  readonly id: string;
  readonly kernel: string;
  /** The machine's architecture as `uname -m` prints it. */
  readonly architecture: string;
  readonly host: string;
  /** The security options, such as `name=rootless`. */
  readonly security: string;
  /** The engine's version, such as `20.10.24+dfsg1`. */
  readonly version: string;
  /** The host's distribution, or `Docker Desktop`. */
  readonly system: string;
}

const TIMEOUT_MS = 20_000;
const DEFAULT_SOCKET = 'unix:///var/run/docker.sock';
const EMPTY_PROXY_FLAGS = Object.keys(EMPTY_PROXY_ENV).map((name) => `--env=${name}=`);

export class Engine {
  readonly address: EngineAddress;
  /** Serializes the freezing and thawing of each container. */
  readonly mutex = new KeyedMutex();
  /** The number of `docker exec` commands that are in progress in each container that may be frozen. */
  readonly execs = new Map<string, number>();
  readonly #signal: AbortSignal | undefined;
  #info: Promise<EngineInfo> | undefined;

  /** Aborting `signal` kills the commands of `call` and `step`, and rejects later ones. */
  constructor(address: EngineAddress, signal?: AbortSignal) {
    this.address = address;
    this.#signal = signal;
  }

  /** Returns the full command line of a `docker` command on this engine. A new container gets no proxy. */
  argv(args: readonly string[]): string[] {
    const createsContainer = args[0] === 'create' || args[0] === 'run';
    const command = createsContainer ? args.toSpliced(1, 0, ...EMPTY_PROXY_FLAGS) : args;
    return ['docker', ...this.address.flags, ...command];
  }

  /** Starts a long-running `docker` command, which does not outlive this process. */
  spawn(args: readonly string[], stdio: StdioOptions = 'pipe'): ChildProcess {
    return spawnGroup(this.argv(args), { stdio, env: nativeClientEnv() });
  }

  /** Runs a `docker` command and returns its stdout. Throws `EngineError` on failure. The default timeout is 20 s. */
  async call(args: readonly string[], call: RunOptions = {}): Promise<string> {
    this.#signal?.throwIfAborted();
    const signal = AbortSignal.any(
      [this.#signal, call.signal].filter((each) => each !== undefined),
    );
    const timeoutMs = call.timeoutMs ?? TIMEOUT_MS;
    const env = { ...nativeClientEnv(), ...call.env };
    const result = await runProgram(this.argv(args), { ...call, timeoutMs, env, signal });
    if (result.succeeded) return result.stdout;
    // The warnings and the progress of a command that timed out would hide that cause.
    const timedOut = result.status.startsWith('no response');
    throw new EngineError(args, result.status, timedOut ? '' : result.stderr);
  }

  /**
   * Like `call`, but throws a `UserError` with a suggested fix. `action` names the operation, such as "create a
   * network".
   */
  async step(action: string, args: readonly string[], call: RunOptions = {}): Promise<string> {
    try {
      return await this.call(args, call);
    } catch (error) {
      throw toEngineError(action, getStderr(error), error as Error);
    }
  }

  /** Runs a command that removes something, even after an abort, and ignores its failure. */
  async cleanUp(args: readonly string[]): Promise<void> {
    await new Engine(this.address).call(args).catch(() => {});
  }

  /** Asks the engine only once. Throws a `UserError` if it does not respond. */
  info(): Promise<EngineInfo> {
    const fields = [
      'ID',
      'KernelVersion',
      'Architecture',
      'Name',
      'SecurityOptions',
      'ServerVersion',
      'OperatingSystem',
    ];
    const args = ['info', '--format', fields.map((field) => `{{.${field}}}`).join('|')];
    this.#info ??= this.step('describe its machine', args).then((output) => {
      const [
        id = '',
        kernel = '',
        architecture = '',
        host = '',
        security = '',
        version = '',
        system = '',
      ] = output.trim().split('|');
      return { id, kernel, architecture, host, security, version, system };
    });
    return this.#info;
  }
}

/** Returns the engine's own platform, such as `linux/amd64`. */
export async function fetchPlatform(engine: Engine): Promise<string> {
  const args = ['version', '--format', '{{.Server.Os}}/{{.Server.Arch}}'];
  return (await engine.step('report its platform', args)).trim();
}

/**
 * Returns the engine's version, such as `20.10.24, linux/amd64`. Throws a `UserError` if the engine is unreachable or
 * is not Docker.
 */
export async function engineVersion(engine: Engine, timeoutMs?: number): Promise<string> {
  const format =
    '{{.Server.Version}}, {{.Server.Os}}/{{.Server.Arch}}\n{{json .Server.Components}}';
  const args = ['version', '--format', format];
  const output = await engine.step('reach the engine', args, { timeoutMs });
  const [version = '', components = ''] = output.trim().split('\n');
  if (!/podman/i.test(components)) return version;
  const message = `the engine at ${engine.address.url} is Podman, which is not supported.`;
  throw needsDocker(message, 'select another engine with --docker-host, ');
}

export function clientEnv(): NodeJS.ProcessEnv {
  return { ...toolEnv(), DOCKER_CLI_HINTS: 'false' };
}

/** The user's default platform would select emulated images, in which iptables does not work. */
function nativeClientEnv(): NodeJS.ProcessEnv {
  return { ...clientEnv(), DOCKER_DEFAULT_PLATFORM: '' };
}

/**
 * Resolves the engine as the `docker` client would: `--docker-host`, then DOCKER_HOST, then the current context. Throws
 * a `UserError` if the client is not installed.
 */
export async function resolveEngine(dockerHost: string | undefined): Promise<Engine> {
  if (findTool('docker') === undefined) throw needsDocker('the docker client is not installed.');
  // Podman accepts most of the same commands, but differs in committing a container and in its errors for missing objects.
  if (/podman/i.test(await runTool(['docker', '--version']).catch(() => '')))
    throw needsDocker('the "docker" command on this machine is Podman, which is not supported.');
  const url = dockerHost ?? (process.env['DOCKER_HOST'] || undefined);
  if (url !== undefined) return new Engine({ flags: ['--host', url], url });
  const context = process.env['DOCKER_CONTEXT'] || readClientConfig().currentContext;
  if (typeof context !== 'string' || context === 'default')
    return new Engine({ flags: ['--host', DEFAULT_SOCKET], url: DEFAULT_SOCKET });
  const flags = ['--context', context];
  const inspect = ['context', 'inspect', context, '--format', '{{.Endpoints.docker.Host}}'];
  const defaultEngine = new Engine({ flags: [], url: DEFAULT_SOCKET });
  const output = await defaultEngine.step(`read the docker context ${context}`, inspect);
  return new Engine({ flags, url: output.trim() });
}

function needsDocker(message: string, alternative = ''): UserError {
  return new UserError(
    message,
    `Install Docker (on Debian: apt-get install docker.io), ${alternative}or use --runtime netns or process.`,
  );
}
