import { renameSync, writeFileSync } from 'node:fs';
import { type FaultEngine, refusal } from '../../nemesis/engine.ts';
import { FAULT_KINDS, type Fault, type FaultReport } from '../../nemesis/fault.ts';
import { promiseOf } from '../../nemesis/work.ts';

/** How often to try to undo a fault whose run is gone, and the pause between two tries, in ms. */
const UNDO_TRIES = 5;
const UNDO_AGAIN_MS = 500;
/** Faults that people begin by hand have ids from here on, higher than those of any schedule. */
const FIRST_BY_HAND = 1_000_001;

/** The faults that are on in a cluster. Those of a schedule end with the run that asked for them. */
export class StandingFaults {
  readonly #engine: FaultEngine;
  readonly #file: string;
  readonly #stopping: AbortSignal;
  readonly #on = new Map<number, { fault: Fault; run: object | undefined }>();
  #byHand = FIRST_BY_HAND;

  /** `file`: where the list is kept, so that it can be read even if the holder dies. */
  constructor(engine: FaultEngine, file: string, stopping: AbortSignal) {
    this.#engine = engine;
    this.#file = file;
    this.#stopping = stopping;
  }

  get list(): readonly Fault[] {
    return [...this.#on.values()].map(({ fault }) => fault);
  }

  /** `asked`: as it came over the control socket; with id 0 it was begun by hand, and outlives `run`. */
  async inject(asked: unknown, run: object): Promise<FaultReport> {
    const given = asFault(asked);
    const byHand = given.id === 0;
    const fault = byHand ? { ...given, id: this.#byHand++ } : given;
    // Also while that one is being undone: its end would strike this one off the list.
    if (this.#on.has(fault.id)) return refusal(fault, `fault ${fault.id} is on already`);
    this.#on.set(fault.id, { fault, run: byHand ? undefined : run });
    this.#write();
    const report = await promiseOf(this.#engine.inject(fault));
    if (report.error !== undefined) this.#forget(fault.id);
    return report;
  }

  async undo(id: number): Promise<FaultReport> {
    const report = await promiseOf(this.#engine.undo(id));
    // A fault that could not be undone stays on the list, so that `heal` can try again.
    if (report.left !== true) this.#forget(id);
    return report;
  }

  /** Undoes the faults of a run that is over or dead, since nobody else would. */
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

/** Throws on what is no fault. */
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
  if (!fits) throw new Error('not a fault');
  return { ...(fault as Fault), params: fault.params ?? {} };
}
