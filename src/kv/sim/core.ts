/**
 * The optional cost model of the simulator. Each node has one core, which processes its inputs in the order of their
 * arrival. A step runs when its turn begins, and each effect occurs once the core has spent the time charged so far.
 */
import { countItems } from './link-limits.ts';

/** The CPU time of each kind of work, in µs. Timers and log writes are free. */
export interface CpuCosts {
  /** The time to parse a client request, execute it and respond. */
  readonly requestUs: number;
  /** The time to send a message, or to receive one. A batch costs this much for each of its entries. */
  readonly messageUs: number;
}

/** The virtual time in which a core runs. */
interface Scheduler {
  readonly world: { readonly atUs: number };
  at(us: number, callback: () => void): void;
}

export class Core {
  /** The number of messages sent and received. A batch counts once, as in the frame counters of a real replica. */
  messages = 0;
  readonly #costs: CpuCosts;
  readonly #scheduler: Scheduler;
  readonly #tasks: (() => void)[] = [];
  #busyUntilUs = 0;
  #lastSent: unknown;

  constructor(costs: CpuCosts, scheduler: Scheduler) {
    this.#costs = costs;
    this.#scheduler = scheduler;
  }

  /** The time at which the work that has been charged so far is complete, in µs. */
  get nowUs(): number {
    return Math.max(this.#busyUntilUs, this.#scheduler.world.atUs);
  }

  /** Queues a task, which may take one simulation step. */
  submit(task: () => void): void {
    if (this.#tasks.push(task) === 1) this.#scheduler.at(this.nowUs, this.#runNext);
  }

  /** Queues a task that passes a client request to the node. */
  submitRequest(task: () => void): void {
    this.submit(() => {
      this.#charge(this.#costs.requestUs);
      task();
    });
  }

  /** Charges for a message. Like a real replica, the node encodes a broadcast only once. */
  send(message: unknown): void {
    this.messages++;
    if (message !== this.#lastSent) this.#charge(this.#costs.messageUs * countItems(message));
    this.#lastSent = message;
  }

  receive(message: unknown): void {
    this.messages++;
    this.#charge(this.#costs.messageUs * countItems(message));
  }

  #charge(us: number): void {
    this.#busyUntilUs = this.nowUs + us;
  }

  readonly #runNext = (): void => {
    // A completed fsync bypasses the queue, so its messages may have occupied the core since this call was scheduled.
    if (this.#busyUntilUs <= this.#scheduler.world.atUs) {
      this.#tasks[0]?.();
      this.#tasks.shift();
    }
    if (this.#tasks.length > 0) this.#scheduler.at(this.nowUs, this.#runNext);
  };
}
