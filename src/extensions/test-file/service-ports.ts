/** Lists the ports that must stay open while nothing disturbs their services. */
import type { NodeName } from '../../base/operation.ts';
import { abortAfter } from '../../base/timers.ts';
import type { HostPort } from '../../cluster/target/address.ts';
import { advertisedAddress } from '../../cluster/target/dial.ts';
import { isAlreadyRunning, type PlanRequest } from '../../runner/plan/plan-request.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { ServiceMonitorOptions } from './service-monitor.ts';
import type { TestClients } from './test-clients.ts';
import type { TestSystem } from './test-system.ts';

interface Deployed {
  readonly system: TestSystem;
  readonly plan: Plan;
  readonly flags: PlanRequest;
}

const CONNECT_MS = 500;

export function listPorts(
  deployed: Deployed,
  { nodes, network }: TestClients,
): ServiceMonitorOptions['ports'] {
  // Any other error, such as a timeout, may come from a fault or a busy machine.
  const isRefused = (address: HostPort): Promise<boolean> =>
    network.connect(address, abortAfter(CONNECT_MS)).then(
      (socket) => !socket.destroy().destroyed,
      ({ code, message }: NodeJS.ErrnoException) => `${code} ${message}`.includes('ECONNREFUSED'),
    );
  return new Map(
    listAddresses(deployed, nodes).map(([name, address]) => [name, () => isRefused(address)]),
  );
}

function listAddresses(
  { system, plan: { services }, flags }: Deployed,
  nodes: TestClients['nodes'],
): [NodeName, HostPort][] {
  const application = services?.application ?? [];
  if (system.kind === 'processes')
    return system.instances
      .filter(({ name, listens }) => listens !== false && application.includes(name))
      .map(({ name }) => [name, { host: name, port: 0 }]);
  // Kubernetes restarts its containers by itself, after a delay that grows to minutes.
  if (system.kind === 'library' || services?.kubernetes !== undefined) return [];
  const isRunning =
    services === undefined && flags.address !== undefined && isAlreadyRunning(flags);
  return nodes
    .filter(({ name }) => isRunning || application.includes(name))
    .map((node) => [node.name, advertisedAddress(node)]);
}
