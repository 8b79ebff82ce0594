import { renameSync, writeFileSync } from 'node:fs';
import { type FaultEngine, refusal } from '../../nemesis/engine.ts';
import { FAULT_KINDS, type Fault, type FaultReport } from '../../nemesis/fault.ts';
import { promiseOf } from '../../nemesis/work.ts';

/** The attempts to heal a fault whose run has disconnected, and the delay between them. */
const UNDO_TRIES = 5;
const UNDO_AGAIN_MS = 500;
/** Manual faults get ids from this number upward, above those of any schedule. */
const FIRST_BY_HAND = 1_000_001;

/** Tracks a cluster's active faults. Scheduled faults are healed when the run that injected them disconnects. */
export class StandingFaults {
  readonly #engine: FaultEngine;
  readonly #file: string;
  readonly #stopping: AbortSignal;
  readonly #on = new Map<number, { fault: Fault; run: object | undefined }>();
  #byHand = FIRST_BY_HAND;

  /** @param file The file in which the list is persisted, so that it survives a crash of the supervisor. */
  constructor(engine: FaultEngine, file: string, stopping: AbortSignal) {
    this.#engine = engine;
    this.#file = file;
    this.#stopping = stopping;
  }

  get list(): readonly Fault[] {
    return [...this.#on.values()].map(({ fault }) => fault);
  }

  /** Injects a fault received on the control socket. An id of 0 marks a manual fault, which outlives `run`. */
  async inject(asked: unknown, run: object): Promise<FaultReport> {
    const given = asFault(asked);
    const byHand = given.id === 0;
    const fault = byHand ? { ...given, id: this.#byHand++ } : given;
    // This also applies while the other fault is being healed, since its completion would remove this one from the
    // list.
    if (this.#on.has(fault.id)) return refusal(fault, `fault ${fault.id} is already active`);
    this.#on.set(fault.id, { fault, run: byHand ? undefined : run });
    this.#write();
    const report = await promiseOf(this.#engine.inject(fault));
    if (report.error !== undefined) this.#forget(fault.id);
    return report;
  }

  async undo(id: number): Promise<FaultReport> {
    const report = await promiseOf(this.#engine.undo(id));
    // A fault that could not be healed stays listed, so that `heal` can retry it.
    if (report.left !== true) this.#forget(id);
    return report;
  }

  /** Heals the faults of a run that has finished or crashed. */
  async runGone(run: object): Promise<void> {
    const left = [...this.#on].filter(([, on]) => on.run === run);
    await Promise.all(left.map(([id]) => this.#undoForSure(id)));
  }

  async #undoForSure(id: number): Promise<void> {
    for (let tries = 0; tries < UNDO_TRIES && !this.#stopping.aborted; tries++) {
      const report = await this.undo(id);
      if (report.left !== true) return;
      process.stderr.write(`fault ${id}: ${report.error}\n`);
      await new Promise((resolve) => setTimeout(resolve, UNDO_AGAIN_MS));
    }
  }

  #forget(id: number): void {
    this.#on.delete(id);
    this.#write();
  }

  #write(): void {
    if (this.#stopping.aborted) return;
    writeFileSync(`${this.#file}.new`, `${JSON.stringify(this.list)}\n`);
    renameSync(`${this.#file}.new`, this.#file);
  }
}

/** Validates a fault received over RPC. Throws if it is malformed. */
function asFault(given: unknown): Fault {
  const fault = given as Partial<Fault> | null | undefined;
  const fits =
    typeof fault === 'object' &&
    fault !== null &&
    Number.isSafeInteger(fault.id) &&
    FAULT_KINDS.some((kind) => kind === fault.kind) &&
    Array.isArray(fault.nodes) &&
    Array.isArray(fault.links) &&
    fault.links.every((link: unknown) => Array.isArray(link) && link.length === 2);
  if (!fits) throw new Error('malformed fault');
  return { ...(fault as Fault), params: fault.params ?? {} };
}
