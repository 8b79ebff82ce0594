/** Checks the caveats and server settings of all built-in targets. A misspelled key would silently disable a caveat. */
import { describe, expect, test } from 'vitest';
import { FAULT_KINDS, KILL_THEN_POWER, shapeNames } from '../src/nemesis/kinds.ts';
import { loadTarget, TARGETS, WORKLOADS } from '../src/runner/setup/user-modules.ts';
import { loadUrlTarget } from '../src/cluster/target/url-target.ts';

const FAULTS = FAULT_KINDS.flatMap((kind) => [
  kind,
  ...shapeNames(kind).map((shape) => `${kind}:${shape}`),
]);
const URLS = [
  'postgres://db/app',
  'mysql://db/app',
  'mongodb://db',
  'redis://db',
  'etcd://db',
  'nats://db',
  'amqp://db',
];

test.each([
  ['postgres', 'wal_keep_size', '12.19', '13.0'],
  ['redis', 'repl-diskless-load', '5.0.14', '6.0.0'],
  ['nats', 'catch-up.conf', '2.8.4', '2.9.0'],
  ['mongodb', 'minSnapshotHistoryWindowInSeconds', '4.4.29', '5.0.0'],
])('%s sets %s only in the versions that have it', async (name, setting, older, first) => {
  const target = (await loadTarget(name)).value;
  expect(JSON.stringify(target.knobs?.(older))).not.toContain(setting);
  expect(JSON.stringify(target.knobs?.(first))).toContain(setting);
});

test('MongoDB gets a shorter timeout for its sync source even if its version is unknown', async () => {
  const node = { name: 'n1', places: [{ name: 'n1', ports: {} }] };
  const program = (await loadTarget('mongodb')).value.program?.(node as never, {} as never);
  expect(program?.args).toContain('--setParameter=oplogNetworkTimeoutBufferSeconds=1');
});

describe.each([...TARGETS, ...URLS])('%s', (name) => {
  const load = async () =>
    URLS.includes(name) ? loadUrlTarget({ address: name }) : (await loadTarget(name)).value;

  test('has caveats only for known workloads and faults', async () => {
    const { modes = [] } = await load();
    expect(modes).not.toEqual([]);
    for (const { workloadCaveats = {}, faultCaveats = {} } of modes) {
      expect(WORKLOADS).toEqual(expect.arrayContaining(Object.keys(workloadCaveats)));
      expect([...FAULTS, KILL_THEN_POWER]).toEqual(
        expect.arrayContaining(Object.keys(faultCaveats)),
      );
    }
  });

  test('has server settings with arguments if hermes starts its nodes', async () => {
    const target = await load();
    for (const version of [undefined, '2.9.10', '18.6']) {
      const serverSettings = Object.values(target.knobs?.(version) ?? {});
      expect(serverSettings.length > 0).toBe(target.program !== undefined);
      for (const values of serverSettings) {
        expect(values).not.toEqual([]);
        for (const { args } of values) expect(args).not.toEqual([]);
      }
    }
  });
});

test("ZooKeeper's logs are limited to at least twice their preallocation", async () => {
  const { logRotation = [] } = (await loadTarget('zookeeper')).value.knobs?.(undefined) ?? {};
  const [limit, preallocation] =
    logRotation[0]?.args?.map((arg) => Number(arg.split('=')[1])) ?? [];
  expect(limit).toBeGreaterThanOrEqual(2 * (preallocation as number));
});
