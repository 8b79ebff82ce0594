/**
 * Describes how to benchmark a third-party store at its best: with its native protocol, pipelined requests and no
 * options that slow it down.
 */
import { didYouMean } from '../base/nearest.ts';
import { UserError } from '../base/user-error.ts';
import { resolveBuild, withBuild, withProgram } from '../cluster/target/find-program.ts';
import type { Target } from '../cluster/target.ts';
import type { WireProtocol } from './load/order.ts';
import { type Durability, throwUnknownMode, type Subject } from './subject.ts';

interface ExternalStore {
  load(): Promise<{ readonly default: Target }>;
  wireProtocol(mode: string, nodes: number): WireProtocol;
  /** The default mode. If unset, the target's first mode is used. */
  readonly defaultMode?: string;
  /** Modes of the target that the load generator does not implement. */
  readonly unsupportedModes?: readonly string[];
  readonly synced: Durability;
  readonly rmws: boolean;
  readonly firstOnly?: boolean;
  readonly warmUpMs: number;
  /** Environment variables that tune the server for performance rather than for testing. */
  readonly env?: Readonly<Record<string, string>>;
  readonly args?: readonly string[];
}

const EXTERNAL_STORES: Readonly<Record<string, ExternalStore>> = {
  redis: {
    load: () => import('../../targets/redis.ts'),
    wireProtocol: (mode, nodes) => ({
      type: 'resp',
      primaryOnly: true,
      ...(mode === 'wait' && { copies: nodes - 1 }),
    }),
    // Wait for all replicas, to match the guarantee of the other stores.
    defaultMode: 'wait',
    synced: 'synced each second',
    rmws: true,
    firstOnly: true,
    warmUpMs: 500,
    args: ['--appendfsync', 'everysec'],
  },
  etcd: {
    load: () => import('../../targets/etcd.ts'),
    wireProtocol: (mode) => ({ type: 'etcd', serializable: mode === 'serializable' }),
    synced: 'synced to disk',
    rmws: true,
    warmUpMs: 500,
  },
  zookeeper: {
    load: () => import('../../targets/zookeeper.ts'),
    wireProtocol: (mode) => ({ type: 'zookeeper', sync: mode === 'sync' }),
    unsupportedModes: ['linearizable'],
    synced: 'synced to disk',
    rmws: false,
    warmUpMs: 6_000,
    env: { JVMFLAGS: '-Xmx512m -XX:+UseSerialGC' },
  },
};

/**
 * Resolves a name such as `etcd` or `etcd:serializable`. Throws a `UserError` if the store is unknown or not installed.
 */
export async function loadExternalSubject(name: string, sync: boolean): Promise<Subject> {
  const [storeName = '', requestedMode] = name.split(':');
  const storeSpec = EXTERNAL_STORES[storeName];
  const names = Object.keys(EXTERNAL_STORES);
  if (storeSpec === undefined)
    throw new UserError(
      `hermes bench has no client for "${storeName}".`,
      `${didYouMean(storeName, names)}Choose ${names.join(', ')}.`,
    );
  const { default: baseTarget } = await storeSpec.load();
  const modes = (baseTarget.modes ?? []).filter(
    (each) => storeSpec.unsupportedModes?.includes(each.name) !== true,
  );
  const modeName = requestedMode ?? storeSpec.defaultMode ?? modes[0]?.name;
  const mode =
    modes.find((each) => each.name === modeName) ??
    throwUnknownMode(storeName, requestedMode, modes);
  const target = withBuild(baseTarget, await resolveBuild(baseTarget, undefined));
  return {
    name,
    durability: sync ? storeSpec.synced : 'not synced',
    reads: mode.promises.join(', '),
    rmws: storeSpec.rmws,
    wireProtocol: (nodes) => storeSpec.wireProtocol(mode.name, nodes),
    ...(storeSpec.firstOnly === true && { firstOnly: true }),
    warmUpMs: storeSpec.warmUpMs,
    target: () =>
      withProgram(target, (program) => ({
        ...program,
        args: [...program.args, ...(storeSpec.args ?? [])],
        env: { ...program.env, ...storeSpec.env },
      })),
  };
}
