/** Chooses the pauses, crashes and connection resets that accompany handovers. */
import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { nodeSelection } from '../draw.ts';
import type { Injection } from '../fault.ts';
import type { DiskWritesWait, Timing } from '../timing.ts';
import { type FaultKind, getSelector } from '../kinds.ts';
import type { Selection } from '../selection.ts';
import type { HandoverSpec, Sides } from './handover-scripts.ts';

export interface CompanionOptions {
  /** The nodes among which the majority moves. */
  readonly replicas: readonly NodeName[];
  /** Where the system keeps its data, if it declares that. */
  readonly data: 'memory' | 'disk' | undefined;
  /** The kind of fault that crashes all nodes at once, if the run may do that. Only `disk` discards unsynced data. */
  readonly crashAll: 'kill' | 'disk' | undefined;
}

/** One handover. */
interface Turn extends Sides {
  readonly index: number;
  readonly spec: HandoverSpec;
  readonly forNs: number;
}

type Untimed = Omit<Injection, 'id' | 'atNs'> & Partial<Pick<Timing, 'waits' | 'end'>>;

/** A crash matters most if the node returns before the others have noticed. */
const BRIEF_NS = 30e6;
/** Syncs stall for this long before the crash that discards them, so that an early acknowledgement can reach a client. */
const STALL_MS = 250;
const STALLED_CRASH_NS = 350e6;
/** The stall of the sync in which a handover's crash occurs. It lasts several round trips, but less than an election. */
const CRASH_STALL_MS = 120;
/** A kill follows the write by this time, in which the node can sync and respond, but not receive the next request. */
const AFTER_WRITE_NS = 8e6;

export class Companions {
  /** The kinds that accompany the first handovers, one each. Only the first is certain to find the data on every node. */
  readonly firstTurns: readonly FaultKind[];
  readonly kinds: readonly FaultKind[];
  readonly #options: CompanionOptions;
  #crashes = 0;

  constructor(kinds: readonly FaultKind[], options: CompanionOptions) {
    this.kinds = kinds;
    this.#options = options;
    this.firstTurns = (['kill', 'power', 'pause'] as const).filter((kind) => kinds.includes(kind));
  }

  /**
   * Returns the faults that precede the first handover. Without a partition, the followers alone form a quorum, so their
   * unsynced acknowledgements can commit an update that a crash then loses.
   */
  listPreceding(): Untimed[] {
    return this.#options.crashAll === 'disk' ? [this.#crashAll()] : [];
  }

  draw(random: Random, turn: Turn): Untimed[] {
    const faults = [this.#chooseStop(turn)];
    if (turn.index % 5 === 0 && this.kinds.includes('disconnect')) {
      const shape = random.pick(['one', 'links', 'all']);
      const selector = getSelector({ kind: 'disconnect', shape });
      faults.push(
        brief('disconnect', shape, selector?.(random, this.#options.replicas) as Selection),
      );
    }
    return faults.filter((fault) => fault !== undefined);
  }

  #chooseStop(turn: Turn): Untimed | undefined {
    const { index, spec, cutOff, forNs } = turn;
    if (spec.crashesAfter !== undefined) return this.#interrupt(turn, spec.crashesAfter);
    if (spec.crashesShared) return brief('kill', 'one', nodeSelection([turn.shared]));
    if (spec.keepsRunning || spec.updates === 'none') return undefined;
    // Only a handover that waits for several updates has time for a crash.
    const isBusy = spec.updates === 'many';
    const { data, crashAll } = this.#options;
    // Only the connected majority returns from this crash, which interrupts the eviction of the others.
    if (data === 'memory' && crashAll !== undefined && index % 6 === 4) return this.#crashAll();
    const first = this.firstTurns[index];
    if (first === 'kill') return this.#killCutOff(turn);
    const crash =
      first === 'power' || (first === undefined && isBusy) ? this.#chooseCrash(turn) : undefined;
    // A deposed leader that is paused still believes in its leadership when it resumes. One that runs may campaign.
    const pauses = this.kinds.includes('pause') && (first === 'pause' || index % 6 !== 4);
    return (
      crash ??
      (pauses ? { ...nodeSelection(cutOff), kind: 'pause', shape: 'minority', forNs } : undefined)
    );
  }

  /** Returns the crash of a handover. If possible, the node also loses the write that it is about to sync. */
  #interrupt({ nextShared, forNs }: Turn, count: number): Untimed {
    const crash = {
      ...nodeSelection([nextShared]),
      shape: 'one',
      forNs,
      end: { type: 'crash' },
    } as const;
    const writes: DiskWritesWait = { type: 'disk-writes', count };
    if (this.kinds.includes('power'))
      return {
        ...crash,
        kind: 'power',
        params: { trapped: 1 },
        waits: [{ ...writes, stallMs: CRASH_STALL_MS }],
      };
    if (this.#options.crashAll === 'disk') {
      const params = { delayMs: CRASH_STALL_MS };
      return { ...crash, kind: 'disk', shape: 'lose-unsynced', params, waits: [writes] };
    }
    return {
      ...crash,
      kind: 'kill',
      waits: [{ ...writes, count: Math.max(1, count), delayNs: AFTER_WRITE_NS }],
    };
  }

  #chooseCrash(turn: Turn): Untimed | undefined {
    const { replicas, data, crashAll } = this.#options;
    if (this.kinds.includes('power')) return brief('power', 'all', nodeSelection(replicas));
    if (!this.kinds.includes('kill') || data === undefined) return undefined;
    if (data === 'memory') return this.#killCutOff(turn);
    // Only the shared node connects the two majorities, so whatever it forgets is lost.
    const crashes = [brief('kill', 'one', nodeSelection([turn.shared])), this.#killCutOff(turn)];
    if (crashAll === 'kill') crashes.unshift(this.#crashAll());
    if (crashAll === 'disk') crashes.push(this.#crashAll());
    return crashes[this.#crashes++ % crashes.length];
  }

  #killCutOff({ cutOff }: Turn): Untimed {
    const params = this.#options.data === 'disk' ? {} : { survivors: 1 };
    return brief('kill', 'minority', nodeSelection(cutOff, params));
  }

  #crashAll(): Untimed {
    const { replicas, crashAll } = this.#options;
    if (crashAll === 'kill') return brief('kill', 'all', nodeSelection(replicas));
    const selection = nodeSelection(replicas, { delayMs: STALL_MS });
    return { ...selection, kind: 'disk', shape: 'lose-unsynced', forNs: STALLED_CRASH_NS };
  }
}

function brief(kind: FaultKind, shape: string, selection: Selection): Untimed {
  return { ...selection, kind, shape, forNs: BRIEF_NS };
}
