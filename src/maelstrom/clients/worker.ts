/**
 * A worker runs one client's operations sequentially and records their completions. After an indeterminate outcome, it
 * continues as a new process on a new connection.
 */
import type { Invocation, TestEvent } from '../history.ts';
import type { Network } from '../network/network.ts';
import type { Client, MaelstromWorkload, WorkloadOptions } from '../workloads/workload.ts';
import { performOperation } from './completion.ts';
import { Connection } from './connection.ts';

export interface WorkerOptions {
  /** The client's zero-based index. */
  readonly client: number;
  readonly node: string;
  readonly network: Network;
  readonly workload: MaelstromWorkload;
  readonly options: WorkloadOptions;
  /** Returns an unused client name. */
  readonly nextName: () => string;
  readonly record: (event: Omit<TestEvent, 'index' | 'time'>) => TestEvent;
}

export class Worker {
  readonly #options: WorkerOptions;
  #connection: Connection;
  #client: Client;
  process: number;

  constructor(options: WorkerOptions) {
    this.#options = options;
    this.process = options.client;
    [this.#connection, this.#client] = this.#open();
  }

  get client(): number {
    return this.#options.client;
  }

  get node(): string {
    return this.#options.node;
  }

  async setup(): Promise<void> {
    await this.#client.setup?.();
  }

  async invoke(op: Invocation): Promise<TestEvent> {
    const { node, record } = this.#options;
    const common = { ...op, process: this.process, node, via: this.#connection.name };
    const { index } = record({ ...common, type: 'invoke' });
    const completion = await performOperation(
      { workload: this.#options.workload, client: this.#client },
      op,
    );
    const event = record({ ...common, ...completion, of: index });
    if (event.type === 'info') this.#reconnect();
    return event;
  }

  close(): void {
    this.#connection.close();
  }

  #open(): [Connection, Client] {
    const { network, node, workload, options, nextName } = this.#options;
    const connection = new Connection(network, nextName());
    return [
      connection,
      workload.connect((...request) => connection.ask(node, ...request), node, options),
    ];
  }

  #reconnect(): void {
    this.process += this.#options.options.concurrency;
    this.#connection.close();
    [this.#connection, this.#client] = this.#open();
  }
}
