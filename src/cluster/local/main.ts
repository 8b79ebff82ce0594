/**
 * The entry point of a `LocalDriver` in its own namespaces. It takes its configuration as an argument, and calls on
 * stdin. When stdin closes, it exits, and so does everything in its namespaces.
 */
import { createObjectHandler, Rpc } from '../control/rpc.ts';
import type { DriverConfig } from '../driver.ts';
import { createProxy } from '../proxy/create-proxy.ts';
import { LocalDriver, type LocalOptions } from './local-driver.ts';

const config = JSON.parse(process.argv[2] as string) as DriverConfig<LocalOptions>;
const driver = createProxy(config).then(
  (proxy) => new LocalDriver(config, (event) => rpc.emit(event), proxy),
);
// The first call reports the error.
driver.catch(() => {});
const rpc: Rpc = new Rpc(process.stdin, process.stdout, async (op, args) =>
  createObjectHandler(await driver)(op, args),
);
void rpc.closed.then(() => process.exit(0));
