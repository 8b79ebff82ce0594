/** What is measured: a protocol of our own replicas, or a store of others, in one of its ways of use. */
import type { Mode } from '../base/mode.ts';
import { didYouMean } from '../base/nearest.ts';
import { UserError } from '../base/user-error.ts';
import { replicaTarget } from '../kv/target/replica.ts';
import { modeOf } from '../kv/protocols/protocol.ts';
import { loadProtocol, PROTOCOL_NAMES } from '../kv/protocols/protocols.ts';
import type { Target } from '../harness/target.ts';
import type { Speech } from './load/order.ts';

/** Where a write is when its client hears that it is done. */
export type Durability = 'in memory' | 'synced to disk' | 'synced each second' | 'not synced';

export interface Subject {
  /** As it was asked for: `zab`, `zab:local`. */
  readonly name: string;
  readonly durability: Durability;
  /** What its reads promise. */
  readonly reads: string;
  /** Can it read and change a key in one step? */
  readonly rmws: boolean;
  /** Of a cluster that has so many nodes all the time. */
  speech(nodes: number): Speech;
  /** Clients begin at the first node, since no other one takes writes. */
  readonly firstOnly?: boolean;
  /** How long its programs want to run before they are at their best, in ms. */
  readonly getsFastMs: number;
  /** A new cluster of it. `timeScale`: of the timers of our own replicas. */
  target(timeScale: number): Target;
}

const GETS_FAST_MS = 1_500;

/** `hermes`, or `zab:local` for a way of use. Throws a `UserError` on what nobody has. */
export function protocolSubject(name: string, sync: boolean): Subject {
  const [asked = '', way] = name.split(':');
  const protocol = loadProtocol(asked);
  if (protocol === undefined)
    throw new UserError(
      `there is no protocol "${asked}".`,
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
