/** Passes the decisions of the membership service to a data path. An heir reconciles its log before it installs a view. */
import type { DataPathDefinition } from './data-path.ts';
import type { DataPath } from './in-view.ts';
import { type View, type ViewPort, includesRef, isMember } from './membership.ts';
import { beginRecovery } from './transfer/heir.ts';
import { endTransfer, markAllStale, newTransfer, updateTransfer } from './transfer/receiver.ts';
import type { TransferRules } from './transfer/rules.ts';

type Definition<C extends DataPath> = Pick<
  DataPathDefinition<C, never, never>,
  'getPosition' | 'install' | 'stop' | 'sweeps' | 'storage' | 'transfer'
>;

export function createTransferRules<C extends DataPath>(data: Definition<C>): TransferRules {
  const rules: TransferRules = {
    ...data.transfer,
    getPosition: (core: C) => data.getPosition(core),
    install: (core: C, view) => install(core, data, rules, view),
  };
  return rules;
}

export function createPort<C extends DataPath>(
  core: C,
  data: Definition<C>,
  rules: TransferRules,
): ViewPort {
  const { sweeps } = data;
  const { log } = core;
  return {
    ...(log.isEnabled && { log }),
    ...(sweeps?.isEnabled(core) === true && {
      sweeps: {
        isDue: (ageUs) => sweeps.isDue(core, ageUs),
        hold() {
          // D-3: an heir must not report that it has drained, because installing its view would release the updates.
          if (core.recovery === undefined) sweeps.hold(core);
        },
      },
    }),
    view(view) {
      const { self, recovery, config } = core;
      const previous = recovery?.view ?? data.getPosition(core)?.view;
      const isInView = isMember(view, self);
      if (previous === undefined ? !isInView : view.epoch <= previous.epoch) return;
      if (!isInView) return leave(core, data, view);
      if (!isHeir(core, data, view) || config.bugs.has('heirs-trust-logs'))
        return install(core, data, rules, view);
      if (recovery === undefined && view.full.length > 1)
        core.out.event({ type: 'recovering', detail: { view } });
      beginRecovery(rules, core, view);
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

function isHeir<C extends DataPath>(core: C, data: Definition<C>, view: View): boolean {
  const { log, self } = core;
  const isFirstView = data.getPosition(core) === undefined;
  return isFirstView && log.isEnabled && log.offers.length > 0 && includesRef(view.full, self);
}

function install<C extends DataPath>(
  core: C,
  data: Definition<C>,
  rules: TransferRules,
  view: View,
): void {
  const { self, log, config } = core;
  const previous = data.getPosition(core);
  const isFull = includesRef(view.full, self);
  const inherits = isHeir(core, data, view);
  const promoted = previous?.full === false && isFull;
  const wasDamaged = log.status.condition === 'damaged';
  const detail = { self, view, promoted, ...(inherits && { inherits, wasDamaged }) };
  core.out.event({ type: 'install', detail });
  if (previous !== undefined) {
    // A source must compute its digests in an epoch that includes the receiver.
    if (core.transfer === undefined) core.digests = undefined;
  } else if (!isFull) {
    if (config.bugs.has('discard-log')) discardLog(core, data);
    core.transfer = newTransfer();
    // P-9: the data of an earlier incarnation must not be merged with the copy (F7).
    if (!config.bugs.has('keep-entries')) markAllStale(rules, core, core.transfer);
  } else if (!inherits && rules.getTable(core).rowCount > 0) {
    // Only a repeated incarnation number leaves a full member with data that it has not inherited.
    discardLog(core, data);
  }
  if (isFull || core.transfer?.done === true) log.markComplete(view.epoch);
  data.install(core, view);
  updateTransfer(rules, core, view);
}

function discardLog<C extends DataPath>(core: C, data: Definition<C>): void {
  data.storage.discard(core);
  core.log.isObsolete = core.log.isEnabled;
}

/** A removed incarnation can never rejoin, so the node starts a new one, which reads the log again. */
function leave<C extends DataPath>(core: C, data: Definition<C>, view: View): void {
  core.out.event({ type: 'leave', detail: { self: core.self, view } });
  core.recovery = core.digests = undefined;
  endTransfer(core);
  data.stop(core);
  core.out.reborn();
}
