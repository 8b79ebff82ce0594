/**
 * Composes a data path and a membership service into a view-based replica. Each input is routed to the part that
 * handles it. Views and leases flow from the membership service to the data path, and hints flow back. Both parts append
 * to one log, so this module writes its checkpoints.
 */
import { Reader, Writer } from '../../base/bytes.ts';
import type { Command, NodeRef } from '../../base/operation.ts';
import { DataLog, type DataRecord } from './data-log.ts';
import type { DataPath, ViewPosition } from './in-view.ts';
import type {
  InvariantTriggers,
  Config,
  Effects,
  Ghost,
  Input,
  Invariant,
  Machine,
  MachineBoot,
  TimerId,
} from './machine.ts';
import {
  MEMBERSHIP_TIMER,
  type Membership,
  type MembershipHints,
  type MembershipInvariants,
  type MembershipStatus,
  type View,
  type ViewPort,
  includesRef,
  isMember,
} from './membership.ts';
import { type DataStorage, recover, resetLog, writeCheckpoint } from './recovery.ts';
import type { MachineStatus } from './status.ts';

type Tagged = { readonly kind: string };

/** The state of a replica, which consists of the data path's state `C` and the membership service's state `S`. */
export interface Replica<C, S> {
  readonly core: C;
  readonly membership: S;
  readonly port: ViewPort;
  /** Whether the bug `no-incarnation` (M18) is injected, which makes every incarnation number 1. */
  readonly ignoresIncarnations: boolean;
}

/**
 * The interface of a data path.
 * @typeParam C Its state.
 * @typeParam M Its messages.
 * @typeParam G Its ghost state.
 */
export interface DataPathDefinition<C extends DataPath, M extends Tagged, G> {
  /** Creates a node that has no keys and is not in a view. */
  create(config: Config, incarnation: number): C;
  /**
   * An optional hook that runs at boot, before the membership service starts. `former` is the previous incarnation's
   * state if the process was not restarted.
   */
  begin?(core: C, former: C | undefined): void;
  handles(message: Tagged): message is M;
  request(
    core: C,
    id: number,
    command: Command,
    deadlineUs: number,
    pipeline?: readonly Command[],
  ): void;
  message(core: C, from: NodeRef, message: M): void;
  timer(core: C, timer: TimerId): void;
  gone(core: C, id: number): void;
  /**
   * Completes deferred work, such as serving unblocked requests. It runs at the end of every step, including membership
   * steps.
   */
  settle(core: C, input?: Input<unknown, unknown>): void;
  getPosition(core: C): ViewPosition;
  /** Installs a newer view that includes this node. */
  install(core: C, view: View): void;
  /** Fails all pending requests and discards all data after this node has been removed. */
  stop(core: C): void;
  /** Reports whether the node may serve requests. */
  serves(core: C, nowUs: number): boolean;
  /** Present if the data path can free its deleted keys by sweeps. See `SweepPort`. */
  readonly sweeps?: {
    isEnabled(core: C): boolean;
    isDue(core: C, ageUs: number): boolean;
    hold(core: C): void;
    /** Returns true after the step in which the node has drained. */
    checkDrained(core: C): boolean;
  };
  readonly storage: DataStorage<C>;
  status(core: C): Pick<MachineStatus, 'role' | 'keys' | 'counters'> & Partial<MachineStatus>;
  save(core: C, w: Writer): void;
  load(r: Reader, config: Config, log: DataLog): C;
  readonly ghost: Ghost<G>;
  readonly invariants: Readonly<Record<string, Invariant<{ readonly core: C }, Tagged, G>>>;
  readonly concerns?: InvariantTriggers;
}

/** `isDurableByDefault` is the default of the option `durable`. */
export function composeReplica<C extends DataPath, M extends Tagged, G, S, MM extends Tagged, R, A>(
  data: DataPathDefinition<C, M, G>,
  membership: Membership<S, MM, R, A>,
  isDurableByDefault: boolean,
): Machine<Replica<C, S>, M | MM, R | DataRecord, A, G> {
  const { storage } = data;
  const isDurable = ({ options }: Config): boolean =>
    Boolean(options['durable'] ?? isDurableByDefault);

  function onDurable({ core, membership: state }: Replica<C, S>, lsn: number): void {
    const { log } = core;
    log.onDurable(lsn);
    storage.onDurable(core);
    if (log.copyLsn > 0 && log.copyLsn <= lsn) {
      log.copyLsn = 0;
      membership.caughtUp(state, core.nowUs, core.out);
    }
    if (log.isCheckpointDue(storage.countBytes(core), core.config))
      writeCheckpoint(storage, core, membership.listRecords(state));
  }

  function endStep(core: C, state: S): void {
    if (core.log.isObsolete) resetLog(storage, core, membership.listRecords(state));
    else core.log.commit(core.out);
  }

  function join(core: C, state: S, config: Config): Replica<C, S> {
    Object.assign(core, { hints: createHints(membership, state, core) });
    const ignoresIncarnations = config.bugs.has('no-incarnation');
    return { core, membership: state, port: createPort(core, data), ignoresIncarnations };
  }

  function init(
    config: Config,
    original: MachineBoot<Replica<C, S>, Iterable<R | DataRecord>>,
    nowUs: number,
    out: Effects<M | MM, R | DataRecord>,
  ): Replica<C, S> {
    const incarnation = config.bugs.has('no-incarnation') ? 1 : original.incarnation;
    const core = data.create(config, incarnation);
    const records = recover<C, R>(storage, core, original.records, isDurable(config));
    enter(core, nowUs, out);
    if (isDurable(config)) core.log.open(incarnation, out);
    data.begin?.(core, original.former?.core);
    const boot = { incarnation, records };
    const state = membership.init(config, boot, nowUs, out, createPort(core, data));
    data.settle(core);
    endStep(core, state);
    return join(core, state, config);
  }

  return {
    init,
    initFromStream: init,

    step(s, original, nowUs, out) {
      const { core } = s;
      const input =
        s.ignoresIncarnations && original.kind === 'message'
          ? { ...original, from: { id: original.from.id, inc: 1 } }
          : original;
      enter(core, nowUs, out);
      const { kind } = input;
      if (kind === 'request')
        data.request(core, input.id, input.command, input.deadlineUs, input.pipeline);
      else if (kind === 'message' && data.handles(input.message))
        data.message(core, input.from, input.message);
      else if (kind === 'timer' && !input.timer.startsWith(MEMBERSHIP_TIMER))
        data.timer(core, input.timer);
      else if (kind === 'gone') data.gone(core, input.id);
      else {
        if (kind === 'durable' && core.log.isEnabled) onDurable(s, input.lsn);
        membership.step(s.membership, input as Input<MM, A>, nowUs, out, s.port);
      }
      data.settle(core, input);
      if (data.sweeps?.checkDrained(core) === true) {
        membership.drained?.(s.membership, nowUs, out, s.port);
        data.settle(core);
      }
      endStep(core, s.membership);
    },

    save({ core, membership: state }) {
      const w = new Writer();
      if (core.log.isEnabled) core.log.save(w);
      data.save(core, w);
      membership.save(state, w);
      return Uint8Array.from(w.view());
    },

    load(bytes, config) {
      const r = new Reader(bytes);
      const log = new DataLog();
      if (isDurable(config)) log.load(r);
      const core = data.load(r, config, log);
      return join(core, membership.load(r, config), config);
    },

    status: ({ core, membership: state }, nowUs) =>
      buildStatus(core, data, nowUs, membership.standing(state, nowUs)),
    ghost: data.ghost,
    ...combineInvariants<Replica<C, S>, G>(data, membership.invariants),
  };
}

type Invariants<S, G> = Pick<Machine<S, Tagged, never, never, G>, 'invariants' | 'concerns'>;

function combineInvariants<R extends { readonly membership: unknown }, G>(
  { invariants, concerns }: Invariants<R, G>,
  { checks, messages }: MembershipInvariants<R['membership']> = { checks: {}, messages: [] },
): Invariants<R, G> {
  const all = { ...invariants };
  for (const [name, check] of Object.entries(checks))
    all[name] = ({ nodes }) => check(nodes.map(({ membership }) => membership));
  if (concerns === undefined) return { invariants: all };
  const names = Object.keys(checks);
  return {
    invariants: all,
    concerns: {
      events: concerns.events,
      messages: Object.fromEntries(messages.map((kind) => [kind, names])),
      keyless: [...concerns.keyless, ...names],
    },
  };
}

/** Sets the time and the effects sink for the current step. The data path and the membership service share the sink. */
function enter(core: DataPath, nowUs: number, out: Effects<never, never>): void {
  core.nowUs = nowUs;
  if (core.out !== out) core.out = out;
}

/** Creates the callbacks through which the data path notifies the membership service within the same step. */
function createHints<S, M, R, A>(
  membership: Membership<S, M, R, A>,
  state: S,
  core: DataPath,
): MembershipHints {
  const out = (): Effects<M, R> => core.out as unknown as Effects<M, R>;
  return {
    behind: (epoch, from) => membership.behind(state, epoch, from, core.nowUs, out()),
    caughtUp() {
      // P-4: a shadow is promoted only when its copy is durable.
      if (!core.config.bugs.has('promote-before-sync'))
        core.log.copyLsn = core.log.commit(core.out);
      if (core.log.copyLsn === 0) membership.caughtUp(state, core.nowUs, out());
    },
  };
}

/** Creates the port through which the membership service notifies the data path. */
function createPort<C extends DataPath>(
  core: C,
  data: Pick<
    DataPathDefinition<C, never, never>,
    'getPosition' | 'install' | 'stop' | 'sweeps' | 'storage'
  >,
): ViewPort {
  const { sweeps } = data;
  const { log } = core;
  return {
    ...(log.isEnabled && { log }),
    ...(sweeps?.isEnabled(core) === true && {
      sweeps: { isDue: (ageUs) => sweeps.isDue(core, ageUs), hold: () => sweeps.hold(core) },
    }),
    view(view) {
      const previousPosition = data.getPosition(core);
      const { self, out } = core;
      const isInView = isMember(view, self);
      if (previousPosition === undefined ? !isInView : view.epoch <= previousPosition.view.epoch)
        return;
      const isFull = includesRef(view.full, self);
      const promoted = previousPosition?.full === false && isFull;
      const inherits = log.isEnabled && isFull && log.offers.length > 0;
      const detail = { self, view, promoted, ...(inherits && { inherits }) };
      out.event({ type: isInView ? 'install' : 'leave', detail });
      // P-9: a copy must not be merged with the data of an earlier incarnation (F7).
      if (log.offers.length > 0 && !inherits) {
        data.storage.discard(core);
        log.isObsolete = true;
      }
      log.offers = [];
      if (isInView) return data.install(core, view);
      data.stop(core);
      log.isObsolete = log.isEnabled;
      // A removed incarnation can never rejoin, so the node starts a new one.
      out.reborn();
    },
    lease(untilUs) {
      core.leaseUntilUs = untilUs;
    },
    lost(lost) {
      core.lost = lost;
      if (lost && !log.isEnabled && log.offers.length > 0) core.out.event({ type: 'log-ignored' });
    },
  };
}

function buildStatus<C extends DataPath>(
  core: C,
  data: Pick<DataPathDefinition<C, never, never>, 'getPosition' | 'serves' | 'status'>,
  nowUs: number,
  { left, ...standing }: MembershipStatus,
): MachineStatus {
  const { self, leaseUntilUs, lost } = core;
  const position = data.getPosition(core);
  const { full, shadow }: Pick<View, 'full' | 'shadow'> = position?.view ?? {
    full: [],
    shadow: [],
  };
  const inactiveState =
    position === undefined ? 'not-member' : position.full ? 'no-lease' : 'joining';
  const { role, ...dataStatus } = data.status(core);
  return {
    id: self.id,
    incarnation: self.inc,
    state: left ? 'left' : lost ? 'lost' : data.serves(core, nowUs) ? 'serving' : inactiveState,
    role,
    epoch: position?.view.epoch ?? 0,
    members: [...full, ...shadow],
    copying: shadow.map(({ id }) => id),
    leaseLeftUs: leaseUntilUs === Infinity ? null : Math.max(0, leaseUntilUs - nowUs),
    ...standing,
    ...dataStatus,
    facts: { ...dataStatus.facts, storage: core.log.isEnabled ? 'disk' : 'memory' },
    counters: { ...dataStatus.counters, ...standing.counters },
  };
}
