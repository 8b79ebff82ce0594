/**
 * ABD (Attiya, Bar-Noy and Dolev 1995, with the multi-writer extension of Lynch and Shvartsman). The replica that
 * receives a request queries a majority and then propagates the value to a majority. There is no leader, lease or
 * clock, so a crashed node blocks no other. The rule numbers (AB-1 …) refer to docs/store/protocols.md.
 */
import type { NodeRef } from '../../../base/operation.ts';
import { type Machine, NO_EFFECTS } from '../machine.ts';
import { type AbdGhost, ABD_GHOST, ABD_INVARIANTS } from './invariants.ts';
import type { AbdMessage, AbdRecord } from './messages.ts';
import { onResponse, onRequest, onTick, onDurable } from './rounds.ts';
import { loadPlain, savePlain } from '../saved-state.ts';
import { fixedMemberStatus } from '../status.ts';
import { type AbdState, getVersion, newStore } from './state.ts';
import { storeIfNewer, requiredLsn } from './store.ts';

export const abdMachine: Machine<AbdState, AbdMessage, AbdRecord, never, AbdGhost> = {
  init(config, { incarnation, records }, nowUs, out) {
    const storedVersions = records.filter((record) => record.kind === 'held');
    if (incarnation === 1) out.append({ kind: 'born' });
    return {
      config,
      incarnation,
      // AB-11: a restarted replica with an empty log has lost its disk.
      lost: incarnation !== 1 && records.length === 0,
      store: newStore(storedVersions.map(({ key, ts, value }) => [key, { ts, value, lsn: 0 }])),
      rounds: new Map(),
      made: 0,
      durable: 0,
      appended: records.length,
      resends: 0,
      writeBacks: 0,
      nowUs,
      out,
    };
  },

  step(s, input, nowUs, out) {
    s.nowUs = nowUs;
    s.out = out;
    if (input.kind === 'request') onRequest(s, input);
    else if (input.kind === 'gone') s.rounds.delete(input.id);
    else if (input.kind === 'timer') onTick(s);
    else if (input.kind === 'durable') onDurable(s, input.lsn);
    else if (input.kind === 'message' && !s.lost) receive(s, input.from, input.message);
    // Clear the reference to the step's effects, so that the explorer's saved states do not retain sent messages.
    s.out = NO_EFFECTS;
  },

  save: savePlain,
  load(bytes, config) {
    const s = loadPlain<AbdState>(bytes, config);
    return { ...s, store: newStore(s.store) };
  },

  status: ({ config, incarnation, lost, store, rounds, resends, writeBacks }) => ({
    ...fixedMemberStatus(config, incarnation, lost),
    keys: { V: store.size, all: store.size, present: store.present },
    facts: { 'in flight': rounds.size, 'written back': writeBacks },
    counters: { resends, writeBacks },
  }),

  ghost: ABD_GHOST,
  invariants: ABD_INVARIANTS,
};

function receive(s: AbdState, from: NodeRef, m: AbdMessage): void {
  const { life, id } = m;
  if (m.kind === 'GET') {
    const version = m.known === undefined ? getVersion(s, m.key) : storeIfNewer(s, m.key, m.known);
    const { ts, value } = version;
    const response = { kind: 'HAS', life, id, ts, value: m.brief ? null : value } as const;
    s.out.send(from.id, response, requiredLsn(s, version));
  } else if (m.kind === 'SET') {
    const version = storeIfNewer(s, m.key, m);
    s.out.send(from.id, { kind: 'OK', life, id }, requiredLsn(s, version));
  } else onResponse(s, from.id, m);
}
