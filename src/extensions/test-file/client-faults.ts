/** Applies the built-in faults to the connections of a test's clients. */
import type { NodeName } from '../../base/operation.ts';
import type { Fault, FaultReport } from '../../nemesis/fault.ts';
import type { Injector } from '../../runner/run/run-extension.ts';
import type { Network } from './network.ts';

export function withClientFaults(injector: Injector, network: Network): Injector {
  return resetClients(trackKills(injector, network.down), network);
}

/** Keeps the nodes that are killed in `down`. */
function trackKills({ inject, undo }: Injector, down: Set<NodeName>): Injector {
  const killed = new Map<number, readonly NodeName[]>();
  return {
    inject: (fault, done) =>
      inject(fault, (report) => {
        if (fault.kind === 'kill' && fault.shape !== 'rolling') killed.set(fault.id, report.nodes);
        for (const node of killed.get(fault.id) ?? []) down.add(node);
        done(report);
      }),
    undo: (id, done) => {
      for (const node of killed.get(id) ?? []) down.delete(node);
      undo(id, done);
    },
  };
}

function resetClients({ inject, undo }: Injector, network: Network): Injector {
  const resets = new Map<number, (report: FaultReport) => FaultReport>();
  const reset = ({ id, nodes, links }: Fault): void => {
    const services = nodes.length > 0 && nodes !== 'leader' ? nodes : links.flat();
    const count = network.reset(services);
    resets.set(id, (report) => ({
      ...report,
      counters: {
        ...report.counters,
        connectionsReset: (report.counters['connectionsReset'] ?? 0) + count,
      },
      bitten: report.bitten || count > 0,
    }));
  };
  const amend = (report: FaultReport): FaultReport => resets.get(report.id)?.(report) ?? report;
  return {
    inject(fault, done) {
      const { kind, shape, params } = fault;
      if (kind === 'disconnect' && (shape === 'clients' || params['withClients'])) reset(fault);
      inject(fault, (report) => done(amend(report)));
    },
    undo: (id, done) => undo(id, (report) => done(amend(report))),
  };
}
