/** ABD: a register that a majority holds, with no leader, no lease and no clock. */
import { LINEARIZABLE } from '../../../base/mode.ts';
import type { Protocol } from '../protocol.ts';
import { showValue } from '../script/operation-words.ts';
import { ABD_ABSTRACTION } from './abstraction.ts';
import { ABD_BUGS } from './bugs.ts';
import type { AbdGhost } from './invariants.ts';
import { abdMachine } from './machine.ts';
import {
  type AbdMessage,
  type AbdRecord,
  abdMessages,
  abdRecords,
  showAbdMessage,
} from './messages.ts';
import { type AbdState, versionOf } from './state.ts';
import { printTs } from './timestamp.ts';

export const abd: Protocol<AbdState, AbdMessage, AbdRecord, never, AbdGhost> = {
  name: 'abd',
  revision: 1,
  about: 'reads and writes by majorities: no leader, no lease; data live on disk (JACM 1995)',
  machine: abdMachine,
  messages: abdMessages,
  records: abdRecords,
  timing: {
    retransmitUs: { us: 100_000, about: 'until those who have not answered are asked again' },
  },
  options: {},
  operations: ['read', 'write'],
  modes: [LINEARIZABLE],
  survives: { data: 'disk', clocks: 'free' },
  converges: false,
  hasLeader: false,
  bugs: ABD_BUGS,
  show: showAbdMessage,
  means: (invariant) =>
    invariant === 'one-value'
      ? 'one and the same write has two different values'
      : 'fewer than a majority hold a value that a client was told of, so that others may miss it',
  peek(s, key) {
    const { ts, value } = versionOf(s, key);
    return { value, ts: printTs(ts), state: 'V' };
  },
  abstraction: ABD_ABSTRACTION,
  script: {
    lines: ({ store }) =>
      new Map(
        [...store].map(([key, { ts, value }]) => [key, `${printTs(ts)} =${showValue(value)}`]),
      ),
    unseen: '0',
    quietTimers: ['tick'],
    quietMessages: [],
  },
};
