/** Gryff: reads and writes never wait for each other, and only read-modify-writes need consensus. */
import { canonicalText } from '../../codec/canonical.ts';
import { abd } from '../abd/abd.ts';
import { ABD_ABSTRACTION } from '../abd/abstraction.ts';
import { ABD_EXPLANATIONS } from '../abd/invariants.ts';
import { TICK } from '../abd/rounds.ts';
import {
  coreIdentity,
  coreMessageIdentity,
  coreModel,
  isObsoleteCoreMessage,
} from '../epaxos/core/abstraction.ts';
import { CORE_EXPLANATIONS } from '../epaxos/core/invariants.ts';
import { epaxos } from '../epaxos/epaxos.ts';
import type { Protocol } from '../protocol.ts';
import { GRYFF_BUGS } from './bugs.ts';
import { type GryffGhost, gryffMachine } from './machine.ts';
import {
  type GryffMessage,
  type GryffRecord,
  formatGryffMessage,
  gryffMessages,
  gryffRecords,
  isAbdMessage,
} from './messages.ts';
import type { GryffState } from './rmws.ts';

export const gryff: Protocol<GryffState, GryffMessage, GryffRecord, never, GryffGhost> = {
  name: 'gryff',
  revision: 1,
  about: 'ABD for reads and writes, EPaxos for read-modify-writes; data is on disk (NSDI 2020)',
  machine: gryffMachine,
  messages: gryffMessages,
  records: gryffRecords,
  timing: epaxos.timing,
  options: epaxos.options,
  operations: epaxos.operations,
  modes: abd.modes,
  survives: abd.survives,
  recallMembers: (s) => abd.recallMembers!(s),
  converges: false,
  hasLeader: false,
  bugs: GRYFF_BUGS,
  show: formatGryffMessage,
  explainViolation: (invariant) => ABD_EXPLANATIONS[invariant] ?? CORE_EXPLANATIONS[invariant],
  countReusableBytes: (s) => s.store.freeBytes,
  peek: (s, key) => ({ ...abd.peek(s, key), state: s.core.active.has(key) ? 'W' : 'V' }),
  abstraction: {
    isObsolete(m, s) {
      if (!isAbdMessage(m)) return s.lost || isObsoleteCoreMessage(m, s);
      return ABD_ABSTRACTION.isObsolete!(m, s);
    },
    nodeIdentity: (s) =>
      canonicalText([ABD_ABSTRACTION.nodeIdentity!(s), coreIdentity(s.core), s.pending]),
    messageIdentity: (m, from, to) =>
      isAbdMessage(m) ? canonicalText([from.id, to, m]) : coreMessageIdentity(m, from, to),
  },
  models: { of: (bounds) => coreModel(gryff, bounds) },
  script: {
    ...abd.script,
    event: (event) => epaxos.script.event?.(event),
    noted: () => true,
    quietTimers: [TICK, ...epaxos.script.quietTimers],
  },
};
