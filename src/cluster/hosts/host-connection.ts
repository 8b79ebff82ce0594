/**
 * Manages the SSH connection to one host. It carries the calls to the host's agent and all traffic to and from the
 * host's nodes. When it closes, the agent and all of its processes exit.
 */
import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { UserError } from '../../base/user-error.ts';
import { createRemote, Rpc } from '../control/rpc.ts';
import { type ObservedChild, observeChild } from '../observe-child.ts';
import { spawnGroup } from '../watchdog.ts';
import { withTimeout } from '../../base/timers.ts';
import { forward } from '../proxy/forward.ts';
import type { RemoteHost } from './remote-host.ts';
import type { AgentEvent, HostMachine } from './inside/host-machine.ts';
import { type InboundLabel, type OutboundLabel, readLabel, writeLabel } from './label.ts';
import { missingSshError } from './run-ssh.ts';
import { agentCommand } from './shell-commands.ts';
import { sshCommand } from './ssh-command.ts';
import { toSshError } from './ssh-errors.ts';

const CONNECT_TIMEOUT_MS = 20_000;
const EXIT_TIMEOUT_MS = 3_000;
const HEARTBEAT_INTERVAL_MS = 5_000;
const NO_FORWARDING =
  /cannot connect back to the controlling machine|forwarding failed|administratively prohibited/;

/**
 * Opens the local connection to which a connection from a host is forwarded. `source` is the address of the remote
 * process that connected.
 */
export type Route = (source: string | undefined) => Socket;

export interface HostConnectionOptions {
  /** The local directory for the tunnel's sockets. */
  readonly dir: string;
  /** The directory on the host for data that outlives the connection, if any. */
  readonly keptData: string | undefined;
  /** The routes of incoming connections, keyed by the label that each connection sends first. */
  readonly routes: ReadonlyMap<string, Route>;
  readonly onEvent: (event: AgentEvent) => void;
  /** Called when the host is lost, together with everything that ran on it. */
  readonly onLost: (reason: string) => void;
}

export class HostConnection {
  readonly host: RemoteHost;
  /** The cluster's directory on the host. */
  readonly directory = `/tmp/hermes-host-${randomBytes(6).toString('hex')}`;
  /** The agent's interface. Its calls reject once the host is lost. */
  readonly machine = createRemote<HostMachine>(() => {
    if (this.#rpc === undefined) throw new Error(`the connection to ${this.host.name} was lost`);
    return this.#rpc;
  });
  readonly #options: HostConnectionOptions;
  readonly #ssh: ObservedChild;
  readonly #server: Server;
  #rpc: Rpc | undefined;
  readonly #agent = Promise.withResolvers<Rpc>();
  #heartbeat: NodeJS.Timeout | undefined;
  #closed = false;

  private constructor(host: RemoteHost, options: HostConnectionOptions) {
    this.host = host;
    this.#options = options;
    this.#server = createServer((incoming) => void this.#accept(incoming));
    this.#server.listen(this.#socket('up'));
    const tunnel = {
      down: { here: this.#socket('in'), there: join(this.directory, 'in') },
      up: { here: this.#socket('up'), there: `${this.directory}.up` },
    };
    const command = sshCommand(
      host.name,
      agentCommand(host, this.directory, options.keptData),
      tunnel,
    );
    this.#ssh = observeChild(spawnGroup(command, { stdio: ['pipe', 'ignore', 'pipe'] }));
  }

  /** Connects to the host. Throws a `UserError` that describes the failure. */
  static async open(host: RemoteHost, options: HostConnectionOptions): Promise<HostConnection> {
    const connection = new HostConnection(host, options);
    try {
      await connection.#open();
      return connection;
    } catch (error) {
      await connection.close();
      throw error;
    }
  }

  get gone(): boolean {
    return this.#rpc === undefined;
  }

  /** Connects to an address from the host. */
  dial(way: InboundLabel): Socket {
    const socket = connect(this.#socket('in'));
    writeLabel(socket, way);
    return socket;
  }

  /** Stops the agent and everything that it started. It is safe to call this more than once. */
  async close(): Promise<void> {
    this.#closed = true;
    clearInterval(this.#heartbeat);
    this.#rpc?.close();
    this.#rpc = undefined;
    // The end of its input also stops the remote command.
    await this.#ssh.end(EXIT_TIMEOUT_MS);
    this.#server.close();
    for (const end of ['up', 'in'] as const) rmSync(this.#socket(end), { force: true });
  }

  /** Returns the path of a tunnel socket. The file name is short because the length of a socket path is limited. */
  #socket(end: 'up' | 'in'): string {
    return join(this.#options.dir, `${this.directory.slice(-4)}.${end}`);
  }

  async #open(): Promise<void> {
    const failed = this.#ssh.ended.then((fallback) => {
      throw fallback === undefined ? missingSshError() : this.#toError(fallback);
    });
    const timeoutError = (): Error => this.#toError('no response');
    this.#rpc = await withTimeout(
      CONNECT_TIMEOUT_MS,
      Promise.race([this.#agent.promise, failed]),
      timeoutError,
    );
    this.#rpc.onEvent = (event) => this.#options.onEvent(event as AgentEvent);
    this.#heartbeat = setInterval(
      () => void this.machine.beat().catch(() => {}),
      HEARTBEAT_INTERVAL_MS,
    );
    void this.#rpc.closed.then(() => this.#onLost());
  }

  #toError(fallback: string): UserError {
    const output = this.#ssh.output();
    if (!NO_FORWARDING.test(output)) return toSshError(this.host.name, output, fallback);
    return new UserError(
      `the sshd on ${this.host.name} does not allow socket forwarding.`,
      'Set "AllowStreamLocalForwarding yes" and "DisableForwarding no" in its sshd_config.',
    );
  }

  #onLost(): void {
    if (this.#closed) return;
    clearInterval(this.#heartbeat);
    this.#rpc = undefined;
    void this.#ssh.end(0).then(() => {
      const reason = this.#ssh.output().trim().split('\n').at(-1) ?? '';
      this.#options.onLost(reason === '' ? 'the connection closed' : reason.trim());
    });
  }

  async #accept(incoming: Socket): Promise<void> {
    const label = (await readLabel(incoming)) as OutboundLabel | undefined;
    if (label === undefined) return void incoming.destroy();
    if (label.way === undefined) return this.#agent.resolve(new Rpc(incoming, incoming));
    const { way, by: source } = label;
    const dial = this.#options.routes.get(way);
    forward(incoming, dial === undefined ? [] : [() => dial(source)]);
  }
}
