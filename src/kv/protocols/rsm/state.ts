/** The state that every log-based protocol has. */
import type { Changing } from './changes.ts';
import { type Turn, newClients } from './clients.ts';
import { founders } from './members.ts';
import type { Rounds } from './replication.ts';
import type { Arriving } from './snapshots.ts';
import { newStore } from './store.ts';

export interface LogState extends Changing, Rounds {
  /** The index up to which the log is known to match the current leader's. */
  agreed: number;
  arriving: Arriving | null;
}

/** The values with which an incarnation starts. */
export type Life<S extends LogState> = Pick<S, 'config' | 'incarnation' | 'lost' | keyof Turn>;

/** Returns the initial state, before any records are replayed. */
export function newLogState<S extends LogState>(life: Life<S>) {
  const { config } = life;
  return {
    ...life,
    leader: null,
    base: { index: 0, term: 0 },
    entries: [],
    commit: 0,
    stored: 0,
    durableLsn: 0,
    written: 0,
    writing: [],
    store: newStore(),
    members: founders(config.acceptors ?? config.members),
    changed: 0,
    agreed: 0,
    arriving: null,
    peers: new Map(),
    round: 0,
    rounds: [],
    confirmations: [],
    clients: newClients(),
    current: false,
    wish: null,
    outSince: 0,
  };
}
