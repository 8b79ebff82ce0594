/** EPaxos: any replica commits a command, in one round trip unless a concurrent command conflicts with it. */
import { LINEARIZABLE } from '../../../base/mode.ts';
import { canonicalText } from '../../codec/canonical.ts';
import type { ProtocolEvent } from '../machine.ts';
import { messageCodec, recordCodec } from '../message-codec.ts';
import { printBallot } from '../multi-paxos/ballot.ts';
import type { Protocol } from '../protocol.ts';
import { formatValue } from '../script/operation-syntax.ts';
import { EPAXOS_BUGS } from './bugs.ts';
import {
  coreIdentity,
  coreMessageIdentity,
  coreModel,
  isObsoleteCoreMessage,
} from './core/abstraction.ts';
import { CORE_OPTIONS, CORE_TIMING } from './core/core.ts';
import { RESEND_TIMER } from './core/dispatch.ts';
import { formatId } from './core/instance.ts';
import { CORE_EXPLANATIONS, type CommitDetail, type CoreGhost } from './core/invariants.ts';
import { formatCoreMessage, formatDecision } from './core/messages.ts';
import type { Instance } from './core/state.ts';
import { COMPACT_AFTER, epaxosMachine } from './machine.ts';
import {
  DEADLINE_TIMER,
  type EpaxosMessage,
  type EpaxosRecord,
  type EpaxosState,
  core,
} from './store.ts';

const EXPLANATIONS: Readonly<Record<string, string>> = {
  ...CORE_EXPLANATIONS,
  'same-order': 'two replicas executed the updates of a key in different orders',
};

export const epaxos: Protocol<EpaxosState, EpaxosMessage, EpaxosRecord, never, CoreGhost> = {
  name: 'epaxos',
  revision: 1,
  about: 'any replica commits a command with its dependencies on a quorum of disks (SOSP 2013)',
  machine: epaxosMachine,
  messages: messageCodec<EpaxosMessage>(core.messages),
  records: recordCodec<EpaxosRecord>({ born: {}, ...core.records }),
  timing: CORE_TIMING,
  options: {
    ...CORE_OPTIONS,
    compact: {
      default: COMPACT_AFTER,
      others: [5, 100],
      about: 'log records, beyond two per key, after which the log is replaced by a checkpoint',
    },
  },
  operations: ['read', 'write', 'cas', 'add', 'getset', 'append', 'delete'],
  modes: [LINEARIZABLE],
  survives: { data: 'disk', clocks: 'free' },
  converges: false,
  hasLeader: false,
  bugs: EPAXOS_BUGS,
  published: ['single-ballot'],
  show: formatCoreMessage,
  explainViolation: (invariant) => EXPLANATIONS[invariant],
  countReusableBytes: (s) => s.core.summaries.freeBytes,
  peek: (s, key) => ({
    value: core.getState(s, key),
    ts: String(s.core.summaries.get(key)?.version ?? 0),
    state: s.core.active.has(key) ? 'W' : 'V',
  }),
  abstraction: {
    isObsolete: (m, s) => s.lost || isObsoleteCoreMessage(m, s),
    nodeIdentity: (s) => canonicalText([coreIdentity(s.core), s.requests, s.lost]),
    messageIdentity: coreMessageIdentity,
  },
  models: { of: (bounds) => coreModel(epaxos, bounds) },
  script: {
    lines: describeNode,
    event: describeEvent,
    noted: () => true,
    quietTimers: [RESEND_TIMER, DEADLINE_TIMER],
    quietMessages: [],
  },
};

function describeNode({ core: { summaries, active } }: EpaxosState): Map<string, string> {
  const lines = new Map<string, string>();
  for (const { key, instances } of active.values())
    for (const instance of instances)
      lines.set(`${key} ${formatId(instance.id)}`, describeInstance(instance));
  for (const [key, { state }] of summaries) lines.set(key, formatValue(state));
  return lines;
}

function describeInstance({ phase, ballot, acceptedBallot }: Instance): string {
  if (phase === 'committed') return phase;
  const vote = phase === 'accepted' ? `accepted in ${printBallot(acceptedBallot)}` : phase;
  return ballot === acceptedBallot ? vote : `${vote}, joined ${printBallot(ballot)}`;
}

function describeEvent({ type, key, detail }: ProtocolEvent): string | undefined {
  if (type === 'snapshot') return `installs a snapshot of ${key}`;
  if (type !== 'commit') return undefined;
  const { id, value } = detail as CommitDetail;
  return `commits ${formatId(id)}: ${formatDecision(value)}`;
}
