/** Collects the effects of a state machine during one explored step, and defers those that wait for the disk. */
import type { NodeId, NodeRef, Result } from '../../base/operation.ts';
import { Disk } from '../protocols/disk.ts';
import type { Effects, ProtocolEvent, TimerId } from '../protocols/machine.ts';
import type { Model } from '../protocols/model/model.ts';
import type { Observation } from './observation.ts';

/** A message or a response, either of which may be deferred until the disk is synced. */
type Effect =
  | { readonly to: NodeId; readonly message: unknown }
  | { readonly id: number; readonly result: Result };

/** The first request id for probes, which are the reads that the explorer itself issues in every state. */
export const FIRST_PROBE = 1000;

/** The state that the explorer keeps for a node in addition to its protocol state. */
export interface NodeContext {
  readonly incarnation: number;
  readonly timers: readonly TimerId[];
  /** The node's simulated disk, which must not be mutated. It is undefined until the node first writes to its log. */
  readonly disk?: Disk<Effect>;
  /** The ids of the pending requests, including the explorer's own reads. */
  readonly open: readonly number[];
}

export class StepEffects implements Effects<unknown, unknown> {
  readonly node: NodeId;
  incarnation: number;
  readonly timers: Set<TimerId>;
  readonly open: Set<number>;
  readonly sent: { readonly from: NodeRef; readonly to: NodeId; readonly message: unknown }[] = [];
  readonly responses = new Map<number, Result>();
  readonly observed: Observation[] = [];
  wantsReincarnation = false;
  /** The node's simulated disk, which is created on the first log write. */
  disk: Disk<Effect> | undefined;
  /** Whether a request was issued or completed in this step. */
  begun = false;

  constructor(node: NodeId, before: NodeContext | undefined) {
    this.node = node;
    this.incarnation = before?.incarnation ?? 0;
    this.timers = new Set(before?.timers);
    this.open = new Set(before?.open);
    this.disk = before?.disk?.copy();
  }

  /** Starts a new incarnation. Volatile state is lost, including all pending requests. */
  begin(model: Model, former?: unknown): unknown {
    // A state machine that reincarnates within a running process has already synced its log.
    if (former !== undefined && this.disk !== undefined) {
      this.disk.syncAll();
      this.release();
    }
    this.disk?.dropUnsynced();
    this.incarnation++;
    this.wantsReincarnation = false;
    this.timers.clear();
    this.open.clear();
    const records = this.disk?.records() ?? [];
    const boot = { incarnation: this.incarnation, records, former };
    return model.protocol.machine.init(model.configs[this.node]!, boot, 0, this);
  }

  /** Opens a request. The further writes of a pipeline get no response of their own, and so stay pending. */
  invoke(id: number, writes = 1): void {
    this.open.add(id);
    if (id >= FIRST_PROBE) return;
    for (let i = 0; i < writes; i++) this.observed.push({ what: 'invoked', id: id + i });
  }

  send(to: NodeId, message: unknown, after?: number): void {
    this.#emit({ to, message }, after);
  }

  reply(id: number, result: Result, after?: number): void {
    this.#emit({ id, result }, after);
  }

  append(record: unknown): number {
    return (this.disk ??= new Disk()).append(record);
  }

  checkpoint(records: readonly unknown[]): number {
    return (this.disk ??= new Disk()).checkpoint(records);
  }

  #emit(effect: Effect, after?: number): void {
    const { disk } = this;
    if (disk === undefined || disk.releaseOrDefer(after ?? disk.lsn, effect)) this.#perform(effect);
  }

  #perform(effect: Effect): void {
    if ('message' in effect) {
      const { to, message } = effect;
      this.sent.push({ from: { id: this.node, inc: this.incarnation }, to, message });
      return;
    }
    const { id, result } = effect;
    this.open.delete(id);
    this.responses.set(id, result);
    this.begun = true;
    if (id < FIRST_PROBE) this.observed.push({ what: 'told', id, result });
  }

  /** Syncs the disk and returns the durable log position. */
  sync(): number {
    this.disk?.syncAll();
    return this.disk?.durableLsn ?? 0;
  }

  /** Performs the effects that were waiting for the disk. */
  release(): void {
    for (const effect of this.disk?.release() ?? []) this.#perform(effect);
  }

  reborn(): void {
    this.wantsReincarnation = true;
  }

  setTimer(timer: TimerId): void {
    this.timers.add(timer);
  }

  cancelTimer(timer: TimerId): void {
    this.timers.delete(timer);
  }

  event(event: ProtocolEvent): void {
    if (event.type === 'issue') this.begun = true;
    this.observed.push({ what: 'event', node: this.node, event });
  }
}
