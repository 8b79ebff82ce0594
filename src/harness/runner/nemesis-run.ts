/**
 * Carries out a schedule of faults on a system. Every fault is recorded before it is applied, checked for its effect
 * by what the system measured, and undone, also when the run is cut short. A kind of which no fault had an effect
 * (its node was dead just then, say) gets one more turn when all others are over.
 */
import type { NodeName, OpName } from '../../base/operation.ts';
import type { Fault, FaultKind, FaultReport, Link } from '../nemesis/fault.ts';
import { shapeOf } from '../nemesis/kinds.ts';
import type { NemesisEvent } from '../../history/event.ts';
import type { System } from '../target.ts';

/** What became of one planned fault. */
export interface FaultRecord {
  readonly fault: Fault;
  /** Nodes and links as they were resolved when it was injected. */
  readonly nodes: readonly NodeName[];
  readonly links: readonly Link[];
  /** Since the run began; undefined: it was never begun, or never ended. */
  readonly startNs: number | undefined;
  /** When it was told to end. The time from then to `stopNs` is what the system took to come back: a restart, say. */
  readonly endNs: number | undefined;
  readonly stopNs: number | undefined;
  readonly counters: Readonly<Record<string, number>>;
  /** Proof that it had an effect. */
  readonly bitten: boolean;
  readonly error: string | undefined;
}

type Draft = { -readonly [K in keyof FaultRecord]: FaultRecord[K] } & {
  state: 'planned' | 'starting' | 'on' | 'stopping' | 'off';
  /** `operation`: its time has come, and it waits for one. `turn`: it waited in vain, and begins when no other is on. */
  waits: 'operation' | 'turn' | undefined;
  cutShort: boolean;
};

export interface NemesisRunOptions {
  readonly system: Pick<System, 'nowNs' | 'at' | 'inject' | 'undo'>;
  readonly recorder: { nemesis(f: string, value: NemesisEvent['value']): NemesisEvent };
  readonly faults: readonly Fault[];
  /** A kind begins its one more turn. */
  readonly onAgain?: (kind: FaultKind) => void;
  /** A fault began or ended. */
  readonly onChange?: (record: FaultRecord, phase: 'start' | 'stop') => void;
  /** Called once: every fault that was begun is undone. */
  readonly onDone: () => void;
}

/** A process may end this long after its disk was mended, by a write that had failed before. */
const LATE_NS = 2e9;
/** How often hermes tries to undo a fault, and the time between tries. */
const UNDO_TRIES = 5;
const UNDO_AGAIN_NS = 500e6;
/** Time before a second turn, so that nodes that were struck can come back. */
const AGAIN_NS = 3e9;

function draftOf(fault: Fault): Draft {
  return {
    fault,
    nodes: fault.nodes === 'leader' ? [] : fault.nodes,
    links: fault.links,
    startNs: undefined,
    endNs: undefined,
    stopNs: undefined,
    counters: {},
    bitten: false,
    error: undefined,
    state: 'planned',
    waits: undefined,
    cutShort: false,
  };
}

export class NemesisRun {
  readonly #o: NemesisRunOptions;
  readonly #drafts: Draft[];
  #startNs = 0;
  #stopped = false;
  #done = false;
  /** Every kind had its second turn, if it needed one. */
  #tried = false;
  readonly #cancels: (() => void)[] = [];

  constructor(options: NemesisRunOptions) {
    this.#o = options;
    this.#drafts = options.faults.map(draftOf);
  }

  get records(): readonly FaultRecord[] {
    return this.#drafts;
  }

  /**
   * Returns whether an injected disk error may have made the node exit. A kill explains nothing: the exit of the
   * incarnation that hermes kills is never reported, so a reported one is that of its successor.
   */
  explains(node: NodeName): boolean {
    const lately = this.#now() - LATE_NS;
    return this.#drafts.some(
      ({ fault, nodes, state, stopNs }) =>
        shapeOf(fault)?.ends === true &&
        nodes.includes(node) &&
        state !== 'planned' &&
        (state !== 'off' || (stopNs ?? 0) > lately),
    );
  }

  /** Begins. The system's present time is the run's time 0. */
  start(): void {
    this.#startNs = this.#o.system.nowNs();
    for (const draft of this.#drafts) this.#at(draft.fault.atNs, () => this.#await(draft));
    this.#checkDone();
  }

  /** A client's operation succeeded: faults that waited for one strike. */
  after(f: OpName): void {
    if (this.#stopped) return;
    for (const draft of this.#drafts)
      if (draft.waits !== undefined && draft.fault.after === f) this.#beginAlone(draft);
  }

  /** Begins no further fault and undoes those that are on. Idempotent. */
  stop(): void {
    this.#stopped = true;
    for (const cancel of this.#cancels.splice(0)) cancel();
    for (const draft of this.#drafts) {
      draft.cutShort = true;
      if (draft.state === 'on') this.#end(draft);
    }
    this.#checkDone();
  }

  /** For a system that is gone: from now on nothing is begun, undone or reported. */
  abandon(): void {
    this.#stopped = true;
    this.#done = true;
    for (const cancel of this.#cancels.splice(0)) cancel();
  }

  /** A fault that waits for an operation strikes all the same when its time is over. */
  #await(draft: Draft): void {
    const { after, atNs, forNs } = draft.fault;
    if (after === undefined) return this.#begin(draft);
    draft.waits = 'operation';
    this.#at(atNs + forNs, () => {
      if (draft.waits === undefined) return;
      draft.waits = 'turn';
      this.#beginAlone(draft);
    });
  }

  /** Its time is not that of the schedule, which has no two faults at once that would take all data. */
  #beginAlone(draft: Draft): void {
    if (this.#drafts.every(({ state }) => state === 'planned' || state === 'off'))
      this.#begin(draft);
  }

  #begin(draft: Draft): void {
    if (draft.state !== 'planned') return;
    draft.waits = undefined;
    draft.state = 'starting';
    const startNs = this.#now();
    draft.startNs = startNs;
    this.#record('start', draft);
    this.#o.system.inject(draft.fault, (report) => {
      draft.state = 'on';
      this.#take(draft, report);
      this.#o.onChange?.(draft, 'start');
      if (draft.cutShort) this.#end(draft);
      else
        this.#at((draft.fault.after ? startNs : draft.fault.atNs) + draft.fault.forNs, () =>
          this.#end(draft),
        );
    });
  }

  #end(draft: Draft): void {
    if (draft.state !== 'on') return;
    draft.state = 'stopping';
    draft.endNs = this.#now();
    this.#undo(draft, UNDO_TRIES);
  }

  /** Undoes the fault. If that fails, it tries again, so that the fault does not stay for the rest of the run. */
  #undo(draft: Draft, tries: number): void {
    const { system } = this.#o;
    system.undo(draft.fault.id, (report) => {
      if (report.left === true && tries > 1) {
        system.at(system.nowNs() + UNDO_AGAIN_NS, () => this.#undo(draft, tries - 1));
        return;
      }
      draft.state = 'off';
      draft.stopNs = this.#now();
      this.#take(draft, report);
      this.#record('stop', draft);
      this.#o.onChange?.(draft, 'stop');
      const next = this.#drafts.find(({ waits }) => waits === 'turn');
      if (next !== undefined && !this.#stopped) this.#beginAlone(next);
      this.#checkDone();
    });
  }

  #take(draft: Draft, report: FaultReport): void {
    draft.nodes = report.nodes.length > 0 ? report.nodes : draft.nodes;
    draft.links = report.links.length > 0 ? report.links : draft.links;
    draft.counters = { ...draft.counters, ...report.counters };
    draft.bitten ||= report.bitten;
    draft.error ??= report.error;
  }

  #record(phase: 'start' | 'stop', draft: Draft): void {
    const { id, kind, shape, params } = draft.fault;
    const { nodes, links, counters, bitten, error } = draft;
    const measured =
      phase === 'stop'
        ? { endedNs: draft.endNs, counters, bitten, ...(error !== undefined && { error }) }
        : {};
    this.#o.recorder.nemesis(`${phase} ${kind}`, { id, shape, nodes, links, params, ...measured });
  }

  #now(): number {
    return this.#o.system.nowNs() - this.#startNs;
  }

  #at(sinceStartNs: number, fn: () => void): void {
    if (this.#stopped) return;
    this.#cancels.push(this.#o.system.at(this.#startNs + sinceStartNs, fn));
  }

  #checkDone(): void {
    const over = this.#drafts.every(
      ({ state }) => state === 'off' || (this.#stopped && state === 'planned'),
    );
    if (!over || this.#done) return;
    if (!this.#stopped && !this.#tried && this.#again()) return;
    this.#done = true;
    this.#o.onDone();
  }

  /** Plans one more turn for each kind that never had an effect, one after the other. False: there is none. */
  #again(): boolean {
    this.#tried = true;
    const toothless = [...new Set(this.#drafts.map(({ fault }) => fault.kind))].filter(
      (kind) => !this.#drafts.some(({ fault, bitten }) => fault.kind === kind && bitten),
    );
    let atNs = this.#now() + AGAIN_NS;
    let id = Math.max(0, ...this.#drafts.map(({ fault }) => fault.id));
    const drafts = toothless.map((kind) => {
      const own = this.#drafts.flatMap(({ fault }) => (fault.kind === kind ? [fault] : []));
      // A disk fault shows only when its node writes. `atOnce` makes it write: without other faults that may take long.
      const fault = own.find(({ params }) => 'atOnce' in params) ?? (own[0] as Fault);
      const params = 'atOnce' in fault.params ? { ...fault.params, atOnce: 1 } : fault.params;
      const again = draftOf({ ...fault, params, id: ++id, atNs });
      atNs += fault.forNs + AGAIN_NS;
      return again;
    });
    this.#drafts.push(...drafts);
    for (const draft of drafts)
      this.#at(draft.fault.atNs, () => {
        this.#o.onAgain?.(draft.fault.kind);
        this.#begin(draft);
      });
    return drafts.length > 0;
  }
}
