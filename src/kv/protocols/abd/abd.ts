/** ABD: a quorum-replicated register that needs no leader, lease or clock. */
import { LINEARIZABLE } from '../../../base/mode.ts';
import type { Protocol } from '../protocol.ts';
import { formatValue } from '../script/operation-syntax.ts';
import { ABD_ABSTRACTION } from './abstraction.ts';
import { ABD_BUGS } from './bugs.ts';
import { ABD_EXPLANATIONS, type AbdGhost } from './invariants.ts';
import { abdMachine } from './machine.ts';
import {
  type AbdMessage,
  type AbdRecord,
  abdMessages,
  abdRecords,
  formatAbdMessage,
} from './messages.ts';
import { type AbdState, getVersion } from './state.ts';
import { formatTs } from './timestamp.ts';

export const abd: Protocol<AbdState, AbdMessage, AbdRecord, never, AbdGhost> = {
  name: 'abd',
  revision: 1,
  about: 'quorum reads and writes without a leader or lease; data is stored on disk (JACM 1995)',
  machine: abdMachine,
  messages: abdMessages,
  records: abdRecords,
  timing: {
    retransmitUs: {
      us: 100_000,
      about: 'time before a request is resent to replicas that have not responded',
    },
  },
  options: {},
  operations: ['read', 'write'],
  modes: [LINEARIZABLE],
  survives: { data: 'disk', clocks: 'free' },
  converges: false,
  hasLeader: false,
  recallMembers({ config, store }) {
    for (const [, { ts }] of store)
      if (ts.v > 0 && ts.node !== config.self) return { hasPeers: true };
    return {};
  },
  bugs: ABD_BUGS,
  show: formatAbdMessage,
  explainViolation: (invariant) => ABD_EXPLANATIONS[invariant],
  countReusableBytes: (s) => s.store.freeBytes,
  peek(s, key) {
    const { ts, value } = getVersion(s, key);
    return { value, ts: formatTs(ts), state: 'V' };
  },
  abstraction: ABD_ABSTRACTION,
  script: {
    lines: ({ store }) =>
      new Map(
        [...store].map(([key, { ts, value }]) => [key, `${formatTs(ts)} =${formatValue(value)}`]),
      ),
    unseen: '0',
    quietTimers: ['tick'],
    quietMessages: [],
  },
};
