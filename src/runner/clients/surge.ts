/**
 * Raises the load while a fault is being injected. A pause or a kill exposes a bug only if it catches a request in the
 * middle of its work, which is unlikely at the usual rate.
 */
import type { NodeName } from '../../base/operation.ts';
import type { System } from '../../cluster/system.ts';
import type { Worker } from './worker.ts';

const TICK_NS = 5e6;
/** Work that a fault on another service may interrupt is usually queued, so a few requests suffice. */
const TICKS_PER_INDIRECT_REQUEST = 2;
const MAX_NS = 1e9;
/** The load starts this long before the fault, which may take effect at once. */
const LEAD_NS = 60e6;

export class Surge {
  readonly #system: Pick<System, 'nowNs' | 'at'>;
  readonly #workers: readonly Worker[];
  #cancel: (() => void) | undefined;

  constructor(system: Pick<System, 'nowNs' | 'at'>, workers: readonly Worker[]) {
    this.#system = system;
    this.#workers = workers;
  }

  get active(): boolean {
    return this.#cancel !== undefined;
  }

  /** Keeps the clients of these nodes busy, or all clients moderately busy if the nodes have none. */
  start(nodes: readonly NodeName[]): void {
    const direct = this.#workers.filter(({ node }) => nodes.includes(node));
    const endNs = this.#system.nowNs() + MAX_NS;
    const tick = (count: number): void => {
      const nowNs = this.#system.nowNs();
      this.#cancel =
        nowNs < endNs ? this.#system.at(nowNs + TICK_NS, () => tick(count + 1)) : undefined;
      const turn = (count / TICKS_PER_INDIRECT_REQUEST) % this.#workers.length;
      const due = direct.length > 0 ? direct : this.#workers.filter((_, i) => i === turn);
      for (const worker of due.filter(({ idle }) => idle)) {
        worker.due = Math.max(1, worker.due);
        worker.wake();
      }
    };
    this.stop();
    tick(0);
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }
}

/** Returns an `inject` that surrounds each injection with a surge, and measures when the fault took effect. */
export function injectWithSurge(
  system: Pick<System, 'nodes' | 'nowNs' | 'at'>,
  inject: System['inject'],
  clients: { startSurge: Surge['start']; stopSurge: Surge['stop'] },
): System['inject'] {
  return (fault, done) => {
    const startNs = system.nowNs();
    clients.startSurge(fault.nodes === 'leader' ? system.nodes : fault.nodes);
    system.at(startNs + LEAD_NS, () =>
      inject(fault, (report) => {
        clients.stopSurge();
        const injectionMs = Math.ceil((system.nowNs() - startNs) / 1e6);
        done({ ...report, counters: { ...report.counters, injectionMs } });
      }),
    );
  };
}
