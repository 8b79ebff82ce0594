/** The state machine skeleton that all log-based protocols share: recovery, input dispatch and status. */
import type { NodeRef } from '../../../base/operation.ts';
import { type Input, type Machine, NO_EFFECTS } from '../machine.ts';
import { loadPlain, savePlain } from '../saved-state.ts';
import type { MachineStatus } from '../status.ts';
import { type ChangesOf, type MemberCommand, refusalOf, standingOf } from './changes.ts';
import type { ClientMessage, Forward, Granted, Read, ReadAt, Wish } from './client-messages.ts';
import { type ClientsOf, type Turn, TICK, leave, watch } from './clients.ts';
import { type LogGhost, type LogRules, LOG_GHOST, logInvariants } from './invariants.ts';
import { lastIndex, onDurable } from './log.ts';
import { type Members, allOf, hasForgotten } from './members.ts';
import type { Life, LogState } from './state.ts';

type Kinded = { readonly kind: string };
type Asked = Forward | Read | ReadAt;
type Wished = Wish | Granted;

/**
 * The protocol-specific hooks.
 * @typeParam S The state.
 * @typeParam M A message.
 * @typeParam R A log record.
 */
export interface LogProtocol<S extends LogState, M, R> extends LogRules<S> {
  newState(life: Life<S>): S;
  /** The first record of a new disk, so that an empty log at a later boot reveals a lost disk. */
  readonly first: R;
  recall(s: S, record: R): void;
  /** Starts looking for a leader once all records have been replayed. */
  begin(s: S): void;

  readonly clients: ClientsOf<S>;
  readonly changes: ChangesOf<S>;
  /** Returns the committed configuration, which determines whether the node serves clients. */
  members(s: S): Members;
  /** Returns the current term, ballot or epoch. */
  termOf(s: S): number;
  receive(s: S, from: NodeRef, m: Exclude<M, ClientMessage>): void;
  /** Runs when more of the local log has become durable. */
  stored(s: S): void;
  readonly timers: Readonly<Record<string, (s: S) => void>>;
  /** Runs at the end of every step. */
  settle(s: S): void;

  status(s: S, members: Members): Pick<MachineStatus, 'role' | 'copying' | 'facts'>;
}

export function logMachine<S extends LogState, M extends Kinded, R>(
  protocol: LogProtocol<S, M, R>,
): Machine<S, M, R, MemberCommand, LogGhost> {
  const { clients, termOf } = protocol;
  return {
    init(config, boot, nowUs, out) {
      const lost = hasForgotten(config, boot);
      const { incarnation } = boot;
      const s = protocol.newState({ config, incarnation, lost, nowUs, out } as Life<S>);
      for (const record of boot.records) protocol.recall(s, record);
      s.written = lastIndex(s);
      if (boot.records.length === 0 && !lost) out.append(protocol.first);
      if (!lost) protocol.begin(s);
      return s;
    },

    step(s, input, nowUs, out) {
      if (s.lost && input.kind !== 'request') return;
      const turn: Turn = s;
      turn.nowUs = nowUs;
      turn.out = out;
      const { leader } = s;
      const term = termOf(s);
      carryOut(protocol, s, input);
      if (s.leader !== null && (s.leader !== leader || termOf(s) !== term)) clients.onLeader(s);
      clients.answerReads(s);
      protocol.settle(s);
      // Drop the effects so that the explorer's saved states do not retain sent messages.
      turn.out = NO_EFFECTS;
    },

    save: savePlain,
    load: loadPlain,
    status: (s) => statusOf(protocol, s),
    ghost: LOG_GHOST,
    invariants: logInvariants(protocol),
  };
}

function carryOut<S extends LogState, M extends Kinded, R>(
  protocol: LogProtocol<S, M, R>,
  s: S,
  input: Input<M, MemberCommand>,
): void {
  const { clients, changes, timers } = protocol;
  if (input.kind === 'message') receive(protocol, s, input.from, input.message);
  else if (input.kind === 'durable') {
    onDurable(s, input.lsn);
    protocol.stored(s);
  } else if (input.kind === 'request') {
    const refusal = refusalOf(s, protocol.members(s));
    if (refusal === undefined) clients.request(s, input);
    else s.out.reply(input.id, refusal, 0);
  } else if (input.kind === 'gone') {
    leave(s.clients, input.id);
    if (s.wish?.id === input.id) s.wish = null;
  } else if (input.kind === 'admin') {
    watch(s);
    changes.wish(s, input.id, input.command);
  } else if (input.timer === TICK) {
    clients.tick(s, s.wish !== null);
    changes.ask(s);
  } else timers[input.timer]?.(s);
}

function receive<S extends LogState, M extends Kinded, R>(
  protocol: LogProtocol<S, M, R>,
  s: S,
  from: NodeRef,
  m: M,
): void {
  switch (m.kind) {
    case 'FORWARD':
    case 'READ':
    case 'READAT':
      return protocol.clients.receive(s, from.id, m as Kinded as Asked);
    case 'WISH':
    case 'GRANTED':
      return protocol.changes.receive(s, from.id, m as Kinded as Wished);
    default:
      return protocol.receive(s, from, m as Exclude<M, ClientMessage>);
  }
}

function statusOf<S extends LogState, M, R>(protocol: LogProtocol<S, M, R>, s: S): MachineStatus {
  const { config, incarnation, leader, store } = s;
  const { self } = config;
  const members = protocol.members(s);
  const { role, facts, ...more } = protocol.status(s, members);
  return {
    id: self,
    incarnation,
    state: standingOf(s, members),
    role,
    epoch: members.epoch,
    members: allOf(members).map((id) => ({ id, inc: id === self ? incarnation : 0 })),
    ...more,
    leader,
    keys: { V: store.values.size, all: store.values.size },
    facts: { ...facts, last: lastIndex(s) },
    counters: {},
  };
}
