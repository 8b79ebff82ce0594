/** Creates the clients of a test whose functions need no system. */
import type { NodeInfo } from '../../cluster/target/node-info.ts';
import { Proxies } from './proxies.ts';
import { TestClients } from './test-clients.ts';
import type { Test } from './test.ts';

export function createClients(test: Test, names = ['api']): TestClients {
  const environment = { test, tls: undefined, locate: () => undefined, proxies: new Proxies([]) };
  const nodes = names.map((name) => ({ name, run: 'test' }) as NodeInfo);
  return new TestClients(environment, nodes, false, 0);
}
