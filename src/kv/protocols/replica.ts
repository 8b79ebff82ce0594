/**
 * Composes a data path and a membership service into a view-based replica. Each input is routed to the part that
 * handles it. Views and leases flow from the membership service to the data path, and hints flow back.
 */
import { Reader, Writer } from '../../base/bytes.ts';
import type { Command, NodeRef } from '../../base/operation.ts';
import type { DataPath, ViewPosition } from './in-view.ts';
import type {
  InvariantTriggers,
  Config,
  Effects,
  Ghost,
  Input,
  Invariant,
  Machine,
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
  status(core: C): Pick<MachineStatus, 'role' | 'keys' | 'counters'> & Partial<MachineStatus>;
  save(core: C, w: Writer): void;
  load(r: Reader, config: Config): C;
  readonly ghost: Ghost<G>;
  readonly invariants: Readonly<Record<string, Invariant<{ readonly core: C }, Tagged, G>>>;
  readonly concerns?: InvariantTriggers;
}

export function composeReplica<C extends DataPath, M extends Tagged, G, S, MM extends Tagged, R, A>(
  data: DataPathDefinition<C, M, G>,
  membership: Membership<S, MM, R, A>,
): Machine<Replica<C, S>, M | MM, R, A, G> {
  function join(core: C, state: S, config: Config): Replica<C, S> {
    Object.assign(core, { hints: createHints(membership, state, core) });
    const ignoresIncarnations = config.bugs.has('no-incarnation');
    return { core, membership: state, port: createPort(core, data), ignoresIncarnations };
  }

  return {
    init(config, original, nowUs, out) {
      const boot = config.bugs.has('no-incarnation') ? { ...original, incarnation: 1 } : original;
      const core = data.create(config, boot.incarnation);
      enter(core, nowUs, out);
      data.begin?.(core, original.former?.core);
      const state = membership.init(config, boot, nowUs, out, createPort(core, data));
      data.settle(core);
      return join(core, state, config);
    },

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
      else membership.step(s.membership, input as Input<MM, A>, nowUs, out, s.port);
      data.settle(core, input);
      if (data.sweeps?.checkDrained(core) !== true) return;
      membership.drained?.(s.membership, nowUs, out, s.port);
      data.settle(core);
    },

    save({ core, membership: state }) {
      const w = new Writer();
      data.save(core, w);
      membership.save(state, w);
      return Uint8Array.from(w.view());
    },

    load(bytes, config) {
      const r = new Reader(bytes);
      const core = data.load(r, config);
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
    caughtUp: () => membership.caughtUp(state, core.nowUs, out()),
  };
}

/** Creates the port through which the membership service notifies the data path. */
function createPort<C extends DataPath>(
  core: C,
  data: Pick<DataPathDefinition<C, never, never>, 'getPosition' | 'install' | 'stop' | 'sweeps'>,
): ViewPort {
  const { sweeps } = data;
  return {
    ...(sweeps?.isEnabled(core) === true && {
      sweeps: { isDue: (ageUs) => sweeps.isDue(core, ageUs), hold: () => sweeps.hold(core) },
    }),
    view(view) {
      const previousPosition = data.getPosition(core);
      const { self, out } = core;
      const isInView = isMember(view, self);
      if (previousPosition === undefined ? !isInView : view.epoch <= previousPosition.view.epoch)
        return;
      const promoted = previousPosition?.full === false && includesRef(view.full, self);
      out.event({ type: isInView ? 'install' : 'leave', detail: { self, view, promoted } });
      if (isInView) return data.install(core, view);
      data.stop(core);
      // A removed incarnation can never rejoin, so the node starts a new one.
      out.reborn();
    },
    lease(untilUs) {
      core.leaseUntilUs = untilUs;
    },
    lost(lost) {
      core.lost = lost;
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
    counters: { ...dataStatus.counters, ...standing.counters },
  };
}
