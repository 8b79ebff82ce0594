/**
 * Runs one node's program in a container. While it runs, a `docker` client is attached to it. The client supplies the
 * program's stdin, whose closing stops the built-in store, and writes its output to the node's log.
 */
import type { ChildProcess } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { OutputCapture } from '../../history/log-writer.ts';
import type { Command, Signal } from '../driver.ts';
import { lastLines } from '../local/node-process.ts';
import { Container } from './container.ts';
import { toEngineError } from './engine-errors.ts';

/** How long the engine may take to report the start of a container that has already exited. */
const EVENT_DELAY_MS = 1_000;

export class NodeContainer extends Container {
  /** The program for a start by hand. */
  #again: Command | undefined;
  #client: ChildProcess | undefined;
  #clientExited: Promise<unknown> = Promise.resolve();
  #starting = false;
  #output: OutputCapture | undefined;

  /** The container must have been created for this program. */
  async start(program: Command, again: Command): Promise<void> {
    this.#again = again;
    this.#starting = true;
    this.#attach(['start', '--attach', '--interactive'], program);
    const failed = this.#clientExited.then(() => sleep(EVENT_DELAY_MS, true, { ref: false }));
    const hasFailed = await Promise.race([this.started.promise, failed]);
    this.#starting = false;
    if (hasFailed !== true) return;
    const output = lastLines(this.logFile).join('\n');
    throw toEngineError(
      `start the container of ${this.node}`,
      output,
      new Error('it exited immediately'),
    );
  }

  override signal(signal: Signal): Promise<boolean> {
    const result = super.signal(signal);
    if (signal === 'stop') this.#client?.stdin?.end();
    return result;
  }

  protected follow(): Promise<unknown> {
    // A container that was started by hand needs its input too.
    if (!this.#starting) this.#attach(['attach', '--sig-proxy=false'], this.#again);
    void this.#fetchPid();
    return this.#clientExited;
  }

  /** If the program has `appendsTo`, its stdout goes to that file instead of the log. */
  #attach(args: readonly string[], program: Command | undefined): void {
    const { stdin = '', appendsTo } = program ?? {};
    const output = (this.#output ??= new OutputCapture(this.logFile));
    const log = output.descriptor;
    const out = appendsTo === undefined ? log : openSync(appendsTo, 'a', 0o600);
    const client = this.context.engine.spawn([...args, this.name], ['pipe', out, log]);
    if (out !== log) closeSync(out);
    client.stdin?.write(stdin);
    this.#client = client;
    this.#clientExited = new Promise((resolve) =>
      client.once('exit', resolve).once('error', resolve),
    ).then(() => output.flush());
  }

  async #fetchPid(): Promise<void> {
    const inspect = ['inspect', '--format', '{{.State.Pid}}', this.name];
    const output = await this.context.engine.call(inspect).catch(() => '0');
    if (this.state === 'down') return;
    this.pid = Number(output) || undefined;
    this.setState(this.state);
  }
}
