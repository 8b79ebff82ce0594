/** One node's program on a host, driven through the agent there. Its log is written here, as it comes. */
import { appendFileSync, mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import type { NodeName } from '../../../base/operation.ts';
import type { Command, Exit, NodeHandle, ProcessState } from '../testbed/node-handle.ts';
import type { HostLine } from './host-line.ts';

export interface HostPlace {
  /** The connection to its host, once there is one. */
  line(): HostLine;
  /** The node's data folder there. */
  folder(): string;
}

export class HostNode implements NodeHandle {
  readonly node: NodeName;
  /** Nothing of it runs on this machine. */
  readonly group = undefined;
  readonly #place: HostPlace;
  readonly #logFile: string;
  readonly #onExit: (exit: Exit) => void;
  state: ProcessState = 'down';
  /** Process id on the host. */
  pid: number | undefined;
  lost = false;
  gone = Promise.resolve();
  #ended: () => void = () => {};

  constructor(place: HostPlace, node: NodeName, logFile: string, onExit: (exit: Exit) => void) {
    this.#place = place;
    this.node = node;
    this.#logFile = logFile;
    this.#onExit = onExit;
    mkdirSync(dirname(logFile), { recursive: true });
  }

  get machine(): string {
    return this.#place.line().host.name;
  }

  async start(argv: readonly string[], program: Command): Promise<void> {
    if (this.state !== 'down') throw new Error(`${this.node} runs already`);
    this.gone = new Promise((resolve) => (this.#ended = resolve));
    this.state = 'running';
    try {
      const order = { node: this.node, argv, program, folder: this.#place.folder() };
      this.pid = (await this.#place.line().call('start', order)) ?? undefined;
    } catch (error) {
      this.#down();
      throw error;
    }
  }

  async hold(paused: boolean): Promise<boolean> {
    if (this.state === 'down') return false;
    this.state = paused ? 'paused' : 'running';
    return this.#place.line().call('hold', { node: this.node, paused });
  }

  async kill(): Promise<boolean> {
    if (this.state === 'down') return false;
    const killed = await this.#place.line().call('kill', { node: this.node });
    this.#down();
    return killed;
  }

  async stop(graceMs: number): Promise<void> {
    if (this.state === 'down') return;
    // If the host is gone, so is the program.
    await this.#place
      .line()
      .call('stop', { node: this.node, graceMs })
      .catch(() => {});
    this.#down();
  }

  /** Adds to the log what the program wrote. */
  wrote(text: string): void {
    appendFileSync(this.#logFile, text);
  }

  /** Call when the program has ended without having been told to. */
  exited(exit: Exit): void {
    this.#down();
    this.#onExit(exit);
  }

  /** Call when its host is gone for good. */
  lose(host: string, why: string): void {
    this.lost = true;
    this.exited({ node: this.node, code: null, signal: null, lost: host, log: [why] });
  }

  #down(): void {
    this.state = 'down';
    this.pid = undefined;
    this.#ended();
  }
}
