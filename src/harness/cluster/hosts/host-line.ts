/**
 * Manages the SSH connection to one host. It carries the calls to the host's agent and all traffic to and from the
 * host's nodes. When it closes, the agent and all of its processes exit.
 */
import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { UserError } from '../../../base/user-error.ts';
import { Rpc } from '../control/rpc.ts';
import { inTime } from '../in-time.ts';
import { forward } from '../proxy/forward.ts';
import type { OnGroup } from '../testbed/spawn-group.ts';
import type { FarHost } from './far-host.ts';
import type { AgentCalls, AgentEvent, WayDown, WayUp } from './inside/agent-calls.ts';
import { readLabel, writeLabel } from './label.ts';
import { noSsh } from './run-ssh.ts';
import { agentLine } from './shell-lines.ts';
import { sshCommand } from './ssh-command.ts';
import { SshProcess } from './ssh-process.ts';
import { sshTrouble } from './ssh-trouble.ts';

const OPEN_WITHIN_MS = 20_000;
const BEAT_MS = 5_000;

/**
 * Opens the local connection to which a connection from a host is forwarded. `source` is the address of the remote
 * process that connected.
 */
export type Way = (by: string | undefined) => Socket;

export interface LineOptions {
  /** The local directory for the tunnel's sockets. */
  readonly dir: string;
  /** The routes of incoming connections, keyed by the label that each connection sends first. */
  readonly ways: ReadonlyMap<string, Way>;
  readonly onEvent: (event: AgentEvent) => void;
  /** Called when the host is lost, together with everything that ran on it. */
  readonly onGone: (why: string) => void;
  readonly onGroup: OnGroup;
}

export class HostLine {
  readonly host: FarHost;
  /** The cluster's directory on the host. */
  readonly folder = `/tmp/hermes-host-${randomBytes(6).toString('hex')}`;
  readonly #options: LineOptions;
  readonly #ssh: SshProcess;
  readonly #server: Server;
  #rpc: Rpc<AgentCalls> | undefined;
  readonly #agent = Promise.withResolvers<Rpc<AgentCalls>>();
  #beats: NodeJS.Timeout | undefined;
  #closed = false;

  private constructor(host: FarHost, options: LineOptions) {
    this.host = host;
    this.#options = options;
    this.#server = createServer((near) => void this.#accept(near));
    this.#server.listen(this.#socket('up'));
    const tunnel = {
      down: { here: this.#socket('in'), there: join(this.folder, 'in') },
      up: { here: this.#socket('up'), there: `${this.folder}.up` },
    };
    const command = sshCommand(host.name, agentLine(host, this.folder), tunnel);
    this.#ssh = new SshProcess(command, options.onGroup);
  }

  /** Connects to the host. Throws a `UserError` that describes the failure. */
  static async open(host: FarHost, options: LineOptions): Promise<HostLine> {
    const line = new HostLine(host, options);
    try {
      await line.#open();
      return line;
    } catch (error) {
      await line.close();
      throw error;
    }
  }

  get gone(): boolean {
    return this.#rpc === undefined;
  }

  /** Calls the agent. Rejects with the agent's error, or if the host is lost. */
  call<K extends keyof AgentCalls>(
    op: K,
    args: AgentCalls[K]['args'],
  ): Promise<AgentCalls[K]['result']> {
    if (this.#rpc === undefined)
      return Promise.reject(new Error(`the connection to ${this.host.name} was lost`));
    return this.#rpc.call(op, args);
  }

  /** Connects to an address from the host. */
  dial(way: WayDown): Socket {
    const socket = connect(this.#socket('in'));
    writeLabel(socket, way);
    return socket;
  }

  /** Stops the agent and everything that it started. It is safe to call this more than once. */
  async close(): Promise<void> {
    this.#closed = true;
    clearInterval(this.#beats);
    this.#rpc?.close();
    this.#rpc = undefined;
    await this.#ssh.end();
    this.#server.close();
    for (const end of ['up', 'in'] as const) rmSync(this.#socket(end), { force: true });
  }

  /** The name is kept short because the length of a socket path is limited. */
  #socket(end: 'up' | 'in'): string {
    return join(this.#options.dir, `${this.folder.slice(-4)}.${end}`);
  }

  async #open(): Promise<void> {
    const failed = this.#ssh.ended.then((how) => {
      throw how === undefined ? noSsh() : this.#trouble(how);
    });
    const late = (): Error => this.#trouble('no response');
    this.#rpc = await inTime(OPEN_WITHIN_MS, Promise.race([this.#agent.promise, failed]), late);
    this.#rpc.onEvent = (event) => this.#options.onEvent(event as AgentEvent);
    this.#beats = setInterval(() => void this.call('beat', {}).catch(() => {}), BEAT_MS);
    void this.#rpc.closed.then(() => this.#lost());
  }

  #trouble(how: string): UserError {
    if (
      !/cannot connect back to the controlling machine|forwarding failed|administratively prohibited/.test(
        this.#ssh.said,
      )
    )
      return sshTrouble(this.host.name, this.#ssh.said, how);
    return new UserError(
      `the sshd on ${this.host.name} does not allow socket forwarding.`,
      'Set "AllowStreamLocalForwarding yes" and "DisableForwarding no" in its sshd_config.',
    );
  }

  #lost(): void {
    if (this.#closed) return;
    clearInterval(this.#beats);
    this.#rpc = undefined;
    this.#ssh.kill();
    void this.#ssh.ended.then(() => {
      const why = this.#ssh.said.trim().split('\n').at(-1) ?? '';
      this.#options.onGone(why === '' ? 'the connection closed' : why.trim());
    });
  }

  async #accept(near: Socket): Promise<void> {
    const label = (await readLabel(near)) as WayUp | undefined;
    if (label === undefined) return void near.destroy();
    if (label.way === undefined) return this.#agent.resolve(new Rpc(near, near));
    const { way, by } = label;
    const dial = this.#options.ways.get(way);
    forward(near, dial === undefined ? [] : [() => dial(by)]);
  }
}
