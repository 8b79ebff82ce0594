/**
 * The connection to one host. It is an ssh connection of our own, which carries the calls to the agent there and
 * every connection from and to the host's nodes. When it ends, the agent and all programs there end.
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
 * Makes the connection to which one that comes from a host is forwarded. `by`: address of the program there that
 * dialled.
 */
export type Way = (by: string | undefined) => Socket;

export interface LineOptions {
  /** Folder of this machine for the ends of the tunnel. */
  readonly dir: string;
  /** By the label with which a connection begins. */
  readonly ways: ReadonlyMap<string, Way>;
  readonly onEvent: (event: AgentEvent) => void;
  /** Called when the host is gone, and with it everything that ran there. */
  readonly onGone: (why: string) => void;
  readonly onGroup: OnGroup;
}

export class HostLine {
  readonly host: FarHost;
  /** The cluster's folder on the host. */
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

  /** Throws a `UserError` that says what is wrong with the host. */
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

  /** Rejects with the agent's error, or where the host is gone. */
  call<K extends keyof AgentCalls>(
    op: K,
    args: AgentCalls[K]['args'],
  ): Promise<AgentCalls[K]['result']> {
    if (this.#rpc === undefined) return Promise.reject(new Error(`${this.host.name} is gone`));
    return this.#rpc.call(op, args);
  }

  /** Connects to an address, as seen from the host. */
  dial(way: WayDown): Socket {
    const socket = connect(this.#socket('in'));
    writeLabel(socket, way);
    return socket;
  }

  /** Ends the agent and all that it started. Idempotent. */
  async close(): Promise<void> {
    this.#closed = true;
    clearInterval(this.#beats);
    this.#rpc?.close();
    this.#rpc = undefined;
    await this.#ssh.end();
    this.#server.close();
    for (const end of ['up', 'in'] as const) rmSync(this.#socket(end), { force: true });
  }

  /** A short name: the path of a socket has a limit. */
  #socket(end: 'up' | 'in'): string {
    return join(this.#options.dir, `${this.folder.slice(-4)}.${end}`);
  }

  async #open(): Promise<void> {
    const failed = this.#ssh.ended.then((how) => {
      throw how === undefined ? noSsh() : this.#trouble(how);
    });
    const late = (): Error => this.#trouble('nothing came back');
    this.#rpc = await inTime(OPEN_WITHIN_MS, Promise.race([this.#agent.promise, failed]), late);
    this.#rpc.onEvent = (event) => this.#options.onEvent(event as AgentEvent);
    this.#beats = setInterval(() => void this.call('beat', {}).catch(() => {}), BEAT_MS);
    void this.#rpc.closed.then(() => this.#lost());
  }

  #trouble(how: string): UserError {
    if (
      !/no way back to the machine|forwarding failed|administratively prohibited/.test(
        this.#ssh.said,
      )
    )
      return sshTrouble(this.host.name, this.#ssh.said, how);
    return new UserError(
      `the sshd of ${this.host.name} forwards no sockets.`,
      'Its sshd_config must not forbid it: AllowStreamLocalForwarding yes, DisableForwarding no.',
    );
  }

  #lost(): void {
    if (this.#closed) return;
    clearInterval(this.#beats);
    this.#rpc = undefined;
    this.#ssh.kill();
    void this.#ssh.ended.then(() => {
      const why = this.#ssh.said.trim().split('\n').at(-1) ?? '';
      this.#options.onGone(why === '' ? 'the connection ended' : why.trim());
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
