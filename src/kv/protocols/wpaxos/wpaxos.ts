/** WPaxos: each key has its own leader, which moves to the zone that uses the key. */
import { LINEARIZABLE } from '../../../base/mode.ts';
import type { ProtocolEvent } from '../machine.ts';
import { printBallot } from '../paxos/ballot.ts';
import type { Protocol } from '../protocol.ts';
import { COMPACTION_SLACK } from './acceptor.ts';
import { WPAXOS_BUGS } from './bugs.ts';
import { type WPaxosGhost, EXPLANATIONS } from './invariants.ts';
import { wpaxosMachine } from './machine.ts';
import {
  type Message,
  type WPaxosRecord,
  MESSAGES,
  RECORDS,
  formatMessage,
  formatSnapshot,
} from './messages.ts';
import { ABSTRACTION, buildWPaxosModel } from './model.ts';
import { HANDOVER_MARGIN } from './owner.ts';
import { LARGEST_MINORITY, buildGrid, formatGrid } from './quorums.ts';
import { formatPosition } from './snapshot.ts';
import { type WPaxosState, getRow } from './state.ts';

export const wpaxos: Protocol<WPaxosState, Message, WPaxosRecord, never, WPaxosGhost> = {
  name: 'wpaxos',
  revision: 2,
  about: 'each key has a leader that commits in nearby zones; data is stored on disk (TPDS 2020)',
  machine: wpaxosMachine,
  messages: MESSAGES,
  records: RECORDS,
  timing: {
    retransmitUs: { us: 100_000, about: 'time before an unacknowledged message is retransmitted' },
    suspectUs: { us: 500_000, about: 'time before a key is stolen from an unresponsive owner' },
    backoffUs: { us: 100_000, about: 'minimum time before a preempted node steals a key again' },
  },
  options: {
    zones: {
      default: 0,
      others: [1, 2, 3],
      isVariant: true,
      about: 'number of zones, which nodes join in turn; by default, each node is a zone',
    },
    fz: {
      default: LARGEST_MINORITY,
      others: [0, 1],
      isVariant: true,
      about: 'number of zone failures to tolerate; by default, the largest minority',
    },
    fn: {
      default: LARGEST_MINORITY,
      others: [0, 1],
      isVariant: true,
      about: 'number of node failures to tolerate in each zone; by default, the largest minority',
    },
    handover: {
      default: HANDOVER_MARGIN,
      others: [1],
      about: 'number of requests by which a zone must lead all others to take over a key',
    },
    compact: {
      default: COMPACTION_SLACK,
      others: [5, 50],
      about: 'number of records beyond two per key after which the log is compacted',
    },
  },
  sharedSettings(config) {
    const grid = formatGrid(buildGrid(config));
    return grid === formatGrid(buildGrid({ ...config, options: {} })) ? undefined : grid;
  },
  operations: ['read', 'write', 'cas', 'add', 'getset', 'append', 'delete'],
  modes: [
    {
      ...LINEARIZABLE,
      name: 'adaptive',
      about: "commands are forwarded to the key's owner until another zone sends most of them",
    },
    { ...LINEARIZABLE, name: 'immediate', about: 'a node steals a key on its first request' },
  ],
  survives: { data: 'disk', clocks: 'free' },
  converges: false,
  hasLeader: false,
  bugs: WPAXOS_BUGS,
  show: formatMessage,
  annotate(event) {
    const text = describeEvent(event);
    return text === undefined ? undefined : { type: 'note', text };
  },
  explainViolation: (invariant) => EXPLANATIONS[invariant],
  countReusableBytes: (s) => s.rows.freeBytes,
  peek(s, key) {
    const { accepted } = getRow(s, key);
    return { value: accepted.value, ts: formatPosition(accepted), state: 'V' };
  },
  abstraction: ABSTRACTION,
  models: { of: (bounds) => buildWPaxosModel(wpaxos, bounds) },
  script: {
    lines: ({ rows }) =>
      new Map(
        [...rows].flatMap(([key, { promised, accepted }]) => [
          [`${key} promised`, printBallot(promised)],
          [key, formatSnapshot(accepted)],
        ]),
      ),
    unseen: 'nothing',
    event: describeEvent,
    quietTimers: ['tick'],
    quietMessages: [],
  },
};

function describeEvent({ type, key, ts }: ProtocolEvent): string | undefined {
  if (type === 'own') return `owns ${key} in ballot ${ts}`;
  return type === 'preempted' ? `loses ${key} to ballot ${ts}` : undefined;
}
