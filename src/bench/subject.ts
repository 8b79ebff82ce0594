/** The subject of a benchmark: a protocol of the built-in store or a third-party store, in one of its modes. */
import type { Mode } from '../base/mode.ts';
import { didYouMean } from '../base/nearest.ts';
import { UserError } from '../base/user-error.ts';
import { replicaTarget } from '../kv/target/replica.ts';
import {
  findMode,
  getFaultModel,
  selectPaperStorage,
  type Protocol,
} from '../kv/protocols/protocol.ts';
import { loadProtocol, PROTOCOL_NAMES } from '../kv/protocols/protocols.ts';
import { regionOptions, type Regions } from '../cluster/regions/regions.ts';
import type { Target } from '../cluster/target.ts';
import type { WireProtocol } from './load/order.ts';

/** How durable a write is when it is acknowledged. */
export type Durability = 'in memory' | 'synced to disk' | 'synced each second' | 'not synced';

export interface Subject {
  /** The name given on the command line, such as `zab` or `zab:local`. */
  readonly name: string;
  readonly durability: Durability;
  /** The consistency guarantee of the store's reads. */
  readonly reads: string;
  /** Whether the store supports atomic read-modify-writes. */
  readonly rmws: boolean;
  /** Returns the wire protocol for a cluster in which `nodes` nodes stay up throughout. */
  wireProtocol(nodes: number): WireProtocol;
  /** Whether clients start at the first node because no other node accepts writes. */
  readonly firstOnly?: boolean;
  /** The warm-up time needed to reach peak performance, in ms. */
  readonly warmUpMs: number;
  /** Returns the target for a new cluster. */
  target(cluster: ClusterSettings): Target;
}

export interface ClusterSettings {
  readonly nodes: number;
  /** The factor that scales the timers of the built-in store. */
  readonly timeScale: number;
  readonly regions?: Regions | undefined;
}

const WARM_UP_MS = 4_000;

/** Resolves a name such as `hermes` or `zab:local`. Throws a `UserError` for an unknown protocol or mode. */
export function resolveProtocolMode(name: string): { protocol: Protocol; mode: Mode } {
  const [protocolName = '', modeName] = name.split(':');
  const protocol = loadProtocol(protocolName);
  if (protocol === undefined)
    throw new UserError(
      `Unknown protocol "${protocolName}".`,
      `${didYouMean(protocolName, PROTOCOL_NAMES)}Choose ${PROTOCOL_NAMES.join(', ')}.`,
    );
  const mode =
    findMode(protocol, modeName) ?? throwUnknownMode(protocolName, modeName, protocol.modes);
  return { protocol, mode };
}

export function protocolSubject(name: string, sync: boolean): Subject {
  const { protocol, mode } = resolveProtocolMode(name);
  const storage = sync ? {} : selectPaperStorage(protocol);
  const diskDurability = sync ? 'synced to disk' : 'not synced';
  return {
    name,
    durability: getFaultModel(protocol, storage).data === 'memory' ? 'in memory' : diskDurability,
    reads: mode.promises.join(', '),
    rmws: protocol.operations.includes('getset'),
    wireProtocol: () => ({ type: 'resp', unordered: true }),
    warmUpMs: WARM_UP_MS,
    target: ({ nodes, timeScale, regions }) =>
      replicaTarget({
        protocol: protocol.name,
        mode: mode.name,
        timeScale,
        wideArea: regions !== undefined,
        options: { ...regionOptions(regions, nodes, Object.keys(protocol.options)), ...storage },
      }),
  };
}

export function throwUnknownMode(
  name: string,
  modeName: string | undefined,
  modes: readonly Mode[],
): never {
  throw new UserError(
    `${name} has no mode "${modeName}".`,
    `Choose ${modes.map((each) => `${name}:${each.name}`).join(', ')}.`,
  );
}
