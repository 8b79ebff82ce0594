/** A persistent `docker exec` into a sandbox, because starting one takes ten times as long as the commands of a fault. */
import type { ChildProcess } from 'node:child_process';
import type { Readable, Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { waitAtMost } from '../../base/timers.ts';
import { UserError } from '../../base/user-error.ts';
import { Rpc, RpcClosed } from '../control/rpc.ts';
import { INSIDE, insideEntry } from './inside-paths.ts';
import type { SandboxCalls } from './inside/sandbox-agent.ts';

/** The agent ends every call within 10 s, so this expires only if the engine or the sandbox hangs. */
const TIMEOUT_MS = 20_000;
/** How long to wait for the error message of a client whose output has ended. */
const EXIT_TIMEOUT_MS = 1_000;

interface Session {
  readonly rpc: Rpc<SandboxCalls>;
  readonly ready: Promise<void>;
  readonly stderr: Promise<string>;
}

export class SandboxChannel {
  readonly #sandbox: string;
  readonly #user: string;
  readonly #spawn: (args: readonly string[]) => ChildProcess;
  #session: Session | undefined;
  #generation = 0;

  /** `spawn` starts a `docker` command. */
  constructor(sandbox: string, user: string, spawn: (args: readonly string[]) => ChildProcess) {
    this.#sandbox = sandbox;
    this.#user = user;
    this.#spawn = spawn;
  }

  /** Opens the channel in the background, so that the first call need not wait for that. */
  prepare(): void {
    this.call('ready', {}).catch(() => {});
  }

  /**
   * Throws a `UserError` if the channel closes or times out first. The call may have been executed, or may still be until
   * a later call has reopened the channel.
   */
  async call<K extends keyof SandboxCalls>(
    op: K,
    args: SandboxCalls[K]['args'],
  ): Promise<SandboxCalls[K]['result']> {
    const { rpc, ready, stderr } = (this.#session ??= this.#open());
    const timer = setTimeout(
      () => rpc.close(`no response within ${TIMEOUT_MS / 1000} s`),
      TIMEOUT_MS,
    );
    try {
      // An agent that the engine starts only after the timeout must find no command in its input.
      await ready;
      return await rpc.call(op, args);
    } catch (error) {
      if (!(error instanceof RpcClosed)) throw error;
      const reason = (await stderr).trim().split('\n').at(-1) || error.message;
      throw new UserError(
        `docker exec ${this.#sandbox}: ${reason}`,
        'Check that this container is running, and that the engine responds.',
      );
    } finally {
      clearTimeout(timer);
    }
  }

  #open(): Session {
    const agent = [INSIDE.node, insideEntry('sandbox-agent'), String(++this.#generation)];
    const client = this.#spawn(['exec', '-i', '--user', this.#user, this.#sandbox, ...agent]);
    const rpc = new Rpc<SandboxCalls>(client.stdout as Readable, client.stdin as Writable);
    const stderr = text(client.stderr as Readable).catch(() => '');
    const ended = rpc.closed.then(async () => {
      this.#session = undefined;
      const output = await waitAtMost(EXIT_TIMEOUT_MS, stderr);
      client.kill('SIGKILL');
      return typeof output === 'string' ? output : '';
    });
    return { rpc, ready: rpc.call('ready', {}), stderr: ended };
  }
}
