/** Collects the effects of a machine in one step of an exploration, and keeps those that wait for the disk. */
import type { NodeId, NodeRef, Result } from '../../base/operation.ts';
import { Disk } from '../protocols/disk.ts';
import type { Effects, ProtocolEvent, TimerId } from '../protocols/machine.ts';
import type { Model } from '../protocols/model/model.ts';
import type { Happening } from './happening.ts';

/** A message or an answer, which may have to wait for the disk. */
type Effect =
  | { readonly to: NodeId; readonly message: unknown }
  | { readonly id: number; readonly result: Result };

/** Requests from this number on are probes. */
export const FIRST_PROBE = 1000;

/** The state of a node beside that of its machine. */
export interface Kept {
  readonly incarnation: number;
  readonly timers: readonly TimerId[];
  /** Its log; never changed. Absent: nothing was written yet. */
  readonly disk?: Disk<Effect>;
  /** Requests of clients and probes that are not answered yet. */
  readonly open: readonly number[];
}

export class StepEffects implements Effects<unknown, unknown> {
  readonly node: NodeId;
  incarnation: number;
  readonly timers: Set<TimerId>;
  readonly open: Set<number>;
  readonly sent: { readonly from: NodeRef; readonly to: NodeId; readonly message: unknown }[] = [];
  readonly answers = new Map<number, Result>();
  readonly happened: Happening[] = [];
  wantsRebirth = false;
  /** Created when the machine first writes something. */
  disk: Disk<Effect> | undefined;
  /** True: a request was begun or answered. */
  begun = false;

  constructor(node: NodeId, before: Kept | undefined) {
    this.node = node;
    this.incarnation = before?.incarnation ?? 0;
    this.timers = new Set(before?.timers);
    this.open = new Set(before?.open);
    this.disk = before?.disk?.copy();
  }

  /** Begins a new life: memory is lost, and with it all open requests. */
  begin(model: Model, former?: unknown): unknown {
    // A machine that is reborn in a living process has written everything to disk before.
    if (former !== undefined && this.disk !== undefined) {
      this.disk.syncAll();
      this.release();
    }
    this.disk?.lose();
    this.incarnation++;
    this.wantsRebirth = false;
    this.timers.clear();
    this.open.clear();
    const records = this.disk?.records() ?? [];
    const boot = { incarnation: this.incarnation, records, former };
    return model.protocol.machine.init(model.configs[this.node]!, boot, 0, this);
  }

  ask(id: number): void {
    this.open.add(id);
    if (id < FIRST_PROBE) this.happened.push({ what: 'invoked', id });
  }

  send(to: NodeId, message: unknown, after?: number): void {
    this.#leave({ to, message }, after);
  }

  reply(id: number, result: Result, after?: number): void {
    this.#leave({ id, result }, after);
  }

  append(record: unknown): number {
    return (this.disk ??= new Disk()).append(record);
  }

  checkpoint(records: readonly unknown[]): number {
    return (this.disk ??= new Disk()).checkpoint(records);
  }

  #leave(effect: Effect, after?: number): void {
    const { disk } = this;
    if (disk === undefined || disk.passes(after ?? disk.lsn, effect)) this.#carryOut(effect);
  }

  #carryOut(effect: Effect): void {
    if ('message' in effect) {
      const { to, message } = effect;
      this.sent.push({ from: { id: this.node, inc: this.incarnation }, to, message });
      return;
    }
    const { id, result } = effect;
    this.open.delete(id);
    this.answers.set(id, result);
    this.begun = true;
    if (id < FIRST_PROBE) this.happened.push({ what: 'told', id, result });
  }

  /** Syncs the disk; returns the position up to which it is written. */
  written(): number {
    this.disk?.syncAll();
    return this.disk?.durableLsn ?? 0;
  }

  /** Sends what waited for the disk. */
  release(): void {
    for (const effect of this.disk?.release() ?? []) this.#carryOut(effect);
  }

  reborn(): void {
    this.wantsRebirth = true;
  }

  setTimer(timer: TimerId): void {
    this.timers.add(timer);
  }

  cancelTimer(timer: TimerId): void {
    this.timers.delete(timer);
  }

  event(event: ProtocolEvent): void {
    if (event.type === 'issue') this.begun = true;
    this.happened.push({ what: 'event', node: this.node, event });
  }
}
