/** The subject of a benchmark: a protocol of the built-in store or a third-party store, in one of its modes. */
import type { Mode } from '../base/mode.ts';
import { didYouMean } from '../base/nearest.ts';
import { UserError } from '../base/user-error.ts';
import { replicaTarget } from '../kv/target/replica.ts';
import { modeOf } from '../kv/protocols/protocol.ts';
import { loadProtocol, PROTOCOL_NAMES } from '../kv/protocols/protocols.ts';
import type { Target } from '../harness/target.ts';
import type { Speech } from './load/order.ts';

/** How durable a write is when it is acknowledged. */
export type Durability = 'in memory' | 'synced to disk' | 'synced each second' | 'not synced';

export interface Subject {
  /** The name given on the command line, such as `zab` or `zab:local`. */
  readonly name: string;
  readonly durability: Durability;
  /** The consistency guarantee of its reads. */
  readonly reads: string;
  /** Whether it supports atomic read-modify-writes. */
  readonly rmws: boolean;
  /** Returns the wire protocol for a cluster in which `nodes` nodes stay up throughout. */
  speech(nodes: number): Speech;
  /** Whether clients start at the first node because no other node accepts writes. */
  readonly firstOnly?: boolean;
  /** The warm-up time needed to reach peak performance, in ms. */
  readonly getsFastMs: number;
  /** Returns the target for a new cluster. `timeScale` scales the timers of the built-in store. */
  target(timeScale: number): Target;
}

const GETS_FAST_MS = 1_500;

/** Resolves a name such as `hermes` or `zab:local`. Throws a `UserError` for an unknown protocol or mode. */
export function protocolSubject(name: string, sync: boolean): Subject {
  const [asked = '', way] = name.split(':');
  const protocol = loadProtocol(asked);
  if (protocol === undefined)
    throw new UserError(
      `Unknown protocol "${asked}".`,
      `${didYouMean(asked, PROTOCOL_NAMES)}Choose ${PROTOCOL_NAMES.join(', ')}.`,
    );
  const mode = modeOf(protocol, way) ?? noMode(asked, way, protocol.modes);
  const synced = sync ? 'synced to disk' : 'not synced';
  return {
    name,
    durability: protocol.survives.data === 'memory' ? 'in memory' : synced,
    reads: mode.promises.join(', '),
    rmws: protocol.operations.includes('getset'),
    speech: () => ({ type: 'resp' }),
    getsFastMs: GETS_FAST_MS,
    target: (timeScale) => replicaTarget({ protocol: asked, mode: mode.name, timeScale }),
  };
}

export function noMode(name: string, way: string | undefined, modes: readonly Mode[]): never {
  throw new UserError(
    `${name} has no mode "${way}".`,
    `Choose ${modes.map((each) => `${name}:${each.name}`).join(', ')}.`,
  );
}
