/**
 * Executes a fault schedule. Each fault is recorded before it is injected, checked for its measured effect, and healed,
 * even if the run is interrupted. A kind of fault that never took effect (because its node happened to be down, for
 * example) is retried once after all the others.
 */
import type { NodeName, OpName } from '../../base/operation.ts';
import type { Fault, FaultKind, FaultReport, Link } from '../nemesis/fault.ts';
import { shapeOf } from '../nemesis/kinds.ts';
import type { NemesisEvent } from '../../history/event.ts';
import type { System } from '../target.ts';

/** The outcome of one planned fault. */
export interface FaultRecord {
  readonly fault: Fault;
  /** The nodes and links, as resolved at injection. */
  readonly nodes: readonly NodeName[];
  readonly links: readonly Link[];
  /** Times are relative to the start of the run, and undefined for a stage that was not reached. */
  readonly startNs: number | undefined;
  /** The time at which healing started. The interval until `stopNs` is what healing took, such as a restart. */
  readonly endNs: number | undefined;
  readonly stopNs: number | undefined;
  readonly counters: Readonly<Record<string, number>>;
  /** Whether the fault demonstrably took effect. */
  readonly bitten: boolean;
  readonly error: string | undefined;
}

type Draft = { -readonly [K in keyof FaultRecord]: FaultRecord[K] } & {
  state: 'planned' | 'starting' | 'on' | 'stopping' | 'off';
  /**
   * `operation` means that the fault is due and waits for its trigger. `turn` means that the trigger never came, so it
   * starts once no other fault is active.
   */
  waits: 'operation' | 'turn' | undefined;
  cutShort: boolean;
};

export interface NemesisRunOptions {
  readonly system: Pick<System, 'nowNs' | 'at' | 'inject' | 'undo'>;
  readonly recorder: { nemesis(f: string, value: NemesisEvent['value']): NemesisEvent };
  readonly faults: readonly Fault[];
  /** Called when an ineffective kind of fault is retried. */
  readonly onAgain?: (kind: FaultKind) => void;
  /** Called when a fault starts or ends. */
  readonly onChange?: (record: FaultRecord, phase: 'start' | 'stop') => void;
  /** Called once, when every injected fault has been healed. */
  readonly onDone: () => void;
}

/** A process may exit this long after its disk was healed, because of an earlier failed write. */
const LATE_NS = 2e9;
/** The number of attempts to heal a fault. */
const UNDO_TRIES = 5;
const UNDO_AGAIN_NS = 500e6;
/** The delay before a retry, which lets affected nodes recover. */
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
  /** Whether the ineffective kinds have already been retried. */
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

  /** Starts the schedule, taking the system's current time as time 0. */
  start(): void {
    this.#startNs = this.#o.system.nowNs();
    for (const draft of this.#drafts) this.#at(draft.fault.atNs, () => this.#await(draft));
    this.#checkDone();
  }

  /** Reports a successful operation, which triggers the faults that wait for it. */
  after(f: OpName): void {
    if (this.#stopped) return;
    for (const draft of this.#drafts)
      if (draft.waits !== undefined && draft.fault.after === f) this.#beginAlone(draft);
  }

  /** Stops injecting faults and heals the active ones. It is idempotent. */
  stop(): void {
    this.#stopped = true;
    for (const cancel of this.#cancels.splice(0)) cancel();
    for (const draft of this.#drafts) {
      draft.cutShort = true;
      if (draft.state === 'on') this.#end(draft);
    }
    this.#checkDone();
  }

  /** Stops injecting, healing and reporting, because the system no longer exists. */
  abandon(): void {
    this.#stopped = true;
    this.#done = true;
    for (const cancel of this.#cancels.splice(0)) cancel();
  }

  /** A triggered fault is injected anyway if its operation does not occur within its duration. */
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

  /**
   * A triggered fault starts off schedule, so it must not overlap another. The schedule avoids overlaps that would
   * destroy all data.
   */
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

  /** Heals the fault and retries on failure, so that it does not stay active for the rest of the run. */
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

  /** Schedules one retry for each kind that never took effect, and returns whether there is any. */
  #again(): boolean {
    this.#tried = true;
    const toothless = [...new Set(this.#drafts.map(({ fault }) => fault.kind))].filter(
      (kind) => !this.#drafts.some(({ fault, bitten }) => fault.kind === kind && bitten),
    );
    let atNs = this.#now() + AGAIN_NS;
    let id = Math.max(0, ...this.#drafts.map(({ fault }) => fault.id));
    const drafts = toothless.map((kind) => {
      const own = this.#drafts.flatMap(({ fault }) => (fault.kind === kind ? [fault] : []));
      // A disk fault takes effect only when its node writes, which may take long without other faults. `atOnce` forces
      // a write.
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
