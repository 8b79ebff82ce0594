/** The state machine skeleton that all log-based protocols share: recovery, input dispatch and status. */
import type { NodeRef } from '../../../base/operation.ts';
import { type Input, type Machine, NO_EFFECTS } from '../machine.ts';
import { loadPlain, savePlain } from '../saved-state.ts';
import type { MachineStatus } from '../status.ts';
import {
  type Reconfiguration,
  type MemberCommand,
  DISK_LOST,
  unavailableError,
  servingState,
} from './reconfiguration.ts';
import type {
  ClientMessage,
  Forward,
  ChangeCompleted,
  ReadIndexRequest,
  ReadIndexResponse,
  ChangeRequest,
} from './client-messages.ts';
import {
  type ClientHandler,
  type StepContext,
  SESSION_LEASES,
  TICK,
  dropRequest,
  armLeaseTimer,
  armTick,
} from './clients.ts';
import { type LogGhost, type LogRules, LOG_GHOST, logInvariants } from './invariants.ts';
import { lastIndex, onDurable } from './log.ts';
import { type Members, allMembers, hasLostDisk } from './members.ts';
import type { BootContext, LogState } from './state.ts';
import { Values } from './values.ts';

type Tagged = { readonly kind: string };
type RequestMessage = Forward | ReadIndexRequest | ReadIndexResponse;
type ChangeMessage = ChangeRequest | ChangeCompleted;

/**
 * The protocol-specific hooks.
 * @typeParam S The state.
 * @typeParam M A message.
 * @typeParam R A log record.
 */
export interface LogProtocol<S extends LogState, M, R> extends LogRules<S> {
  newState(boot: BootContext<S>): S;
  /** The record that a node writes at its first boot, so that an empty log at a later boot reveals a lost disk. */
  readonly first: R;
  replayRecord(s: S, record: R): void;
  /** Starts looking for a leader once all records have been replayed. */
  begin(s: S): void;

  readonly clients: ClientHandler<S>;
  readonly changes: Reconfiguration<S>;
  /** Returns the committed configuration, which determines whether the node serves clients. */
  members(s: S): Members;
  /** Returns the current term, ballot or epoch. */
  currentTerm(s: S): number;
  receive(s: S, from: NodeRef, m: Exclude<M, ClientMessage>): void;
  /** Runs when more of the local log has become durable. */
  stored(s: S): void;
  readonly timers: Readonly<Record<string, (s: S) => void>>;
  /** Completes protocol-specific work, such as a pending reconfiguration, at the end of every step. */
  settle(s: S): void;

  status(s: S, members: Members): Pick<MachineStatus, 'role' | 'copying' | 'facts'>;
}

export function logMachine<S extends LogState, M extends Tagged, R>(
  protocol: LogProtocol<S, M, R>,
): Machine<S, M, R, MemberCommand, LogGhost> {
  const { clients, currentTerm } = protocol;
  return {
    init(config, boot, nowUs, out) {
      const isDiskLost = hasLostDisk(config, boot);
      const { incarnation } = boot;
      const s = protocol.newState({
        config,
        incarnation,
        lost: isDiskLost,
        nowUs,
        out,
      } as BootContext<S>);
      for (const record of boot.records) protocol.replayRecord(s, record);
      s.written = lastIndex(s);
      if (boot.records.length === 0 && !isDiskLost) out.append(protocol.first);
      if (!isDiskLost) protocol.begin(s);
      return s;
    },

    step(s, input, nowUs, out) {
      if (s.lost) {
        if (input.kind === 'request' || input.kind === 'admin') out.reply(input.id, DISK_LOST, 0);
        return;
      }
      const context: StepContext = s;
      context.nowUs = nowUs;
      context.out = out;
      const { leader } = s;
      const term = currentTerm(s);
      dispatch(protocol, s, input);
      if (s.leader !== null && (s.leader !== leader || currentTerm(s) !== term)) {
        s.arrivals = [];
        clients.onLeader(s);
      }
      clients.serveReads(s);
      protocol.settle(s);
      armLeaseTimer(s);
      // Clear the reference to the step's effects, so that the explorer's saved states do not retain sent messages.
      context.out = NO_EFFECTS;
    },

    save(s) {
      // A large snapshot follows the order of the rows, so a traced node must continue with the order that `load` creates.
      const { values } = s.store;
      if (values.rowCount > 1) s.store = { ...s.store, values: sortRows(values) };
      return savePlain(s);
    },
    load(bytes, config) {
      const s = loadPlain<S>(bytes, config);
      return { ...s, store: { ...s.store, values: new Values(s.store.values) } };
    },
    status: (s) => buildStatus(protocol, s),
    ghost: LOG_GHOST,
    invariants: logInvariants(protocol),
  };
}

function sortRows(values: Values): Values {
  return new Values([...values].toSorted(([a], [b]) => (a < b ? -1 : 1)));
}

function dispatch<S extends LogState, M extends Tagged, R>(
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
    const error = unavailableError(s, protocol.members(s));
    if (error === undefined) clients.request(s, input);
    else s.out.reply(input.id, error, 0);
  } else if (input.kind === 'gone') {
    dropRequest(s.clients, input.id);
    if (s.pendingChange?.id === input.id) s.pendingChange = null;
  } else if (input.kind === 'admin') {
    armTick(s);
    changes.submit(s, input.id, input.command);
  } else if (input.timer === TICK) {
    clients.tick(s, s.pendingChange !== null);
    changes.ask(s);
  } else if (input.timer === SESSION_LEASES) clients.proposeLeaseTick(s);
  else timers[input.timer]?.(s);
}

function receive<S extends LogState, M extends Tagged, R>(
  protocol: LogProtocol<S, M, R>,
  s: S,
  from: NodeRef,
  m: M,
): void {
  switch (m.kind) {
    case 'FORWARD':
    case 'READ':
    case 'READAT':
      return protocol.clients.receive(s, from.id, m as Tagged as RequestMessage);
    case 'WISH':
    case 'GRANTED':
      return protocol.changes.receive(s, from.id, m as Tagged as ChangeMessage);
    default:
      return protocol.receive(s, from, m as Exclude<M, ClientMessage>);
  }
}

function buildStatus<S extends LogState, M, R>(
  protocol: LogProtocol<S, M, R>,
  s: S,
): MachineStatus {
  const { config, incarnation, leader, store } = s;
  const { self } = config;
  const members = protocol.members(s);
  const { role, facts, ...rest } = protocol.status(s, members);
  const state = servingState(s, members);
  const isCopying =
    state === 'joining' || s.arriving !== null || s.pendingChange?.command.f === 'join';
  return {
    id: self,
    incarnation,
    state,
    role,
    epoch: members.epoch,
    members: allMembers(members).map((id) => ({ id, inc: id === self ? incarnation : 0 })),
    ...rest,
    leader,
    ...(isCopying && { transfer: describeTransfer(s) }),
    keys: { V: store.values.size, all: store.values.size },
    facts: { ...facts, last: lastIndex(s) },
    counters: {},
  };
}

/** A follower catches up from a snapshot and then from the log, so both count as progress. */
function describeTransfer(s: LogState): NonNullable<MachineStatus['transfer']> {
  const decoder = s.arriving?.decoder;
  const keys = (decoder ?? s.store).values.size;
  return { keys, of: decoder?.keyCount ?? keys, progress: (s.receivedChunks ?? 0) + lastIndex(s) };
}
