/**
 * Composes a data path and a membership service into a view-based replica. Each input is routed to the part that
 * handles it. Views and leases flow from the membership service to the data path, and hints flow back. Both parts append
 * to one log, so this module writes its checkpoints.
 */
import { Reader, Writer } from '../../base/bytes.ts';
import { DataLog, type DataRecord } from './data-log.ts';
import type { DataPathDefinition, Tagged } from './data-path.ts';
import type { DataPath } from './in-view.ts';
import type { Config, Effects, Input, Machine, MachineBoot } from './machine.ts';
import {
  MEMBERSHIP_TIMER,
  type Membership,
  type MembershipHints,
  type MembershipInvariants,
  type MembershipStatus,
  type View,
  type ViewPort,
} from './membership.ts';
import { recover, resetLog, writeCheckpoint } from './recovery.ts';
import type { MachineStatus } from './status.ts';
import { onTransferMessage, onTransferTimer } from './transfer/dispatch.ts';
import { isTransferMessage } from './transfer/messages.ts';
import { TRANSFER_TIMER } from './transfer/receiver.ts';
import { loadTransfer, saveTransfer } from './transfer/save.ts';
import { createPort, createTransferRules } from './view-port.ts';

/** The state of a replica, which consists of the data path's state `C` and the membership service's state `S`. */
export interface Replica<C, S> {
  readonly core: C;
  readonly membership: S;
  readonly port: ViewPort;
  /** Whether the bug `no-incarnation` (M18) is injected, which makes every incarnation number 1. */
  readonly ignoresIncarnations: boolean;
}

/** `isDurableByDefault` is the default of the option `durable`. */
export function composeReplica<C extends DataPath, M extends Tagged, G, S, MM extends Tagged, R, A>(
  data: DataPathDefinition<C, M, G>,
  membership: Membership<S, MM, R, A>,
  isDurableByDefault: boolean,
): Machine<Replica<C, S>, M | MM, R | DataRecord, A, G> {
  const { storage } = data;
  const rules = createTransferRules(data);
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
    return { core, membership: state, port: createPort(core, data, rules), ignoresIncarnations };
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
    // P-16: the operator has chosen this log, whatever it lacks.
    if (incarnation === config.forcedIncarnation)
      core.log.setStatus({ ...core.log.status, condition: 'intact' });
    data.begin?.(core, original.former?.core);
    const boot = { incarnation, records };
    const state = membership.init(config, boot, nowUs, out, createPort(core, data, rules));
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
      else if (kind === 'message' && isTransferMessage(input.message))
        onTransferMessage(rules, core, input.from, input.message);
      else if (kind === 'message' && data.handles(input.message))
        data.message(core, input.from, input.message);
      else if (kind === 'timer' && input.timer === TRANSFER_TIMER) onTransferTimer(rules, core);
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
      saveTransfer(rules, core, w);
      membership.save(state, w);
      return Uint8Array.from(w.view());
    },

    load(bytes, config) {
      const r = new Reader(bytes);
      const log = new DataLog();
      if (isDurable(config)) log.load(r);
      const core = data.load(r, config, log);
      loadTransfer(rules, core, r);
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

function buildStatus<C extends DataPath>(
  core: C,
  data: Pick<DataPathDefinition<C, never, never>, 'getPosition' | 'serves' | 'status'>,
  nowUs: number,
  { left, ...standing }: MembershipStatus,
): MachineStatus {
  const { self, leaseUntilUs, lost, recovery, transfer } = core;
  const position = recovery ? { view: recovery.view, full: false } : data.getPosition(core);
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
    ...(standing.vote === 'yes' && core.log.status.condition === 'damaged' && { vote: 'lost' }),
    ...(transfer && {
      transfer: { keys: transfer.keys, of: transfer.of, progress: core.counters.chunksReceived },
    }),
    ...dataStatus,
    facts: { ...dataStatus.facts, storage: core.log.isEnabled ? 'disk' : 'memory' },
    counters: { ...dataStatus.counters, ...standing.counters },
  };
}
