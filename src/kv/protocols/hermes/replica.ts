/** Adapts the Hermes data path to the generic replica. */
import type { DataPathDefinition } from '../data-path.ts';
import type { Replica } from '../replica.ts';
import { checkSyncedLogs } from '../synced-logs.ts';
import { onRequest } from './admission.ts';
import { hermesCodec } from './codec.ts';
import { emitEvent } from './responses.ts';
import { newCore, onMessage, onTimer } from './core.ts';
import { onGone } from './deadlines.ts';
import { type HermesGhost, hermesGhost, latestView } from './ghost.ts';
import { install, stop } from './install.ts';
import {
  INVARIANT_TRIGGERS,
  describeIfMissing,
  findRequiredTs,
  hermesInvariants,
} from './invariants.ts';
import { type HermesMessage, ReusableMessage } from './messages.ts';
import { loadCore, saveCore } from './save.ts';
import { settle } from './settle.ts';
import { type Core, STATE_NAMES, setValue, isOperational, getOrCreateRecord } from './state.ts';
import { HERMES_STORAGE } from './storage.ts';
import { checkDrained, holdUpdates, isSweepDue } from './sweep.ts';
import type { Ts } from './timestamp.ts';
import { HERMES_TRANSFER } from './transfer.ts';

export type ReplicaState<S> = Replica<Core, S>;

export const HERMES_DATA: DataPathDefinition<Core, HermesMessage, HermesGhost> = {
  create: newCore,
  begin(core, former) {
    if (core.out.quiet !== true) core.out.event({ type: 'boot', detail: core.self });
    if (former !== undefined && core.bugs['keep-entries']) inheritKeys(former, core);
  },
  handles: (message): message is HermesMessage =>
    message instanceof ReusableMessage || hermesCodec.kinds.includes(message.kind),
  request: onRequest,
  message: onMessage,
  timer: onTimer,
  gone: onGone,
  settle,
  getPosition: ({ installed }) => installed,
  install,
  stop,
  serves: isOperational,
  sweeps: {
    isEnabled: ({ options }) => options.sweepBytes > 0,
    isDue: isSweepDue,
    hold: holdUpdates,
    checkDrained,
  },
  storage: HERMES_STORAGE,
  transfer: HERMES_TRANSFER,
  status({ installed, census, keys, present, counters }) {
    const states = STATE_NAMES.map((name, i) => [name, census[i] as number]);
    return {
      role: installed === undefined ? 'none' : installed.full ? 'full' : 'shadow',
      keys: { ...Object.fromEntries(states), all: keys.size, present },
      counters: { ...counters },
    };
  },
  save: saveCore,
  load: loadCore,
  ghost: hermesGhost,
  invariants: {
    ...hermesInvariants,
    I16: checkSyncedLogs<Core, HermesGhost, Ts>({
      create: newCore,
      storage: HERMES_STORAGE,
      findView: latestView,
      listKeys: ({ keys }) => keys.keys(),
      findRequired: findRequiredTs,
      describeIfMissing,
    }),
  },
  concerns: INVARIANT_TRIGGERS,
};

/**
 * Implements the injected bug `keep-entries` (M28): a new incarnation keeps the keys of the previous one, in state
 * Invalid.
 */
function inheritKeys(former: Core, core: Core): void {
  for (const { key, ts, value, rmw, lastWriter } of former.keys.values()) {
    const keyRecord = getOrCreateRecord(core, key);
    setValue(core, keyRecord, value);
    Object.assign(keyRecord, { ts, rmw, lastWriter });
    emitEvent(core, 'recover', keyRecord);
  }
}
