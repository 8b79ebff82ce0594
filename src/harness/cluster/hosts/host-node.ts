/**
 * Controls one node's process on a remote host through the host's agent. The node's log is streamed to this machine.
 */
import { appendFileSync, mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import type { NodeName } from '../../../base/operation.ts';
import type { Command, Exit, NodeHandle, ProcessState } from '../testbed/node-handle.ts';
import type { HostLine } from './host-line.ts';

export interface HostPlace {
  /** Returns the connection to the node's host, once it is open. */
  line(): HostLine;
  /** Returns the node's data directory on the host. */
  folder(): string;
}

export class HostNode implements NodeHandle {
  readonly node: NodeName;
  /** The node has no local process group. */
  readonly group = undefined;
  readonly #place: HostPlace;
  readonly #logFile: string;
  readonly #onExit: (exit: Exit) => void;
  state: ProcessState = 'down';
  /** The pid on the host. */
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
    if (this.state !== 'down') throw new Error(`${this.node} is already running`);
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
    // If the host is lost, the process is gone too.
    await this.#place
      .line()
      .call('stop', { node: this.node, graceMs })
      .catch(() => {});
    this.#down();
  }

  /** Appends the process's output to the log. */
  wrote(text: string): void {
    appendFileSync(this.#logFile, text);
  }

  /** Must be called when the process exits unexpectedly. */
  exited(exit: Exit): void {
    this.#down();
    this.#onExit(exit);
  }

  /** Must be called when the node's host is lost permanently. */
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
