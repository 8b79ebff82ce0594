/**
 * Reads each key once through any of the nodes that a partition has left connected. Their clients share one queue, so the
 * nodes that serve take over the keys of those that do not, such as the followers of a system in which only the leader serves.
 */
import type { NodeName, Op, Outcome } from '../../base/operation.ts';
import { isResponse } from '../../base/outcomes.ts';
import type { Session } from '../../cluster/system.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { FinalReadsOptions } from './final-reads.ts';

export interface MajorityReadsOptions extends Pick<
  FinalReadsOptions,
  'system' | 'recorder' | 'nodes' | 'ops'
> {
  /** The reads end when none has been served for this long. */
  readonly timeoutNs: number;
  /** Returns an unused process id. */
  readonly nextProcess: () => number;
  readonly isCancelled: () => boolean;
}

interface Client {
  readonly node: NodeName;
  readonly session: Session;
  /** Its first read waits for this long, unless another one has been served. */
  readonly delayNs: number;
  process: number;
  isUp: boolean;
  retryNs: number;
  invocation?: HistoryEvent | undefined;
}

const CLIENTS_PER_NODE = 4;
const TICK_NS = 20e6;
const RETRY_NS = 100e6;
/** A read that was forwarded to a deposed leader blocks its client, so the clients start over this share of the timeout. */
const STAGGER_SHARE = 0.6;

export class MajorityReads {
  readonly #options: MajorityReadsOptions;
  readonly #clients: readonly Client[];
  readonly #unserved: Set<Op>;
  readonly #ended = Promise.withResolvers<boolean>();
  readonly #startNs: number;
  #servedNs: number | undefined;

  constructor(options: MajorityReadsOptions) {
    const { system, nodes, ops, timeoutNs } = options;
    this.#options = options;
    this.#unserved = new Set(ops);
    this.#startNs = system.nowNs();
    const stepNs = (STAGGER_SHARE * timeoutNs) / CLIENTS_PER_NODE;
    this.#clients = nodes.flatMap((node) =>
      Array.from({ length: CLIENTS_PER_NODE }, (_, i) => this.#connect(node, i * stepNs)),
    );
  }

  /** Resolves with whether every key was read. No read is in flight then. */
  run(): Promise<boolean> {
    this.#tick();
    return this.#ended.promise;
  }

  #connect(node: NodeName, delayNs: number): Client {
    const { system, nextProcess } = this.#options;
    const session = system.session(node);
    const client = { node, session, delayNs, process: nextProcess(), isUp: false, retryNs: 0 };
    session.onUp(() => (client.isUp = true));
    return client;
  }

  #tick(): void {
    const { system, timeoutNs, isCancelled } = this.#options;
    const nowNs = system.nowNs();
    const isLate = nowNs - (this.#servedNs ?? this.#startNs) > timeoutNs;
    if (isLate || this.#unserved.size === 0 || isCancelled()) return this.#end();
    for (const client of this.#clients) {
      const isDue = this.#servedNs !== undefined || nowNs >= this.#startNs + client.delayNs;
      if (isDue && client.isUp && !client.invocation && nowNs >= client.retryNs) this.#read(client);
    }
    system.at(nowNs + TICK_NS, () => this.#tick());
  }

  #read(client: Client): void {
    const [op] = this.#unserved;
    if (op === undefined) return;
    // The key moves to the end of the queue, where another client finds it if this one is blocked.
    this.#unserved.delete(op);
    this.#unserved.add(op);
    client.invocation = this.#options.recorder.invoke(client.process, op, client.node);
    client.session.submit(op, (outcome, reconnects) => {
      if (!this.#complete(client, outcome)) return;
      const nowNs = this.#options.system.nowNs();
      if (reconnects) client.isUp = false;
      if (!isResponse(op.f, outcome)) return void (client.retryNs = nowNs + RETRY_NS);
      this.#unserved.delete(op);
      this.#servedNs = nowNs;
      if (client.isUp && !this.#options.isCancelled()) this.#read(client);
    });
  }

  /** Records the outcome of the client's read, and returns false if it has none in flight. */
  #complete(client: Client, outcome: Outcome): boolean {
    const { recorder, nextProcess } = this.#options;
    if (client.invocation === undefined) return false;
    recorder.complete(client.invocation, outcome);
    client.invocation = undefined;
    if (outcome.type === 'info') client.process = nextProcess();
    return true;
  }

  /** A read changes nothing, so one that is still blocked can fail without waiting for its timeout. */
  #end(): void {
    for (const client of this.#clients) {
      this.#complete(client, { type: 'fail', error: 'abandoned' });
      client.session.close();
    }
    this.#ended.resolve(this.#unserved.size === 0);
  }
}
