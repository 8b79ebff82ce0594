/** Observes the running services, to tell the servers from the clients and to know when they have recovered. */
import { createRemote, type Remote } from '../../cluster/control/rpc.ts';
import type { SupervisorClient } from '../../cluster/supervisor/supervisor-client.ts';
import type SuiteHost from './suite-host.ts';

/** This matches a line of `ss -Hltn`. The engine's DNS server listens on 127.0.0.11 in every network namespace. */
const LISTENER = /^LISTEN +\d+ +\d+ +(?!127\.0\.0\.11:)\S/m;

export class Services {
  readonly host: Remote<SuiteHost>;
  readonly #supervisor: SupervisorClient;

  constructor(supervisor: SupervisorClient) {
    this.#supervisor = supervisor;
    this.host = createRemote(() => ({
      call: (method, args) => supervisor.call('companion', { method, args }),
    }));
  }

  async listRunning(): Promise<string[]> {
    const { nodes } = await this.#supervisor.call('describe', {});
    return nodes.filter(({ state }) => state !== 'down').map(({ name }) => name);
  }

  /** Returns those of the services that listen on a TCP port. */
  async selectServers(services: readonly string[]): Promise<string[]> {
    const tables = await Promise.all(
      services.map((node) => this.#supervisor.call('exec', { node, argv: ['ss', '-Hltn'] })),
    );
    return services.filter((_, i) => LISTENER.test(tables[i] ?? ''));
  }

  /** Returns whether the servers listen again and pass their health checks. */
  async haveRecovered(servers: readonly string[]): Promise<boolean> {
    if (servers.length === 0) return true;
    const listening = await this.selectServers(servers);
    return (
      listening.length === servers.length && (await this.host.listUnhealthy(servers)).length === 0
    );
  }

  /** Makes the services' files durable, so that the first power loss does not undo the set-up. */
  syncDisks(): Promise<void> {
    return this.#supervisor.call('flush', {});
  }
}
