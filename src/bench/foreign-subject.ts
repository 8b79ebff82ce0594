/**
 * Describes how to benchmark a third-party store at its best: with its native protocol, pipelined requests and no
 * options that slow it down.
 */
import { didYouMean } from '../base/nearest.ts';
import { UserError } from '../base/user-error.ts';
import { chosenBuild, withBuild, withProgram } from '../harness/target/find-program.ts';
import type { Target } from '../harness/target.ts';
import type { Speech } from './load/order.ts';
import { type Durability, noMode, type Subject } from './subject.ts';

interface Foreign {
  load(): Promise<{ readonly default: Target }>;
  speech(mode: string, nodes: number): Speech;
  /** The default mode. If unset, the target's first mode is used. */
  readonly usual?: string;
  /** Modes of the target that the load generator does not implement. */
  readonly lacks?: readonly string[];
  readonly synced: Durability;
  readonly rmws: boolean;
  readonly firstOnly?: boolean;
  readonly getsFastMs: number;
  /** Environment variables that tune the server for performance rather than for testing. */
  readonly env?: Readonly<Record<string, string>>;
  readonly args?: readonly string[];
}

const FOREIGN: Readonly<Record<string, Foreign>> = {
  redis: {
    load: () => import('../../targets/redis.ts'),
    speech: (mode, nodes) => ({
      type: 'resp',
      primaryOnly: true,
      ...(mode === 'wait' && { copies: nodes - 1 }),
    }),
    // Wait for all replicas, to match the guarantee of the other stores.
    usual: 'wait',
    synced: 'synced each second',
    rmws: true,
    firstOnly: true,
    getsFastMs: 500,
    args: ['--appendfsync', 'everysec'],
  },
  etcd: {
    load: () => import('../../targets/etcd.ts'),
    speech: (mode) => ({ type: 'etcd', serializable: mode === 'serializable' }),
    synced: 'synced to disk',
    rmws: true,
    getsFastMs: 500,
  },
  zookeeper: {
    load: () => import('../../targets/zookeeper.ts'),
    speech: (mode) => ({ type: 'zookeeper', sync: mode === 'sync' }),
    lacks: ['linearizable'],
    synced: 'synced to disk',
    rmws: false,
    getsFastMs: 6_000,
    env: { JVMFLAGS: '-Xmx512m -XX:+UseSerialGC' },
  },
};

/**
 * Resolves a name such as `etcd` or `etcd:serializable`. Throws a `UserError` if the store is unknown or not installed.
 */
export async function foreignSubject(name: string, sync: boolean): Promise<Subject> {
  const [asked = '', way] = name.split(':');
  const found = FOREIGN[asked];
  const names = Object.keys(FOREIGN);
  if (found === undefined)
    throw new UserError(
      `hermes bench has no client for "${asked}".`,
      `${didYouMean(asked, names)}Choose ${names.join(', ')}.`,
    );
  const { default: plain } = await found.load();
  const modes = (plain.modes ?? []).filter((each) => found.lacks?.includes(each.name) !== true);
  const wanted = way ?? found.usual ?? modes[0]?.name;
  const mode = modes.find((each) => each.name === wanted) ?? noMode(asked, way, modes);
  const target = withBuild(plain, await chosenBuild(plain, undefined));
  return {
    name,
    durability: sync ? found.synced : 'not synced',
    reads: mode.promises.join(', '),
    rmws: found.rmws,
    speech: (nodes) => found.speech(mode.name, nodes),
    ...(found.firstOnly === true && { firstOnly: true }),
    getsFastMs: found.getsFastMs,
    target: () =>
      withProgram(target, (program) => ({
        ...program,
        args: [...program.args, ...(found.args ?? [])],
        env: { ...program.env, ...found.env },
      })),
  };
}
