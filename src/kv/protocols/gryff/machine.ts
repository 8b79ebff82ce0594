/**
 * Gryff (Burke, Cheng and Lloyd, NSDI 2020). Reads and writes follow ABD, and read-modify-writes follow EPaxos.
 * Carstamps order the three with respect to each other. The rule numbers (GR-1 …) refer to docs/store/gryff.md.
 */
import { ABD_GHOST, ABD_INVARIANTS, type AbdGhost } from '../abd/invariants.ts';
import { abdMachine } from '../abd/machine.ts';
import { TICK } from '../abd/rounds.ts';
import { takeCheckpoint } from '../abd/store.ts';
import { CORE_GHOST, CORE_INVARIANTS, type CoreGhost } from '../epaxos/core/invariants.ts';
import { COMPACT_AFTER } from '../epaxos/machine.ts';
import { plainGhost } from '../ghosts.ts';
import {
  type GlobalState,
  type Input,
  type Invariant,
  type Machine,
  NO_EFFECTS,
} from '../machine.ts';
import { type GryffMessage, type GryffRecord, isAbdMessage, isAbdRecord } from './messages.ts';
import { DEADLINE_TIMER, type GryffState, core, onDeadline, onDisconnect, onRmw } from './rmws.ts';

export interface GryffGhost {
  readonly abd: AbdGhost;
  readonly core: CoreGhost;
}

export const gryffMachine: Machine<GryffState, GryffMessage, GryffRecord, never, GryffGhost> = {
  init(config, { incarnation, records }, nowUs, out) {
    const boot = { incarnation, records: records.filter(isAbdRecord) };
    const s: GryffState = {
      ...abdMachine.init(config, boot, nowUs, out),
      inGryff: true,
      core: core.create(),
      pending: new Map(),
      out,
    };
    core.restore(
      s,
      records.filter((record) => !isAbdRecord(record)),
    );
    s.out = NO_EFFECTS;
    return s;
  },

  step(s, input, nowUs, out) {
    s.nowUs = nowUs;
    s.out = out;
    const abdInput = stepConsensus(s, input);
    if (abdInput !== undefined) abdMachine.step(s, abdInput, nowUs, out);
    // The explorer's saved states must not retain the step's effects.
    s.out = NO_EFFECTS;
    if (isLogTooLong(s)) {
      out.checkpoint([...takeCheckpoint(s), ...core.checkpoint(s)]);
      s.core.appended = 0;
    }
  },

  save: abdMachine.save,
  load(bytes, config) {
    const s = abdMachine.load(bytes, config) as GryffState;
    return { ...s, core: core.load(s.core) };
  },

  status(s, nowUs) {
    const status = abdMachine.status(s, nowUs);
    const { active, counters } = s.core;
    const { fastCommits: fast, slowCommits: slow, recoveries } = counters;
    const all = s.store.size + [...active.keys()].filter((key) => !s.store.has(key)).length;
    return {
      ...status,
      keys: { V: all - active.size, W: active.size, all, present: s.store.present },
      facts: { 'written back': s.writeBacks, fast, slow, recoveries },
      counters: { ...counters, resends: counters.resends + s.resends, writeBacks: s.writeBacks },
    };
  },

  ghost: plainGhost<GryffGhost>(
    () => ({ abd: ABD_GHOST.init(), core: CORE_GHOST.init() }),
    (ghost, node, event) => {
      ABD_GHOST.on(ghost.abd, node, event);
      CORE_GHOST.on(ghost.core, node, event);
    },
  ),
  invariants: { ...onPart('abd', ABD_INVARIANTS), ...onPart('core', CORE_INVARIANTS) },
};

/** Handles an input that concerns read-modify-writes, and returns it if ABD must handle it too or instead (GR-1). */
function stepConsensus(
  s: GryffState,
  input: Input<GryffMessage, never>,
): Parameters<typeof abdMachine.step>[1] | undefined {
  switch (input.kind) {
    case 'request':
      if (s.lost || input.command.f === 'get' || input.command.f === 'set') return input;
      onRmw(s, input);
      return undefined;
    case 'message':
      if (isAbdMessage(input.message)) return { ...input, message: input.message };
      if (!s.lost) core.receive(s, input.from.id, input.message);
      return undefined;
    case 'timer':
      if (input.timer === TICK) return input;
      if (!core.timer(s, input.timer))
        onDeadline(s, Number(input.timer.slice(DEADLINE_TIMER.length)));
      return undefined;
    case 'gone':
      onDisconnect(s, input.id);
      return input;
    default:
      return input;
  }
}

function isLogTooLong({ config, store, appended, core: consensus }: GryffState): boolean {
  const checkpointSize = store.size + consensus.summaries.size + consensus.active.size;
  const slack = Number(config.options['compact'] ?? COMPACT_AFTER);
  return appended + consensus.appended > 2 * checkpointSize + slack + 1;
}

type PartialWorld<G> = Pick<GlobalState<GryffState, never, G>, 'nodes' | 'changes' | 'ghost'>;

/** Applies the invariants of ABD or of the core to their part of the ghost state. */
function onPart<P extends keyof GryffGhost>(
  part: P,
  invariants: Readonly<Record<string, (world: PartialWorld<GryffGhost[P]>) => string | undefined>>,
): Record<string, Invariant<GryffState, GryffMessage, GryffGhost>> {
  return Object.fromEntries(
    Object.entries(invariants).map(([name, check]) => [
      name,
      ({ nodes, changes, ghost }) => check({ nodes, changes, ghost: ghost[part] }),
    ]),
  );
}
