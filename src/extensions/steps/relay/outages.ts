/** Makes dependencies unreachable at the relay, while they keep running and so keep their data. */
import { type FaultReport, isRelayOutage } from '../../../nemesis/fault.ts';
import type { Injector } from '../../../runner/run/run-extension.ts';
import type { Link } from './link.ts';

interface Outage {
  readonly nodes: readonly string[];
  connectionsReset: number;
}

export class RelayOutages {
  readonly #links: ReadonlySet<Link>;
  readonly #active = new Map<number, Outage>();

  constructor(links: ReadonlySet<Link>) {
    this.#links = links;
  }

  /** Returns an injector that leaves all other faults to `inner`. */
  wrap(inner: Injector): Injector {
    return {
      inject: (fault, done) => {
        if (!isRelayOutage(fault)) return inner.inject(fault, done);
        const outage = { nodes: [fault.nodes].flat(), connectionsReset: 0 };
        this.#active.set(fault.id, outage);
        for (const link of this.#links) this.resetIfUnreachable(link);
        done(report(fault.id, outage));
      },
      undo: (id, done) => {
        const outage = this.#active.get(id);
        if (outage === undefined) return inner.undo(id, done);
        this.#active.delete(id);
        done(report(id, outage));
      },
    };
  }

  /** Must be called for each new connection. */
  resetIfUnreachable(link: Link): void {
    const outage = [...this.#active.values()].find(({ nodes }) => nodes.includes(link.route.to));
    if (outage === undefined) return;
    outage.connectionsReset += 1;
    link.break();
  }
}

function report(id: number, { nodes, connectionsReset }: Outage): FaultReport {
  return { id, nodes, links: [], counters: { connectionsReset }, bitten: connectionsReset > 0 };
}
