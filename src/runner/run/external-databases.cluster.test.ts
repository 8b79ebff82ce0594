/** Tests what the database targets do to a server that is given by `--address`. */
import { afterAll, expect, test } from 'vitest';
import { selectVariants } from '../../base/cases.case.ts';
import type { Op } from '../../base/operation.ts';
import { usePrivateStateDirectory } from '../../cluster/lab.case.ts';
import type { ClusterSystem } from '../../cluster/cluster-system.ts';
import { parseAddresses } from '../../cluster/open-unmanaged.ts';
import { processRuntime } from '../../cluster/local/local-runtime.ts';
import { resolveBuild } from '../../cluster/target/find-program.ts';
import { withConnection } from '../../../targets/shared/message-client.ts';
import { MongoClient } from '../../../targets/mongodb/mongodb-client.ts';
import { MysqlClient } from '../../../targets/mysql/client.ts';
import { PostgresClient } from '../../../targets/postgres/client.ts';
import { configureTarget } from '../../cluster/target/configure-target.ts';
import { listTargets } from '../setup/target-list.ts';
import { loadTarget } from '../setup/user-modules.ts';
import type { NodeInfo } from '../../cluster/target/node-info.ts';

const state = usePrivateStateDirectory();
afterAll(() => state.remove());
const signal = new AbortController().signal;

/** Each function lists the tables or databases of a server. */
const CATALOGS: Readonly<Record<string, (node: NodeInfo) => Promise<unknown>>> = {
  postgres: (node) =>
    withConnection(PostgresClient.open(node, signal), signal, (client) =>
      client.query('SELECT schemaname, tablename FROM pg_tables ORDER BY 1, 2'),
    ),
  mariadb: (node) =>
    withConnection(MysqlClient.open(node, signal), signal, (client) =>
      client.query('SHOW DATABASES'),
    ),
  mongodb: (node) =>
    withConnection(MongoClient.open(node, signal), signal, async (client) => {
      const filter = { name: { $nin: ['admin', 'config', 'local'] } };
      return (await client.runCommand({ listDatabases: 1, nameOnly: true, filter }, 'admin'))[
        'databases'
      ];
    }),
};

const installed = (await listTargets())
  .filter(({ name, path }) => name in CATALOGS && path !== null)
  .map(({ name }) => name);

test.each(selectVariants(installed))(
  '%s: concurrent runs remove their own data and nothing else',
  async (name) => {
    const { value: loaded } = await loadTarget(name);
    const target = configureTarget(loaded, { build: await resolveBuild(loaded, undefined) });
    const options = { name, nodes: ['n1'], links: 'direct' } as const;
    const system = (await processRuntime.open(target, options, () => {}, signal)) as ClusterSystem;
    const invoke = (node: NodeInfo, op: Op): Promise<unknown> =>
      withConnection(target.connect(node, signal), signal, (client) => client.invoke(op, signal));
    const peek = async (node: NodeInfo, key: number): Promise<unknown> =>
      (await target.peek?.(node, key, signal))?.value;
    try {
      // This client has another run name and no setup, as in `fuzz --cluster`. Its data must survive.
      const existing = { ...(system.infos[0] as NodeInfo), run: 'later' };
      await invoke(existing, { f: 'write', key: 1, value: 1 });
      const before = await CATALOGS[name]?.(existing);

      const external = (run: string): NodeInfo => ({
        ...(parseAddresses(`${existing.host}:${existing.port}`, run, target)[0] as NodeInfo),
        password: existing.password,
      });
      const a = external('fuzz-a-1');
      const b = external('fuzz-b-1');
      const key = 1_000_000_000;
      await Promise.all([a, b].map(async (node) => target.setup?.([node], signal)));
      await invoke(a, { f: 'write', key, value: 5 });
      await invoke(b, { f: 'append', key, value: 6 });
      await invoke(b, { f: 'append', key, value: 7 });
      expect([await peek(a, key), await peek(a, 1)]).toEqual([5, null]);
      expect(await CATALOGS[name]?.(existing)).not.toEqual(before);

      await target.teardown?.([a], signal);
      expect(await peek(b, key)).toEqual([6, 7]);
      await Promise.all(
        [b, external('no-setup')].map(async (node) => target.teardown?.([node], signal)),
      );
      expect(await CATALOGS[name]?.(existing)).toEqual(before);
      expect(await peek(existing, 1)).toBe(1);
    } finally {
      await system.stop();
    }
  },
);
