/**
 * A container engine, driven by the docker client: whatever way the client knows to reach one (a unix
 * socket, tcp, ssh, a context with certificates) works here too.
 */
import { readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { UserError } from '../../../base/user-error.ts';
import { findTool, toolPath } from '../netns/tool.ts';
import { engineTrouble } from './engine-trouble.ts';
import { refusePodman, refusePodmanEngine } from './podman.ts';
import { type RunOptions, runProgram } from '../run-program.ts';
import { Turns } from '../turns.ts';

/** Identifies an engine. It can be serialized as JSON. */
export interface EngineAddress {
  /** Flags of the docker client that choose it. */
  readonly flags: readonly string[];
  /** Its URL, for messages. */
  readonly url: string;
}

/** Tells from its URL whether the engine runs on this machine. */
export function isHere({ url }: EngineAddress): boolean {
  const host = /^(?:tcp|ssh|https?):\/\/(?:[^@/]*@)?(\[[^\]]+\]|[^:/]+)/.exec(url)?.[1];
  return host === undefined || /^(localhost$|127\.|\[::1\]$)/.test(host);
}

/** A docker command that failed. */
export class EngineFailed extends Error {
  readonly stderr: string;
  constructor(args: readonly string[], how: string, stderr: string) {
    const said = stderr.trim().split('\n').slice(-3).join('; ');
    super(`docker ${args.slice(0, 2).join(' ')}: ${said === '' ? how : said}`);
    this.name = 'EngineFailed';
    this.stderr = stderr;
  }
}

/** What the docker client said on stderr when it failed. */
export function stderrOf(error: unknown): string {
  return error instanceof EngineFailed ? error.stderr : '';
}

/** `timeoutMs`: 20 s if absent. */
export type EngineCall = Omit<RunOptions, 'descriptors'>;

const TIMEOUT_MS = 20_000;
const DEFAULT_SOCKET = 'unix:///var/run/docker.sock';

export class Engine {
  readonly address: EngineAddress;
  /**
   * Freezing a container and starting programs in it take turns: a program that is frozen half started makes the
   * freezing hang, and every later order to the container too.
   */
  readonly turns = new Turns();

  constructor(address: EngineAddress) {
    this.address = address;
  }

  /** The command line of a docker command on this engine. */
  argv(args: readonly string[]): string[] {
    return ['docker', ...this.address.flags, ...args];
  }

  /** Runs a docker command and returns its stdout. Throws `EngineFailed`. */
  async call(args: readonly string[], call: EngineCall = {}): Promise<string> {
    const timeoutMs = call.timeoutMs ?? TIMEOUT_MS;
    const env = { ...clientEnv(), ...call.env };
    const ended = await runProgram(this.argv(args), { ...call, timeoutMs, env });
    const { stdout, stderr, code, signal, error } = ended;
    if (code === 0) return stdout;
    const how = signal === null ? `exit ${code}` : `no answer within ${timeoutMs / 1000} s`;
    throw new EngineFailed(args, error?.message ?? how, stderr);
  }

  /**
   * Like `call`, but throws a `UserError` that says what to do. `doing`: what failed then, such as "create a
   * network".
   */
  async step(doing: string, args: readonly string[], call: EngineCall = {}): Promise<string> {
    try {
      return await this.call(args, call);
    } catch (error) {
      throw engineTrouble(doing, stderrOf(error), error as Error);
    }
  }
}

/** `20.10.24, linux/amd64`. Throws a `UserError` if no engine answers, or one that is not Docker's. */
export async function engineVersion(engine: Engine, timeoutMs?: number): Promise<string> {
  const format =
    '{{.Server.Version}}, {{.Server.Os}}/{{.Server.Arch}}\n{{json .Server.Components}}';
  const args = ['version', '--format', format];
  const said = await engine.step('reach the engine', args, { timeoutMs });
  const [version = '', parts = ''] = said.trim().split('\n');
  refusePodmanEngine(parts, engine.address.url);
  return version;
}

export function clientEnv(): NodeJS.ProcessEnv {
  return { ...process.env, PATH: toolPath(), LC_ALL: 'C', DOCKER_CLI_HINTS: 'false' };
}

/**
 * The engine that a docker command typed by the user would talk to: that of `--docker-host`, then of
 * DOCKER_HOST, then of the current context. Throws a `UserError` where there is no docker client.
 */
export async function engineOf(dockerHost: string | undefined): Promise<Engine> {
  if (findTool('docker') === undefined) throw noClient();
  await refusePodman();
  const url = dockerHost ?? (process.env['DOCKER_HOST'] || undefined);
  if (url !== undefined) return new Engine({ flags: ['--host', url], url });
  const context = process.env['DOCKER_CONTEXT'] || currentContext();
  if (context === undefined || context === 'default')
    return new Engine({ flags: ['--host', DEFAULT_SOCKET], url: DEFAULT_SOCKET });
  const flags = ['--context', context];
  const inspect = ['context', 'inspect', context, '--format', '{{.Endpoints.docker.Host}}'];
  const any = new Engine({ flags: [], url: DEFAULT_SOCKET });
  const said = await any.step(`read the docker context ${context}`, inspect);
  return new Engine({ flags, url: said.trim() });
}

export function noClient(): UserError {
  return new UserError(
    'there is no docker client on this machine.',
    'Install Docker (on Debian: apt-get install docker.io), or use --runtime netns or process.',
  );
}

function currentContext(): string | undefined {
  const folder = process.env['DOCKER_CONFIG'] || join(homedir(), '.docker');
  try {
    const config = JSON.parse(readFileSync(join(folder, 'config.json'), 'utf8')) as {
      currentContext?: unknown;
    };
    return typeof config.currentContext === 'string' ? config.currentContext : undefined;
  } catch {
    return undefined;
  }
}
