/** The state that every log-based protocol has. */
import type { ReconfigurableState } from './reconfiguration.ts';
import { type StepContext, newPendingRequests } from './clients.ts';
import { initialMembers } from './members.ts';
import type { Rounds, SnapshotReceiver } from './replication.ts';
import { newStore } from './store.ts';

export interface LogState extends ReconfigurableState, Rounds, SnapshotReceiver {
  /** The index up to which the log is known to match the current leader's. */
  agreed: number;
}

/** The values with which an incarnation starts. */
export type BootContext<S extends LogState> = Pick<
  S,
  'config' | 'incarnation' | 'lost' | keyof StepContext
>;

/** Returns the initial state, before any records are replayed. */
export function newLogState<S extends LogState>(boot: BootContext<S>) {
  const { config } = boot;
  return {
    ...boot,
    leader: null,
    base: { index: 0, term: 0 },
    entries: [],
    commit: 0,
    stored: 0,
    durableLsn: 0,
    written: 0,
    writing: [],
    store: newStore(),
    members: initialMembers(config.acceptors ?? config.members),
    changed: 0,
    agreed: 0,
    arriving: null,
    peers: new Map(),
    round: 0,
    rounds: [],
    confirmations: [],
    clients: newPendingRequests(),
    current: false,
    pendingChange: null,
    arrivals: [],
    outSince: 0,
  };
}
