/** The protocols by name: what `--protocol` accepts, and hosts, simulator, explorer and commands load. */
import { abd } from './abd/abd.ts';
import { goesBy } from './bug-info.ts';
import { craq } from './craq/craq.ts';
import { hermes } from './hermes/hermes.ts';
import { paxos } from './multi-paxos/paxos.ts';
import type { Protocol } from './protocol.ts';
import { raft } from './raft/raft.ts';
import { solo } from './solo/solo.ts';
import { zab } from './zab/zab.ts';

/** The first is the default. A new protocol is its folder, and a line here. */
const ALL: readonly Protocol[] = [hermes, abd, craq, raft, paxos, zab, solo];

const BY_NAME: ReadonlyMap<string, Protocol> = new Map(ALL.map((one) => [one.name, one]));

/** Names of all protocols, the default one first. */
export const PROTOCOL_NAMES: readonly string[] = [...BY_NAME.keys()];

/** Who brings this planted bug: the first protocol that knows the name or number. */
export function protocolWithBug(asked: string): Protocol | undefined {
  return ALL.find(({ bugs }) => bugs.some((bug) => goesBy(bug, asked)));
}

/** The protocol of that name; undefined: there is none (the caller says so to the user). */
export function loadProtocol(name: string): Protocol | undefined {
  return BY_NAME.get(name);
}
